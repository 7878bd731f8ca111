<script setup lang="ts">
import { Trash2 } from '@lucide/vue';
import { computed, ref } from 'vue';
import { transportOf } from '../../../agent/conf/defaults.ts';
import { parse, type Dialect } from '../../../agent/conf/index.ts';
import { withoutLink } from '../../../agent/conf/link-edits.ts';
import { linkSetting, nodeSetting, withTyped } from '../../../agent/conf/setting-edits.ts';
import type { Result } from '../../../agent/result.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { offersFor, type Machine } from '../../addresses/address-offers.ts';
import AddressField from '../../addresses/AddressField.vue';
import Button from '../../ui/Button.vue';
import type { DraftNode, DraftRing } from './draft-ring.ts';
import QuorumRule from './QuorumRule.vue';
import Stepper from './Stepper.vue';

/** The fields of one node, one link, or the quorum. Each changes its own lines of the text at once. */
const { ring, part, machines, dialect } = defineProps<{
  ring: DraftRing;
  /** The key of the part. */
  part: string;
  /** Null for a file that belongs to no cluster. */
  cluster: ClusterView | null;
  /** In the order of the nodelist. */
  machines: readonly Machine[];
  dialect: Dialect;
}>();
const emit = defineEmits<{ edit: [text: string] }>();
defineSlots<{ link(shown: { link: number }): unknown }>();

/** knet_link_priority is one byte (corosync.conf(5)). */
const MAX_PRIORITY = 255;

const refusal = ref<string | null>(null);
const node = computed(() => ring.nodes.find(({ key }) => key === part) ?? null);
const link = computed(() => ring.links.find(({ key }) => key === part) ?? null);
const links = computed(() => ring.links.filter(({ mark }) => mark !== 'removed').map((one) => one.link));
const hasPriorities = computed(() => transportOf({ document: parse(ring.text), dialect }) === 'knet');
const priorityWords = computed(() => {
  const mode = ring.conf.totem.linkMode ?? 'passive';
  if (mode !== 'passive') return `link_mode ${mode} uses all links, so priorities have no effect.`;
  return 'The working link with the highest priority carries the ring.';
});

/** A node has a field for each link, and a link has one for each node. */
const addresses = computed(() => {
  const field = (of: DraftNode, on: number, name: string) => {
    const machine = machines[of.index ?? -1];
    return {
      name,
      label: `Address of ${of.label} on link ${on}`,
      value: of.addresses.find((one) => one.link === on)?.address ?? '',
      offers: machine === undefined ? [] : offersFor(machine, on),
      setting: nodeSetting(of.index ?? -1, `ring${on}_addr`),
    };
  };
  const own = node.value;
  if (own !== null) return links.value.map((on) => field(own, on, `Link ${on}`));
  const on = link.value?.link;
  return on === undefined ? [] : ring.nodes.filter(({ index }) => index !== null).map((of) => field(of, on, of.label));
});

function take(made: Result<string, string>): void {
  refusal.value = made.ok ? null : made.error;
  if (made.ok) emit('edit', made.value);
}
</script>

<template>
  <div class="stack-2">
    <h2 class="title-m breaks">
      {{ node?.label ?? (link === null ? 'Rule of quorum' : `Link ${link.link}`) }}
      <span v-if="node !== null && node.nodeId !== null" class="faint small-text">nodeid {{ node.nodeId }}</span>
    </h2>
    <div v-if="node !== null" class="field">
      <span class="muted">Votes</span>
      <Stepper
        :value="node.writtenVotes"
        :standard="1"
        :label="`Votes of ${node.label}`"
        @set="(votes) => take(withTyped(ring.text, nodeSetting(node?.index ?? -1, 'quorum_votes'), votes))"
      />
    </div>
    <template v-else-if="link !== null">
      <template v-if="hasPriorities">
        <div class="field">
          <span class="muted">Priority</span>
          <Stepper
            :value="link.priority"
            :standard="1"
            :max="MAX_PRIORITY"
            :label="`Priority of link ${link.link}`"
            @set="(value) => take(withTyped(ring.text, linkSetting(link?.link ?? 0, 'knet_link_priority'), value))"
          />
        </div>
        <p class="faint small-text">{{ priorityWords }}</p>
      </template>
      <div class="row-2 wraps">
        <Button
          v-if="links.length > 1"
          size="s"
          :icon="Trash2"
          data-testid="remove-link"
          @click="take(withoutLink(ring.text, link.link, dialect))"
        >
          Remove link {{ link.link }}
        </Button>
        <slot name="link" :link="link.link" />
      </div>
    </template>
    <QuorumRule v-else :ring="ring" :dialect="dialect" @edit="(text) => emit('edit', text)" />
    <div v-if="addresses.length > 0" class="addresses stack-1">
      <div v-for="{ name, label, value, offers, setting } in addresses" :key="setting.id" class="field">
        <span class="muted truncate" :title="name">{{ name }}</span>
        <AddressField
          :value="value"
          :offers="offers"
          :label="label"
          @set="(address) => take(withTyped(ring.text, setting, address))"
          @typed="(address) => address !== '' && take(withTyped(ring.text, setting, address))"
        />
      </div>
    </div>
    <p v-if="refusal !== null" class="refusal small-text breaks" role="alert">Not changed: {{ refusal }}.</p>
  </div>
</template>

<style scoped>
.field {
  display: grid;
  grid-template-columns: 64px minmax(0, 1fr);
  align-items: center;
  gap: var(--gap-2);
}

/* Four fields and a half show that there are more. */
.addresses {
  max-height: 162px;
  overflow-y: auto;
}

.refusal {
  color: var(--bad);
}
</style>
