<script setup lang="ts">
import { computed } from 'vue';
import { isWorse } from '../../../agent/core/health/checks/membership.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import { count } from '../../shared/words/time.ts';
import ClusterCard from './ClusterCard.vue';

/** All clusters, the worst first. */
const fleet = useFleet();
const clusters = computed(() =>
  fleet.clusters.toSorted((a, b) => {
    if (a.health.level === b.health.level) return a.name.localeCompare(b.name);
    return isWorse(a.health.level, b.health.level) ? -1 : 1;
  }),
);
const subtitle = computed(() => {
  const troubled = fleet.clusters.filter(({ health }) => health.level !== 'good').length;
  const nodes = fleet.clusters.reduce((sum, { members }) => sum + members.length, 0);
  const unverified = fleet.clusters.filter(({ health }) => health.unverified.length > 0).length;
  const calm = unverified === 0 ? 'all healthy' : `${unverified} partly verified`;
  const state = troubled === 0 ? calm : `${troubled} ${troubled === 1 ? 'needs' : 'need'} attention`;
  return `${count(fleet.clusters.length, 'cluster')} with ${count(nodes, 'node')}, ${state}`;
});
</script>

<template>
  <ScreenFrame title="Overview" :subtitle="subtitle">
    <ul class="clusters" data-testid="overview">
      <li v-for="cluster in clusters" :key="cluster.id"><ClusterCard :cluster="cluster" /></li>
    </ul>
  </ScreenFrame>
</template>

<style scoped>
.clusters {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(320px, 1fr));
  gap: var(--gap-4);
  padding: var(--gap-6);
}
</style>
