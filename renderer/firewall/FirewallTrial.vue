<script setup lang="ts">
import type { ClusterView } from '../../electron/host/api.ts';
import TrialQuestion from '../apply/TrialQuestion.vue';
import { backend } from '../connection/backend.ts';
import { texts } from '../words/texts/firewall.ts';

/** Shown on every page while new firewall rules are on trial, whoever applied them: the pages show whether all still works. */
const { cluster, open } = defineProps<{ cluster: ClusterView; open: NonNullable<ClusterView['firewallChange']> }>();

const PHASES = { check: texts.isChecked, load: texts.isLoaded, undo: texts.isRolledBack } as const;
</script>

<template>
  <TrialQuestion
    :confirms="open.phase === 'confirm'"
    :label="texts.trial"
    :remaining-ms="open.remainingMs"
    :at-ms="open.atMs"
    :keep="() => backend.confirmFirewall(cluster.id)"
    :roll-back="() => backend.undoFirewall(cluster.id)"
  >
    <template #question>{{ texts.everyNodeHasNewRules(cluster.name) }}</template>
    <template #otherwise>{{ texts.keepOrDoNothing }}</template>
    <template v-if="open.warnings?.length" #warnings>
      <ul class="warnings" tabindex="0" :aria-label="texts.trial" data-testid="trial-warnings">
        <li v-for="warning in open.warnings" :key="warning">{{ warning }}</li>
      </ul>
    </template>
    <template v-if="open.phase !== 'confirm'" #progress>
      {{ texts.firewallOf(cluster.name, PHASES[open.phase]) }}
      <span class="muted">{{ texts.startedByOn(open.author, open.leader) }}</span>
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
