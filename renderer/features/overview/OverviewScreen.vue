<script setup lang="ts">
import { computed } from 'vue';
import { isWorse } from '../../../agent/core/health/checks/membership.ts';
import { captureOf } from '../../shared/routing/address.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import { count } from '../../shared/words/time.ts';
import ClusterCard from './ClusterCard.vue';

/** All clusters, the worst first. A capture shows the past, so it is listed apart and does not count. */
const fleet = useFleet();
const clusters = computed(() =>
  fleet.liveClusters.toSorted((a, b) => {
    if (a.health.level === b.health.level) return a.name.localeCompare(b.name);
    return isWorse(a.health.level, b.health.level) ? -1 : 1;
  }),
);
const captured = computed(() => fleet.clusters.filter(({ id }) => captureOf(id) !== null));
const subtitle = computed(() => {
  if (fleet.liveClusters.length === 0) return 'No cluster is connected';
  const troubled = fleet.liveClusters.filter(({ health }) => health.level !== 'good').length;
  const nodes = fleet.liveClusters.reduce((sum, { members }) => sum + members.length, 0);
  const unverified = fleet.liveClusters.filter(({ health }) => health.unverified.length > 0).length;
  const calm = unverified === 0 ? 'all healthy' : `${unverified} partly verified`;
  const state = troubled === 0 ? calm : `${troubled} ${troubled === 1 ? 'needs' : 'need'} attention`;
  return `${count(fleet.liveClusters.length, 'cluster')} with ${count(nodes, 'node')}, ${state}`;
});
</script>

<template>
  <ScreenFrame title="Overview" :subtitle="subtitle">
    <ul v-if="clusters.length > 0" class="clusters" data-testid="overview">
      <li v-for="cluster in clusters" :key="cluster.id"><ClusterCard :cluster="cluster" /></li>
    </ul>
    <section v-if="captured.length > 0" data-testid="overview-captures">
      <h2>Captures</h2>
      <ul class="clusters">
        <li v-for="cluster in captured" :key="cluster.id"><ClusterCard :cluster="cluster" /></li>
      </ul>
    </section>
  </ScreenFrame>
</template>

<style scoped>
h2 {
  margin-bottom: calc(-1 * var(--gap-3));
  padding: var(--gap-4) var(--gap-6) 0;
}

.clusters {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(320px, 1fr));
  gap: var(--gap-4);
  padding: var(--gap-6);
}
</style>
