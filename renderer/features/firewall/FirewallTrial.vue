<script setup lang="ts">
import type { ClusterView } from '../../../electron/host/api.ts';
import TrialQuestion from '../apply/TrialQuestion.vue';
import { backend } from '../../shared/connection/backend.ts';

/** Shown on every page while new firewall rules are on trial, whoever applied them: the pages show whether all still works. */
const { cluster, open } = defineProps<{ cluster: ClusterView; open: NonNullable<ClusterView['firewallChange']> }>();

const PHASES = {
  check: 'are being checked on all nodes',
  load: 'are being loaded on all nodes',
  undo: 'are being rolled back on all nodes',
} as const;
</script>

<template>
  <TrialQuestion
    :cluster-id="cluster.id"
    :confirms="open.phase === 'confirm'"
    label="Firewall trial"
    :rolls-back-at-ms="open.remainingMs === null ? null : open.atMs + open.remainingMs"
    :keep="() => backend.confirmFirewall(cluster.id)"
    :roll-back="() => backend.rollBackFirewall(cluster.id)"
  >
    <template #question>
      All nodes of {{ cluster.name }} have loaded the new firewall rules. Can you still reach everything you need?
    </template>
    <template #otherwise>
      Unless you keep the new rules, all nodes restore the old ones automatically, even if this computer is offline.
    </template>
    <template v-if="open.warnings?.length" #warnings>
      <ul class="warnings" tabindex="0" aria-label="Firewall trial" data-testid="trial-warnings">
        <li v-for="warning in open.warnings" :key="warning">{{ warning }}</li>
      </ul>
    </template>
    <template v-if="open.phase !== 'confirm'" #progress>
      The new firewall rules of {{ cluster.name }} {{ PHASES[open.phase] }}.
      <span class="muted">Started by {{ open.author }} on {{ open.leader }}.</span>
    </template>
  </TrialQuestion>
</template>

<style scoped>
.warnings {
  max-height: 7.5em;
  margin: var(--gap-2) 0 0;
  padding-left: var(--gap-4);
  list-style: disc;
  overflow-y: auto;
}
</style>
