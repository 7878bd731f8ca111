<script setup lang="ts">
import { LockOpen } from '@lucide/vue';
import { computed } from 'vue';
import type { Diagnostic } from '../../agent/conf/index.ts';
import { parseFirewall, type Action } from '../../agent/firewall/conf/index.ts';
import type { GuestFirewall } from '../../electron/host/api.ts';
import Banner from '../ui/Banner.vue';
import SelectInput from '../ui/SelectInput.vue';
import Switch from '../ui/Switch.vue';
import { texts } from '../words/texts/firewall.ts';
import AddRule from './AddRule.vue';
import { addRule, setOption } from './edit-text.ts';
import { isOn, policyOf, type Policy } from './options.ts';
import RuleList from './RuleList.vue';

/** The firewall file of a guest as sentences. */
const { cards, cluster, disabled, problems, vmid } = defineProps<{
  /** The cluster.fw, for its names. */
  cluster: string;
  vmid: number;
  cards: GuestFirewall['cards'];
  problems: readonly Diagnostic[];
  disabled: boolean;
}>();
const text = defineModel<string>({ required: true });
const emit = defineEmits<{ reveal: [line: number] }>();

const file = computed(() => parseFirewall(text.value));
const on = computed({
  get: () => isOn(file.value, false),
  set: (next) => (text.value = setOption(text.value, 'enable', next ? '1' : '0')),
});
const isClusterOff = computed(() => !isOn(parseFirewall(cluster), false));
const openCards = computed(() => cards.filter(({ hasFirewall }) => !hasFirewall).map(({ slot }) => slot));
const isOff = (name: string): boolean =>
  file.value.options.findLast(({ key }) => key.text === name)?.value.text === '0';
const given = computed(() => texts.givenToGuest(!isOff('dhcp'), !isOff('ndp')));

const REST: readonly { readonly value: Action; readonly text: string }[] = [
  { value: 'ACCEPT', text: texts.isAllowed },
  { value: 'DROP', text: texts.isRefused },
  { value: 'REJECT', text: texts.isRefusedAndTold },
];
const POLICIES: readonly { readonly name: Policy; readonly words: string }[] = [
  { name: 'policy_in', words: texts.allElseIn },
  { name: 'policy_out', words: texts.allElseOut },
];
</script>

<template>
  <div class="pane">
    <label class="switch">
      <Switch v-model="on" :disabled="disabled" data-testid="firewall-switch" />
      <strong>{{ texts.firewallOfNodeIs(texts.guest(vmid), on ? 'on' : 'off') }}</strong>
      <span v-if="isClusterOff" class="muted">{{ texts.clusterIsOff }}</span>
    </label>
    <Banner v-if="openCards.length > 0" tone="warn" data-testid="open-cards">
      {{ texts.cardsWithoutFirewall(openCards.join(', ')) }}
    </Banner>
    <AddRule :cluster="`${cluster}\n${text}`" :disabled="disabled" @add="(line) => (text = addRule(text, line))" />
    <div>
      <p class="given">
        <LockOpen class="icon" aria-hidden="true" />
        <span>{{ given }}</span>
      </p>
      <RuleList
        v-model="text"
        :rules="file.rules"
        :problems="problems"
        :disabled="disabled"
        @reveal="(line) => emit('reveal', line)"
      />
      <label v-for="{ name, words } in POLICIES" :key="name" class="rest">
        <span class="else">{{ words }}</span>
        <SelectInput
          :model-value="policyOf(file, name)"
          :options="REST"
          :disabled="disabled"
          :data-testid="name"
          @update:model-value="(action) => (text = setOption(text, name, action))"
        />
      </label>
    </div>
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

.icon {
  flex: none;
  width: 16px;
  height: 16px;
}
</style>
