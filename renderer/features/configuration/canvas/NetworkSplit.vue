<script setup lang="ts">
import { Unplug } from '@lucide/vue';
import { computed, nextTick, reactive, ref, useTemplateRef } from 'vue';
import type { Reader } from '../../../../agent/core/conf/voting.ts';
import { listNames } from '../../diagram/card-styles.ts';
import type { NodeState } from '../../diagram/parts.ts';
import type { DraftRing } from './draft-ring.ts';
import { describeSplit, SIDE_NAMES } from './split-verdict.ts';
import SplitSide from './SplitSide.vue';
import { splitNetwork } from './what-if.ts';

/** Simulates a network split: two groups of nodes cannot reach each other, and each has quorum or not. */
const { ring, reader, nodes, isDeviceDown } = defineProps<{
  ring: DraftRing;
  reader: Reader;
  nodes: readonly NodeState[];
  isDeviceDown: boolean;
}>();

const MAX_LARGE_CHIPS = 8;

const root = useTemplateRef('root');
const present = computed(() => nodes.filter(({ mark }) => mark !== 'removed'));
const isAbsent = ({ status }: NodeState): boolean => status === 'offline' || status === 'off';
// The green of an online node would contradict a side without quorum.
const running = computed(() =>
  present.value.flatMap((node): NodeState[] => (isAbsent(node) ? [] : [{ ...node, status: 'unknown' }])),
);
const offline = computed(() => present.value.filter(isAbsent).map(({ label }) => label));
const names = computed(() => {
  const short = listNames(ring.nodes, running.value.length > MAX_LARGE_CHIPS ? 8 : 16);
  return new Map(ring.nodes.map(({ key, label }, place) => [key, short[place] ?? label]));
});

/** The split begins in the middle of the nodelist. */
const keysOfB = ref(running.value.slice(Math.ceil(running.value.length / 2)).map(({ key }) => key));
const reachesDevice = reactive([!isDeviceDown, !isDeviceDown]);
const groups = computed(() =>
  [false, true].map((isB) => running.value.filter(({ key }) => keysOfB.value.includes(key) === isB)),
);
const outcome = computed(() =>
  splitNetwork(
    ring,
    reader,
    groups.value.map((group, side) => ({
      keys: group.map(({ key }) => key),
      reachesDevice: reachesDevice[side] === true,
    })),
  ),
);
const verdict = computed(() => describeSplit(ring, outcome.value));
const sides = computed(() =>
  outcome.value.partitions.map((votes, side) => ({
    name: SIDE_NAMES[side] ?? '',
    nodes: groups.value[side] ?? [],
    status: verdict.value.sides[side] ?? verdict.value,
    votes,
  })),
);

async function move(key: string): Promise<void> {
  const keys = keysOfB.value;
  keysOfB.value = keys.includes(key) ? keys.filter((other) => other !== key) : [...keys, key];
  await nextTick();
  root.value?.querySelector<HTMLElement>(`[data-part="${key}"] button`)?.focus();
}
</script>

<template>
  <div ref="root" class="split" data-testid="network-split">
    <p class="verdict" role="status" data-testid="split-verdict">
      <strong class="title-l" :class="verdict.tone">{{ verdict.text }}</strong>
      <span class="muted small-text">
        {{ verdict.reason }}
        <template v-if="offline.length > 0">Offline and not counted: {{ offline.join(', ') }}.</template>
      </span>
    </p>
    <SplitSide
      v-for="(side, index) in sides"
      :key="side.name"
      v-bind="side"
      :model-value="reachesDevice[index] === true"
      :style="{ gridColumn: 2 * index + 1 }"
      :names="names"
      :expected-votes="outcome.expectedVotes"
      :has-device="outcome.device !== null"
      :has-large-chips="running.length <= MAX_LARGE_CHIPS"
      @update:model-value="(value) => (reachesDevice[index] = value)"
      @move="move"
    />
    <span class="cut" aria-hidden="true"><Unplug class="icon-16" /></span>
  </div>
</template>

<style scoped>
.split {
  display: grid;
  grid-template: auto minmax(0, 300px) / minmax(0, 1fr) 32px minmax(0, 1fr);
  align-content: center;
  row-gap: var(--gap-3);
  height: 100%;
  padding: var(--gap-1) var(--gap-5) var(--gap-3);
}

.split > * {
  grid-row: 2;
}

.split > .verdict {
  display: flex;
  flex-direction: column;
  grid-area: 1 / 1 / 2 / 4;
  min-height: 56px;
  text-align: center;
}

.verdict .good {
  color: var(--good);
}

.verdict .warn {
  color: var(--warn);
}

.verdict .bad {
  color: var(--bad);
}

.cut {
  display: grid;
  grid-column: 2;
  place-items: center;
  background: repeating-linear-gradient(var(--line-control) 0 4px, transparent 4px 9px) center / 1px 100% no-repeat;
  color: var(--text-muted);
}

.cut svg {
  box-sizing: content-box;
  padding: var(--gap-2) 0;
  background: var(--ground);
}
</style>
