<script setup lang="ts">
import { ArrowRight } from '@lucide/vue';
import { computed } from 'vue';
import { formatStep, type FailureTimeline } from '../../../agent/core/conf/watchdogs/failure-timeline.ts';
import TimeBars from './TimeBars.vue';

/** The times from the failure of a node to the restart of its services, as before → after. A bar is the range in which its step happens. */
const { timeline } = defineProps<{ timeline: FailureTimeline }>();

const rows = computed(() =>
  timeline.steps.map((step) => {
    const words = formatStep(step, timeline);
    // A watchdog limits one step. The later steps may take longer without harm.
    const limit = step.id === timeline.watchdog?.step ? timeline.watchdog : null;
    const bars = { span: step.after, old: words.before === null ? null : step.before, limitS: limit?.atS ?? null };
    return { id: step.id, title: step.title, ...words, ...bars, isLate: limit?.isAtRisk === true };
  }),
);
</script>

<template>
  <div data-testid="failure-timeline">
    <TimeBars v-slot="{ row: { before, after, isLate } }" :rows="rows">
      <template v-if="before !== null">
        <span class="muted">{{ before }}</span>
        <ArrowRight :size="12" class="muted" role="img" aria-label="becomes" />
      </template>
      <span :class="{ changed: before !== null, 'at-risk': isLate }">{{ after }}</span>
    </TimeBars>
    <p class="muted small-text" data-testid="timeline-basis">
      <span v-if="timeline.watchdog !== null" class="legend" :class="{ 'at-risk': timeline.watchdog.isAtRisk }"
        >{{ timeline.watchdog.text }}{{ ' ' }}</span
      >
      {{ timeline.basis.join(' ') }}
    </p>
  </div>
</template>

<style scoped>
.legend::before {
  content: '';
  margin-right: var(--gap-1);
  border-left: 2px solid var(--text);
}

.at-risk {
  color: var(--bad);
}

.changed {
  font-weight: 600;
}

p {
  margin-top: var(--gap-1);
}
</style>
