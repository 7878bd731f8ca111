<script setup lang="ts">
import { Check, Circle, CirclePause, LoaderCircle, Minus, TriangleAlert } from '@lucide/vue';
import { computed } from 'vue';
import { chooseMark, nodeWords } from '../../../agent/core/rolling/words.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import type { Run } from '../../../agent/core/rolling/run.ts';
import { listOffline } from './run-state.ts';

/** Shows how far a rolling run is on each node. */
const { cluster, run } = defineProps<{ cluster: ClusterView; run: Run }>();

const ICONS = {
  waiting: Circle,
  now: LoaderCircle,
  paused: CirclePause,
  done: Check,
  skipped: Minus,
  lacking: TriangleAlert,
} as const;
const rows = computed(() => {
  const offline = listOffline(cluster);
  return run.nodes.map((node) => ({
    name: node.name,
    state: chooseMark(run, node, offline),
    words: nodeWords(run, node, offline),
  }));
});
</script>

<template>
  <ol class="nodes stack-1">
    <li v-for="{ name, state, words } in rows" :key="name" class="row-2" :class="state" :data-testid="`run-of-${name}`">
      <component :is="ICONS[state]" class="icon icon-14" aria-hidden="true" />
      <strong class="breaks">{{ name }}</strong> <span class="muted">{{ words }}</span>
    </li>
  </ol>
</template>

<style scoped>
.nodes {
  margin: 0;
  padding: 0;
  list-style: none;
}

.icon {
  color: var(--text-faint);
}

.now .icon {
  color: var(--accent);
  animation: turn 0.9s linear infinite;
}

.paused .icon,
.lacking .icon {
  color: var(--warn);
}

.done .icon {
  color: var(--accent);
}
</style>
