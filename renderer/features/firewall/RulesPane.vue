<script setup lang="ts">
import { LockOpen } from '@lucide/vue';
import { computed } from 'vue';
import type { Diagnostic } from '../../../agent/core/conf/index.ts';
import { optionIn, parseFirewall, type FirewallFile, type Action } from '../../../agent/core/firewall/conf/index.ts';
import type { GuestFirewall, NodeFirewall } from '../../../electron/host/api.ts';
import Banner from '../../shared/ui/Banner.vue';
import Fold from '../../shared/ui/Fold.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import Switch from '../../shared/ui/Switch.vue';
import { firewallSwitch, guestWords, isSwitchedOn, optionOf } from '../../shared/words/firewall-words.ts';
import AddRule from './AddRule.vue';
import { addRule, setOption } from './edit-text.ts';
import type { GivenRules } from './given-rules.ts';
import RuleList from './RuleList.vue';

type Policy = 'policy_in' | 'policy_out';

const policyOf = (cluster: FirewallFile, name: Policy): Action =>
  (['ACCEPT', 'DROP', 'REJECT'] as const).find((one) => one === optionOf(cluster, name)?.toUpperCase()) ??
  (name === 'policy_in' ? 'DROP' : 'ACCEPT');

/** A firewall file as sentences, from what is asked first to what holds for the rest. */
const { cluster, disabled, given, guest, isEdited, node, onProxmox, problems, states } = defineProps<{
  /** The cluster.fw, for its names. */
  cluster: string;
  /** The node that owns the file; null for that of all nodes, and for that of a guest. */
  node: string | null;
  guest: Pick<GuestFirewall, 'cards' | 'isHeld' | 'vmid'> | null;
  onProxmox: boolean;
  /** Null for a guest. */
  given: GivenRules | null;
  problems: readonly Diagnostic[];
  disabled: boolean;
  isEdited: boolean;
  /** The nodes or the guest whose firewall the switch is for, as they report it. */
  states: readonly NodeFirewall['state'][];
}>();
const text = defineModel<string>({ required: true });
const emit = defineEmits<{ reveal: [line: number] }>();

const file = computed(() => parseFirewall(text.value));
const on = computed({
  get: () => isSwitchedOn(file.value, node !== null),
  set: (next) => (text.value = setOption(text.value, 'enable', next ? '1' : '0')),
});
const owner = computed(() => (guest === null ? node : guestWords(guest.vmid)));
const shown = computed(() =>
  firewallSwitch({ isOn: on.value, owner: owner.value, cluster: parseFirewall(cluster), isEdited, states }),
);
const openCards = computed(() => guest?.cards.filter(({ hasFirewall }) => !hasFirewall).map(({ slot }) => slot) ?? []);
const isAllowed = (name: string): boolean => optionIn(file.value, name) !== '0';

const REST: readonly { readonly value: Action; readonly text: string }[] = [
  { value: 'ACCEPT', text: 'is allowed' },
  { value: 'DROP', text: 'is blocked (drop)' },
  { value: 'REJECT', text: 'is blocked (reject)' },
];
const POLICIES: readonly { readonly name: Policy; readonly words: string }[] = [
  { name: 'policy_in', words: 'All other incoming traffic' },
  { name: 'policy_out', words: 'All other outgoing traffic' },
];
const setPolicy = (name: Policy, action: Action): void => void (text.value = setOption(text.value, name, action));

const givenToGuest = (dhcp: boolean, ndp: boolean): string =>
  `Always allowed before these rules: ${['replies', 'ARP', ...(dhcp ? ['DHCP'] : []), ...(ndp ? ['IPv6 neighbor discovery'] : [])].join(', ')}.`;
</script>

<template>
  <div class="pane">
    <label class="switch">
      <Switch v-model="on" :disabled="disabled" data-testid="firewall-switch" />
      <strong data-testid="firewall-switch-words">{{ shown.words }}</strong>
      <span v-if="shown.isClusterOff" class="muted">The cluster firewall is off, so this firewall is off too.</span>
      <span v-else-if="guest?.isHeld || (shown.isPending && isEdited)" class="muted"
        >This takes effect when you apply the rules.</span
      >
      <span v-else-if="shown.isPending" class="muted">This has not taken effect yet.</span>
    </label>
    <Banner v-if="openCards.length > 0" tone="warn" data-testid="open-cards">
      These rules do not apply to {{ openCards.join(', ') }}. Set firewall=1 on the network interface in the guest
      configuration.
    </Banner>
    <AddRule
      :cluster="guest === null ? cluster : `${cluster}\n${text}`"
      :disabled="disabled"
      @add="(line) => (text = addRule(text, line))"
    />
    <div>
      <Fold
        v-if="given !== null"
        :icon="LockOpen"
        :text="
          onProxmox
            ? `${given.first.length} built-in Proxmox VE rules are evaluated first.`
            : `${given.first.length} built-in rules are evaluated first. They always allow cluster traffic, and SSH from the addresses you have logged in from.`
        "
        class="first"
        data-testid="given-first"
      >
        <p class="whose">
          <template v-if="given.node === null">
            No node is reporting its addresses and ports. The default rules are shown, without networks or login
            addresses.
          </template>
          <template v-else>Showing the addresses and ports of {{ given.node }}.</template>
        </p>
        <RuleList :given="given.first" data-testid="given-list" />
      </Fold>
      <p v-else class="given">
        <LockOpen class="icon icon-16" aria-hidden="true" />
        <span>{{ givenToGuest(isAllowed('dhcp'), isAllowed('ndp')) }}</span>
      </p>
      <RuleList
        v-model="text"
        :rules="file.rules"
        :problems="problems"
        :disabled="disabled"
        @reveal="(line) => emit('reveal', line)"
      />
      <p v-if="node !== null" class="rest muted">The rules for all nodes are evaluated next.</p>
      <RuleList v-if="given !== null" :given="given.last" data-testid="given-last" />
      <template v-if="node === null">
        <label v-for="{ name, words } in POLICIES" :key="name" class="rest">
          <span class="else">{{ words }}</span>
          <SelectInput
            :model-value="policyOf(file, name)"
            :options="REST"
            :disabled="disabled"
            :data-testid="name"
            @update:model-value="(action) => setPolicy(name, action)"
          />
        </label>
      </template>
    </div>
    <section v-for="group in guest === null ? file.groups : []" :key="`${group.name.line}`">
      <h2>Group {{ group.name.text }}</h2>
      <RuleList
        v-model="text"
        :rules="group.rules"
        :problems="problems"
        :disabled="disabled"
        @reveal="(line) => emit('reveal', line)"
      />
    </section>
  </div>
</template>

<style scoped>
.pane {
  display: flex;
  flex-direction: column;
  gap: var(--gap-5);
  height: 100%;
  padding: var(--gap-4) var(--gap-6) var(--gap-6);
  overflow-y: auto;
}

.switch {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: var(--gap-2) var(--gap-3);
}

.given,
.rest {
  display: flex;
  align-items: center;
  gap: var(--gap-3);
  min-height: 40px;
  padding: var(--gap-1);
  color: var(--text-muted);
}

.first > :deep(button) {
  gap: var(--gap-3);
  min-height: 40px;
  padding: var(--gap-1);
}

.whose {
  padding: 0 0 var(--gap-2) 32px;
  color: var(--text-muted);
  font: var(--type-s);
}

.rest {
  padding-left: 32px;
  border-top: 1px solid var(--line);
}

.rest :deep(select) {
  field-sizing: content;
}

.else {
  min-width: 200px;
}

h2 {
  margin-bottom: var(--gap-2);
}
</style>
