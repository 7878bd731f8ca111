<script setup lang="ts">
import { computed } from 'vue';
import type { Problem } from '../../../agent/core/health/presenter/problems.ts';
import { listNotes } from '../../../agent/core/repair/diagnosis.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { offerRepair } from '../../shared/stores/repair-offer.ts';
import { momentWords } from '../../shared/words/time.ts';
import CommandBox from './CommandBox.vue';
import ManualLink from './ManualLink.vue';
import RemedyButtons from './RemedyButtons.vue';
import ToolQuote from './ToolQuote.vue';

/** One problem of a check: its cause, its effect, and what to do. */
const { cluster, problem } = defineProps<{ cluster: ClusterView; problem: Problem }>();

/** The manual procedure is folded while a button does the same. */
const remedy = computed(() => {
  const { byHand = '', doNot = '', text = '' } = problem.finding.remedy ?? {};
  return offerRepair(cluster, problem.finding) === null
    ? { advice: `${text} ${byHand}`.trim(), doNot, manualSteps: '' }
    : { advice: text, doNot, manualSteps: byHand };
});
/** They follow the sentence that introduces them. */
const commands = computed(() => problem.finding.remedy?.commands ?? []);
/** Repair runs these, so their commands are folded. */
const steps = computed(() =>
  problem.finding.fix === 'steps' ? [...new Set(problem.finding.remedy?.steps?.map(({ title }) => title))] : [],
);
const hasAction = computed(
  () =>
    problem.finding.remedy !== null ||
    offerRepair(cluster, problem.finding) !== null ||
    listNotes(cluster.diagnosis?.notes ?? [], problem.finding).length > 0,
);
const label = computed(() =>
  problem.isFailure || problem.tone === 'bad' ? 'Cause' : problem.tone === 'quiet' ? 'Note' : 'Warning',
);
</script>

<template>
  <article class="stack-2 breaks" :data-testid="`finding-${problem.finding.id}`">
    <div>
      <h3 class="row-2 spread">
        {{ label }}
        <span v-if="problem.sinceMs !== undefined" class="since"
          >Left the cluster {{ momentWords(problem.sinceMs) }}</span
        >
      </h3>
      <p>{{ problem.cause }}</p>
      <ToolQuote v-for="quote in problem.quotes" :key="`${quote.node} ${quote.text}`" :quote="quote" />
    </div>
    <div v-if="problem.effects.length > 0" data-testid="effects">
      <h3>Effect</h3>
      <p>{{ problem.effects.join(' ') }}</p>
    </div>
    <div v-if="hasAction">
      <h3>Action</h3>
      <p v-if="remedy.advice !== ''">{{ remedy.advice }}</p>
      <CommandBox v-for="command in remedy.manualSteps === '' ? commands : []" :key="command" :command="command" />
      <p v-if="steps.length > (remedy.advice === '' ? 0 : 1)" class="steps muted small-text">
        Steps: {{ steps.join('; ') }}.
      </p>
      <RemedyButtons :cluster="cluster" :finding="problem.finding" />
    </div>
    <div v-if="remedy.doNot !== ''" data-testid="do-not">
      <h3 class="caution">Caution</h3>
      <p>{{ remedy.doNot }}</p>
    </div>
    <div v-if="remedy.manualSteps !== '' || problem.finding.evidence.length > 0" class="muted small-text">
      <details v-if="remedy.manualSteps !== ''" data-testid="manual-steps">
        <summary>Manual steps</summary>
        <p>{{ remedy.manualSteps }}</p>
        <CommandBox v-for="command in commands" :key="command" :command="command" />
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

.since {
  font-weight: 400;
}

.caution {
  color: var(--warn);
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
