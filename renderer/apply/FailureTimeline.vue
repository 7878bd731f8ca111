<script setup lang="ts">
import { ArrowRight } from '@lucide/vue';
import { computed } from 'vue';
import { formatStep, type FailureTimeline, type Span } from '../../agent/core/conf/watchdogs/failure-timeline.ts';
import { listTicks } from './time-axis.ts';

/** The times from the failure of a node to the restart of its services, as before → after. A bar is the range in which its step happens. */
const { timeline } = defineProps<{ timeline: FailureTimeline }>();

const ticks = computed(() =>
  listTicks(
    Math.max(
      timeline.watchdog?.atS ?? 0,
      ...timeline.steps.flatMap(({ after, before }) => [after?.latestS ?? 0, before?.latestS ?? 0]),
    ),
  ),
);
const percent = (seconds: number): string => `${((100 * seconds) / (ticks.value.at(-1) ?? 1)).toFixed(2)}%`;
const barOf = ({ earliestS, latestS }: Span) => ({ '--from': percent(earliestS), '--to': percent(latestS) });
const rows = computed(() =>
  timeline.steps.map((step) => ({
    step,
    ...formatStep(step, timeline),
    // A watchdog limits one step. The later steps may take longer without harm.
    limit: step.id === (timeline.watchdog?.step ?? 'fencing') ? timeline.watchdog : null,
  })),
);
</script>

<template>
  <div :style="{ '--interval': percent(ticks[1] ?? 1) }" data-testid="failure-timeline">
    <!-- The axis comes first, because a small window shows only the first rows. -->
    <div class="axis faint small-text" aria-hidden="true" data-testid="timeline-axis">
      <span v-for="tick in ticks" :key="tick" :style="{ left: percent(tick) }">{{ tick }} s</span>
    </div>
    <ol>
      <li v-for="{ step, before, after, limit } in rows" :key="step.id" :data-testid="`timeline-${step.id}`">
        <span class="row-2 spread">
          <span class="muted">{{ step.title }}</span>
          <span class="values">
            <template v-if="before !== null">
              <span class="muted">{{ before }}</span>
              <ArrowRight :size="12" class="muted" role="img" aria-label="becomes" />
            </template>
            <span :class="{ changed: before !== null, 'at-risk': limit?.isAtRisk }">{{ after }}</span>
          </span>
        </span>
        <span class="track" aria-hidden="true">
          <span v-if="before !== null && step.before !== null" class="bar old" :style="barOf(step.before)" />
          <span v-if="step.after !== null" class="bar" :class="{ late: limit?.isAtRisk }" :style="barOf(step.after)" />
          <span
            v-if="limit !== null"
            class="limit"
            :style="{ left: percent(limit.atS) }"
            data-testid="timeline-limit"
          />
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
li + li {
  margin-top: var(--gap-1);
}

.track {
  position: relative;
  display: block;
  height: 14px;
  border-right: 1px solid var(--line-strong);
  background: linear-gradient(90deg, var(--line-strong) 1px, transparent 0) 0 0 / var(--interval) 100%
    var(--surface-hover);
}

.bar {
  position: absolute;
  inset: 0 auto 0 min(var(--from), 100% - 5px);
  width: max(5px, var(--to) - var(--from));
  border-radius: 2px;
  background: var(--accent);
}

/* The old and the new range may overlap, so each gets a part of the height. */
.old {
  bottom: 8px;
  background: var(--line-control);
}

.old + .bar {
  top: 6px;
}

.late {
  background: var(--bad);
}

.limit,
.legend::before {
  border-left: 2px solid var(--text);
}

.limit {
  position: absolute;
  inset-block: -3px;
  translate: -1px;
}

.legend::before {
  content: '';
  margin-right: var(--gap-1);
}

.at-risk {
  color: var(--bad);
}

.axis {
  position: relative;
  height: 18px;
  margin-bottom: 2px;
  border-bottom: 1px solid var(--line);
  font-variant-numeric: tabular-nums;
  white-space: nowrap;
}

.axis span {
  position: absolute;
  translate: -50%;
}

.axis :first-child {
  translate: 0;
}

.axis :last-child {
  translate: -100%;
}

.values {
  display: flex;
  align-items: center;
  gap: var(--gap-1);
  font-variant-numeric: tabular-nums;
  white-space: nowrap;
}

.changed {
  font-weight: 600;
}

p {
  margin-top: var(--gap-1);
}
</style>
