<script setup lang="ts">
import type { ClusterView } from '../../electron/host/api.ts';
import TrialQuestion from '../apply/TrialQuestion.vue';
import { backend } from '../connection/backend.ts';

/** Shown on every page while new firewall rules are on trial, whoever applied them: the pages show whether all still works. */
const { cluster, open } = defineProps<{ cluster: ClusterView; open: NonNullable<ClusterView['firewallChange']> }>();

const PHASES = {
  check: 'is being checked on every node',
  load: 'is being loaded on every node',
  undo: 'is being rolled back on every node',
} as const;
</script>

<template>
  <TrialQuestion
    :confirms="open.phase === 'confirm'"
    label="Trial of the firewall"
    :rolls-back-at-ms="open.remainingMs === null ? null : open.atMs + open.remainingMs"
    :keep="() => backend.confirmFirewall(cluster.id)"
    :roll-back="() => backend.rollBackFirewall(cluster.id)"
  >
    <template #question>
      Every node of {{ cluster.name }} has the new firewall rules. Can you still reach everything you need?
    </template>
    <template #otherwise>
      Otherwise every node rolls back to its old rules by itself, even if this computer is down.
    </template>
    <template v-if="open.warnings?.length" #warnings>
      <ul class="warnings" tabindex="0" aria-label="Trial of the firewall" data-testid="trial-warnings">
        <li v-for="warning in open.warnings" :key="warning">{{ warning }}</li>
      </ul>
    </template>
    <template v-if="open.phase !== 'confirm'" #progress>
      The new firewall of {{ cluster.name }} {{ PHASES[open.phase] }}.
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
