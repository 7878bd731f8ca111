<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView, ConfTrial } from '../../../electron/host/api.ts';
import { nameList } from '../../shared/words/health-words.ts';

/** The changes of the version on trial, and the nodes that run it. It takes the place of all advice. */
const { cluster, trial } = defineProps<{ cluster: ClusterView; trial: ConfTrial }>();

const MAX_CHANGES = 8;
const health = computed(() => cluster.applyCheck?.comparison?.rows ?? []);
/** `3 of 3 nodes` would wrap in a narrow window. */
const shorten = (value: string): string => value.replace(/ nodes$/, '');
const versions = computed(() =>
  [...Map.groupBy(cluster.members, ({ runningVersion }) => runningVersion)].toSorted(([a], [b]) => (b ?? 0) - (a ?? 0)),
);
</script>

<template>
  <section class="stack-2 side-section" aria-labelledby="trial-title" data-testid="trial-panel">
    <h2 id="trial-title">Unconfirmed {{ trial.version === 0 ? 'change' : `version ${trial.version}` }}</h2>
    <ul class="stack-1 breaks">
      <li v-for="change in trial.changes.slice(0, MAX_CHANGES)" :key="change">{{ change }}</li>
      <li v-if="trial.changes.length > MAX_CHANGES" class="muted">
        And {{ trial.changes.length - MAX_CHANGES }} more.
      </li>
    </ul>
    <dl v-if="trial.version !== 0" class="small-text">
      <template v-for="[version, members] in versions" :key="version ?? 'none'">
        <dt class="muted">{{ version === null ? 'Unknown version' : `Version ${version}` }}</dt>
        <dd class="breaks">{{ nameList(members) }}</dd>
      </template>
    </dl>
  </section>
  <section v-if="health.length > 0" class="stack-2 side-section" aria-labelledby="trial-health-title">
    <h2 id="trial-health-title">Health comparison</h2>
    <table class="small-text" data-testid="trial-health-table">
      <thead>
        <tr>
          <td></td>
          <th scope="col">Before</th>
          <th scope="col">Now</th>
        </tr>
      </thead>
      <tbody>
        <tr v-for="{ label, before, after, isWorse } in health" :key="label">
          <th scope="row">{{ label }}</th>
          <td>{{ shorten(before) }}</td>
          <td :class="{ worse: isWorse }">{{ shorten(after) }}</td>
        </tr>
      </tbody>
    </table>
  </section>
</template>

<style scoped>
dl {
  display: grid;
  grid-template-columns: max-content 1fr;
  gap: var(--gap-1) var(--gap-3);
  margin: var(--gap-1) 0 0;
}

table {
  width: 100%;
  border-collapse: collapse;
}

th,
td {
  padding: 2px 0;
  text-align: left;
  vertical-align: top;
}

th {
  color: var(--text-muted);
  font-weight: normal;
}

tr > :not(:first-child) {
  padding-left: var(--gap-2);
}

.worse {
  color: var(--bad);
  font-weight: 600;
}

dd {
  margin: 0;
}
</style>
