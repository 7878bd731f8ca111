<script setup lang="ts">
import { computed } from 'vue';
import { splitManualSteps, USE_DIAGNOSIS, USE_REPAIR } from '../../agent/core/conf/repair-advice.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import { canFix, canRepair } from '../stores/repair-offer.ts';
import { omitAlarmWords } from './harm-headline.ts';
import ManualLink from './ManualLink.vue';
import type { Problem } from './problems.ts';
import RemedyButtons from './RemedyButtons.vue';
import { useHealth } from './store.ts';

/** One problem of a check: its cause, its effect, and what to do. */
const { cluster, problem } = defineProps<{ cluster: ClusterView; problem: Problem }>();
const health = useHealth();

/** Longer manual steps are folded. In characters. */
const MAX_OPEN_STEPS = 160;

/** The buttons take the place of the sentences that name them. */
const remedy = computed(() => {
  const { advice, manualSteps } = splitManualSteps(problem.finding.remedy?.text ?? '');
  const rest = advice
    .replace(USE_REPAIR, '')
    .replace(USE_DIAGNOSIS, '')
    .replace('"Repair…" in the app', 'Repair')
    .replace(/\b[Tt]he app\b/g, 'Ringmaster')
    .trim();
  const isShort = rest === '' && (manualSteps?.length ?? 0) <= MAX_OPEN_STEPS;
  const isRepairAlone = rest === '' && canFix(cluster, problem.finding);
  if (canRepair(cluster) && !isShort)
    return { advice: isRepairAlone ? 'Repair can fix this, and shows its steps first.' : rest, manualSteps };
  return { advice: `${rest} ${manualSteps ?? ''}`.trim(), manualSteps: null };
});
/** Repair runs these, so their commands are folded. */
const steps = computed(() =>
  problem.finding.fix === 'steps' ? [...new Set(problem.finding.remedy?.steps?.map(({ title }) => title))] : [],
);
const hasAction = computed(() => problem.finding.remedy !== null || (problem.finding.fix ?? 'remedy') !== 'remedy');
const label = computed(() =>
  problem.isFailure || problem.tone === 'bad' ? 'Cause' : problem.tone === 'quiet' ? 'Note' : 'Warning',
);
</script>

<template>
  <article class="stack-2 breaks" :data-testid="`finding-${problem.finding.id}`">
    <div>
      <h3>{{ label }}</h3>
      <p>{{ omitAlarmWords(problem.cause, health.shownAlarm) }}</p>
    </div>
    <div v-if="problem.effects.length > 0" data-testid="effects">
      <h3>Effect</h3>
      <p>{{ problem.effects.join(' ') }}</p>
    </div>
    <div v-if="hasAction">
      <h3>Action</h3>
      <p v-if="remedy.advice !== ''">{{ remedy.advice }}</p>
      <p v-if="steps.length > (remedy.advice === '' ? 0 : 1)" class="steps muted small-text">
        Steps: {{ steps.join('; ') }}.
      </p>
      <RemedyButtons :cluster="cluster" :finding="problem.finding" />
    </div>
    <div v-if="remedy.manualSteps !== null || problem.finding.evidence.length > 0" class="muted small-text">
      <details v-if="remedy.manualSteps !== null" data-testid="manual-steps">
        <summary>Manual steps</summary>
        <p>{{ remedy.manualSteps }}</p>
      </details>
      <details v-if="problem.finding.evidence.length > 0">
        <summary>Evidence</summary>
        <p v-for="({ node, text }, line) in problem.finding.evidence" :key="line"><b>{{ node }}:</b> {{ text }}</p>
      </details>
    </div>
    <ManualLink v-if="problem.finding.fault !== undefined" :fault="problem.finding.fault" />
  </article>
</template>

<style scoped>
h3 {
  color: var(--text-faint);
  font: var(--type-xs);
  font-weight: 600;
}

.steps {
  margin-top: var(--gap-1);
}

b {
  font-weight: 500;
}

summary {
  padding-block: var(--gap-1);
  cursor: pointer;
}
</style>
