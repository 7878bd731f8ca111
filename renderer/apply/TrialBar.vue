<script setup lang="ts">
import type { ClusterView, OpenApply } from '../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import TrialQuestion from './TrialQuestion.vue';

/** Shown on every page while a corosync.conf is on trial, whoever applied it: the pages show whether all still works. */
const { cluster, open } = defineProps<{ cluster: ClusterView; open: NonNullable<ClusterView['apply']> }>();

const PHASES: Readonly<Record<Exclude<OpenApply['phase'], 'confirm'>, string>> = {
  prepare: 'is being checked on every node',
  install: 'is being installed on every node',
  effect: 'is being loaded by the engines',
  revert: 'is being rolled back on every node',
};
</script>

<template>
  <TrialQuestion
    :confirms="open.phase === 'confirm'"
    label="Trial of corosync.conf"
    :remaining-ms="open.remainingMs"
    :at-ms="open.atMs"
    :keep="() => backend.confirmConf(cluster.id)"
    :roll-back="() => backend.revertConf(cluster.id)"
  >
    <template #question>
      Every node of {{ cluster.name }} runs version {{ open.version }}. Can you still reach everything you need?
    </template>
    <template #otherwise>
      Otherwise every node rolls back to version {{ open.fromVersion }} by itself, even if this computer is down.
    </template>
    <template v-if="open.phase !== 'confirm'" #progress>
      Version {{ open.version }} of {{ cluster.name }} {{ PHASES[open.phase] }}.
      <span class="muted">Started by {{ open.author }} on {{ open.leader }}.</span>
    </template>
  </TrialQuestion>
</template>
