<script setup lang="ts">
import { Trash2 } from '@lucide/vue';
import { computed, ref } from 'vue';
import { transportOf } from '../../../../agent/core/conf/defaults.ts';
import { parse } from '../../../../agent/core/conf/index.ts';
import type { Result } from '../../../../agent/core/result.ts';
import type { ClusterView } from '../../../../electron/host/api.ts';
import { offersFor } from '../../addresses/address-offers.ts';
import LinkNumber from '../../diagram/LinkNumber.vue';
import { useDialogs } from '../../../shared/stores/dialogs.ts';
import Button from '../../../shared/ui/Button.vue';
import { whyNotNow } from '../../../shared/stores/guard.ts';
import GuardedButton from '../../../shared/ui/GuardedButton.vue';
import { MAX_PRIORITY, type Effect, type Gesture, type GestureContext } from './gestures.ts';
import InlineField from './InlineField.vue';
import PartRow from './PartRow.vue';
import QDeviceFields from './QDeviceFields.vue';
import QuorumRule from './QuorumRule.vue';
import Stepper from './Stepper.vue';

/** The fields of a node, a link, the QDevice or the quorum options. Those of a node are laid out like its card. */
const { cluster, context, part, others, plan, perform } = defineProps<{
  context: GestureContext;
  cluster: ClusterView | null;
  /** The key of the part. */
  part: string;
  /** The keys of the nodes that are edited together with it. */
  others: readonly string[];
  /** That of a link, as its bar shows it. */
  subnet: string;
  plan: (gesture: Gesture) => Result<Effect, string>;
  perform: (gesture: Gesture) => void;
}>();
const emit = defineEmits<{ edit: [text: string]; close: [] }>();

const ring = computed(() => context.ring);
const node = computed(() => ring.value.nodes.find(({ key }) => key === part) ?? null);
const votes = computed(
  () => new Set(ring.value.nodes.filter(({ key }) => key === part || others.includes(key)).map((own) => own.votes)),
);
const link = computed(() => ring.value.links.find(({ key }) => key === part) ?? null);
const device = computed(() => (part === ring.value.qdevice?.key ? ring.value.conf.quorum.device : null));
const links = computed(() => ring.value.links.filter(({ mark }) => mark !== 'removed').map((entry) => entry.link));
const hasPriorities = computed(
  () => transportOf({ document: parse(ring.value.text), dialect: context.facts.dialect }) === 'knet',
);
const priorityHint = computed(() => {
  const mode = ring.value.conf.totem.linkMode ?? 'passive';
  if (mode !== 'passive') return `link_mode ${mode} uses all links, so priorities have no effect.`;
  return 'The working link with the highest priority carries the cluster traffic.';
});

function validate(field: string, value: string): string | null {
  const planned = plan({ kind: 'set', part, others, field, value });
  return planned.ok ? null : planned.error;
}

const bind = (field: string, label: string, value: string) => ({
  'data-field': field,
  label,
  value,
  validate: (typed: string) => validate(field, typed),
  commit: (typed: string) => perform({ kind: 'set', part, field, value: typed }),
  onDone: () => emit('close'),
});

function listOffers(on: number) {
  const machine = context.machines[node.value?.index ?? -1];
  return machine === undefined ? [] : offersFor(machine, on);
}

const numberError = ref<string | null>(null);
function setNumber(field: string, typed: string): void {
  numberError.value = validate(field, typed.trim());
  if (numberError.value === null) perform({ kind: 'set', part, others, field, value: typed.trim() });
}

const isChanged = computed(() => ring.value.text !== context.facts.running);
function changeLive(on: number): void {
  emit('close');
  if (cluster !== null) useDialogs().open({ kind: 'addresses', clusterId: cluster.id, link: on });
}

function remove(): void {
  emit('close');
  perform({ kind: 'remove', part });
}
</script>

<template>
  <div v-if="node !== null" class="stack-1">
    <h2 v-if="others.length > 0" class="name">{{ others.length + 1 }} nodes</h2>
    <InlineField v-else class="name" v-bind="bind('name', 'Node name', node.name ?? '')" placeholder="name" />
    <div v-for="on in others.length > 0 ? [] : links" :key="on" class="address">
      <LinkNumber class="number" :link="on" :is-active="false" :is-down="false" />
      <InlineField
        class="mono"
        v-bind="
          bind(
            `link ${on}`,
            `Address of ${node.label} on link ${on}`,
            node.addresses.find((entry) => entry.link === on)?.address ?? '',
          )
        "
        :offers="listOffers(on)"
        placeholder="not connected"
      />
    </div>
    <div class="row-2 small-text" data-field="votes">
      <span v-if="others.length > 0" class="fills faint truncate">{{ votes.size > 1 ? 'They differ.' : 'Each' }}</span>
      <span v-else class="fills faint truncate">{{ node.nodeId === null ? '' : `ID ${node.nodeId}` }}</span>
      <span class="muted">Votes</span>
      <Stepper
        :value="node.writtenVotes"
        :standard="1"
        :label="`Votes of ${others.length > 0 ? 'each selected node' : node.label}`"
        @set="(typed) => setNumber('votes', typed)"
        @done="emit('close')"
      />
    </div>
    <p v-if="numberError !== null" class="error small-text" role="alert">{{ numberError }}</p>
  </div>
  <div v-else class="settings stack-2">
    <h2 class="title-m">{{ link !== null ? `Link ${link.link}` : device !== null ? 'QDevice' : 'Quorum options' }}</h2>
    <template v-if="link !== null">
      <PartRow name="Subnet">
        <InlineField class="mono" v-bind="bind('subnet', `Subnet of link ${link.link}`, subnet)" />
      </PartRow>
      <p class="faint small-text">Another subnet changes the addresses of all nodes on this link.</p>
      <template v-if="hasPriorities">
        <PartRow name="Priority" data-field="priority">
          <Stepper
            :value="link.priority"
            :standard="1"
            :max="MAX_PRIORITY"
            :label="`Priority of link ${link.link}`"
            @set="(value) => setNumber('priority', value)"
            @done="emit('close')"
          />
        </PartRow>
        <p v-if="numberError !== null" class="error small-text" role="alert">{{ numberError }}</p>
        <p v-else class="faint small-text">{{ priorityHint }}</p>
      </template>
      <div class="row-2 wraps">
        <Button v-if="links.length > 1" size="s" :icon="Trash2" data-testid="remove-link" @click="remove()">
          Remove link {{ link.link }}
        </Button>
        <GuardedButton
          v-if="cluster?.capabilities.changeLive"
          size="s"
          title="Step by step, while the cluster keeps running"
          data-testid="open-addresses"
          :why="isChanged ? 'Apply or discard your edit first.' : whyNotNow('change-links', cluster.id)"
          @click="changeLive(link.link)"
        >
          Change addresses live…
        </GuardedButton>
      </div>
    </template>
    <template v-else-if="device !== null">
      <PartRow name="Host"><InlineField class="mono" v-bind="bind('host', 'QDevice host', device.host)" /></PartRow>
      <QDeviceFields :ring="ring" :device="device" :facts="context.facts" @edit="(text) => emit('edit', text)" />
      <div class="row-2">
        <Button size="s" :icon="Trash2" data-testid="remove-qdevice" @click="remove()">Remove QDevice</Button>
      </div>
    </template>
    <template v-else>
      <QuorumRule :ring="ring" :dialect="context.facts.dialect" @edit="(text) => emit('edit', text)" />
      <PartRow v-if="context.live === null" name="Cluster name">
        <InlineField v-bind="bind('name', 'Cluster name', ring.conf.totem.clusterName ?? '')" />
      </PartRow>
    </template>
  </div>
</template>

<style scoped>
.settings {
  padding: var(--gap-1) var(--gap-2) var(--gap-2);
}

.name {
  font-size: inherit;
  font-weight: 600;
}

.address {
  display: flex;
  align-items: start;
  gap: 6px;
}

.number {
  margin-top: 6px;
}

.error {
  color: var(--bad);
}
</style>
