<script setup lang="ts">
import { ArrowRight } from '@lucide/vue';
import { computed } from 'vue';
import { formatStep, type FailureTimeline, type Span } from '../../agent/core/conf/watchdogs/failure-timeline.ts';

/** The times from the failure of a node to the restart of its services, as before → after. A bar's solid part is the range of its step. */
const { timeline } = defineProps<{ timeline: FailureTimeline }>();

const endS = computed(() =>
  Math.max(
    timeline.watchdog?.atS ?? 0,
    ...timeline.steps.flatMap(({ after, before }) => [after?.latestS ?? 0, before?.latestS ?? 0]),
  ),
);
const percent = (seconds: number): string => `${((100 * seconds) / endS.value).toFixed(1)}%`;
const barOf = ({ earliestS, latestS }: Span) => ({ '--from': percent(earliestS), '--to': percent(latestS) });
const rows = computed(() => timeline.steps.map((step) => ({ step, ...formatStep(step, timeline) })));
</script>

<template>
  <div data-testid="failure-timeline">
    <ol class="steps">
      <li v-for="{ step, before, after } in rows" :key="step.id" :data-testid="`timeline-${step.id}`">
        <span class="muted">{{ step.title }}</span>
        <span class="track" aria-hidden="true">
          <span v-if="before !== null && step.before !== null" class="bar old" :style="barOf(step.before)" />
          <span v-if="step.after !== null" class="bar" :style="barOf(step.after)" />
          <span
            v-if="timeline.watchdog !== null"
            class="deadline"
            :class="{ 'at-risk': timeline.watchdog.isAtRisk }"
            :style="{ left: percent(timeline.watchdog.atS) }"
          />
        </span>
        <span class="values">
          <template v-if="before !== null">
            <span class="muted">{{ before }}</span>
            <ArrowRight :size="12" class="muted" role="img" aria-label="becomes" />
          </template>
          <span :class="{ changed: before !== null }">{{ after }}</span>
        </span>
      </li>
    </ol>
    <p class="muted small-text" data-testid="timeline-basis">
      <span v-if="timeline.watchdog !== null" class="legend" :class="{ 'at-risk': timeline.watchdog.isAtRisk }"
        >{{ timeline.watchdog.text }}{{ ' ' }}</span
      >
      {{ timeline.basis.join(' ') }}
    </p>
  </div>
</template>

<style scoped>
.steps {
  display: grid;
  grid-template-columns: auto minmax(32px, 1fr) auto;
  gap: 0 var(--gap-3);
  white-space: nowrap;
}

li {
  display: grid;
  grid-column: 1 / -1;
  grid-template-columns: subgrid;
  align-items: center;
  min-height: 24px;
}

.track {
  position: relative;
  display: flex;
  flex-direction: column;
  justify-content: center;
  gap: 2px;
  align-self: stretch;
}

.bar {
  --solid: var(--accent);
  --soft: var(--accent-line);

  position: relative;
  height: 6px;
  background: linear-gradient(var(--soft), var(--soft)) 0 50% / var(--from) 2px no-repeat;
}

.bar::after {
  content: '';
  position: absolute;
  inset: 0 calc(100% - var(--to)) 0 auto;
  width: max(4px, var(--to) - var(--from));
  border-radius: 3px;
  background: var(--solid);
}

.old {
  --solid: var(--line-control);
  --soft: var(--line-strong);

  height: 4px;
}

.deadline,
.legend::before {
  border-left: 2px dotted currentColor;
  color: var(--text-muted);
}

.deadline {
  position: absolute;
  inset-block: 0;
}

.legend::before {
  content: '';
  margin-right: var(--gap-1);
}

.at-risk,
.at-risk::before {
  color: var(--bad);
}

.values {
  display: flex;
  align-items: center;
  justify-content: flex-end;
  gap: var(--gap-1);
  font-variant-numeric: tabular-nums;
}

.changed {
  font-weight: 600;
}

p {
  margin-top: var(--gap-1);
}
</style>
