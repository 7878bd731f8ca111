<script setup lang="ts" generic="Found extends Finding<string>">
import { CircleAlert, CircleCheck, Info, TriangleAlert } from '@lucide/vue';
import { computed } from 'vue';
import { inlineCommands, listEffects, type Finding } from '../../../agent/core/health/finding.ts';
import { SEVERITY_WORDS } from '../../shared/words/health-words.ts';
import ManualLink from './ManualLink.vue';
import ToolQuote from './ToolQuote.vue';

/** Shows findings, whichever rule has made them. Nothing when there are none. */
const {
  findings,
  label = 'Findings',
  attributes = ({ id }: Finding<string>) => ({ 'data-testid': `finding-${id}` }),
  plain = false,
  ofChecks = false,
} = defineProps<{
  findings: readonly Found[];
  label?: string;
  attributes?: (finding: Found) => Readonly<Record<string, string>>;
  /** Only the words, for a place that has a frame and a colour of its own. */
  plain?: boolean;
  /** Each has its summary as a heading, and one without a fault has passed. */
  ofChecks?: boolean;
}>();
const icons = computed(() => ({ error: CircleAlert, warning: TriangleAlert, info: ofChecks ? CircleCheck : Info }));

/** Findings that share a manual procedure show it once. */
const remedies = computed(() => {
  const all = findings.map(({ remedy }) => remedy && inlineCommands(remedy));
  return all.map((remedy, index) => ({
    advice: `${remedy?.text ?? ''} ${remedy?.doNot ?? ''}`.trim(),
    manualSteps: all.findIndex((other) => other?.byHand === remedy?.byHand) === index ? remedy?.byHand : null,
  }));
});

const OUTCOME_WORDS = { error: 'failed', warning: 'warning', info: 'passed' };
</script>

<template>
  <div v-if="findings.length > 0 || $slots['after']" class="findings" :class="{ framed: !plain, checks: ofChecks }">
    <ul v-if="findings.length > 0" :aria-label="label">
      <li
        v-for="(finding, index) in findings"
        :key="`${finding.id} ${index}`"
        class="finding"
        :class="finding.severity"
        v-bind="attributes(finding)"
      >
        <component :is="icons[finding.severity]" v-if="!plain" class="icon" aria-hidden="true" />
        <div class="words fills breaks">
          <p class="message">
            <!-- Many titles state what should be true. Without these words a failed one would say the opposite. -->
            <span v-if="ofChecks && finding.severity === 'error'">Check failed: </span>
            <span>{{ ofChecks ? finding.summary : finding.message }}</span>
            <span v-if="!plain && !(ofChecks && finding.severity === 'error')" class="unseen">
              ({{ (ofChecks ? OUTCOME_WORDS : SEVERITY_WORDS)[finding.severity] }})</span
            >
          </p>
          <p v-if="ofChecks" class="detail">{{ finding.message }}</p>
          <ToolQuote v-if="finding.quote !== undefined" :quote="finding.quote" />
          <ul v-if="listEffects(finding).length > 0" class="effects detail" aria-label="Effects" data-testid="effects">
            <li v-for="effect in listEffects(finding)" :key="effect">{{ effect }}</li>
          </ul>
          <p v-if="remedies[index]?.advice" class="detail">{{ remedies[index].advice }}</p>
          <details v-if="remedies[index]?.manualSteps" class="detail" data-testid="manual-steps">
            <summary>Manual steps</summary>
            <p>{{ remedies[index].manualSteps }}</p>
          </details>
          <details v-if="!plain && finding.evidence.length > 0" class="detail">
            <summary>Evidence</summary>
            <p v-for="({ node, text }, line) in finding.evidence" :key="line"><b>{{ node }}:</b> {{ text }}</p>
          </details>
          <slot name="remedy" :finding="finding" />
          <ManualLink v-if="!plain && finding.fault !== undefined" :fault="finding.fault" />
        </div>
        <slot name="action" :finding="finding" />
      </li>
    </ul>
    <div v-if="$slots['after']" class="after"><slot name="after" /></div>
  </div>
</template>

<style scoped>
.framed {
  flex: none;
  overflow: hidden;
  border: 1px solid var(--line);
  border-radius: var(--radius-3);
}

.finding {
  display: flex;
  align-items: flex-start;
  gap: 10px;
}

.finding + .finding {
  margin-top: var(--gap-1);
}

.framed .finding {
  margin: 0;
  padding: var(--gap-2) var(--gap-3);
}

.framed .finding + .finding,
ul + .after {
  border-top: 1px solid var(--line);
}

.icon {
  width: 16px;
  height: 16px;
  margin-top: 2px;
  flex: none;
  color: var(--quiet);
}

.framed .message,
b {
  font-weight: 500;
}

.detail {
  margin-top: 2px;
  font: var(--type-s);
}

.effects {
  padding-left: var(--gap-4);
  list-style: disc;
}

summary {
  cursor: pointer;
}

.info .detail,
.findings:not(.framed) .info {
  color: var(--text-muted);
}

.checks .info .icon {
  color: var(--good);
}

.framed .warning {
  background: var(--warn-soft);
}

.warning .icon {
  color: var(--warn);
}

.framed .error {
  background: var(--bad-soft);
}

.error .icon {
  color: var(--bad);
}
</style>
