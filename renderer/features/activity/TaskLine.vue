<script setup lang="ts">
import { computed, ref } from 'vue';
import type { Task, TaskOutcome } from '../../../electron/host/api.ts';
import Badge from '../../shared/ui/Badge.vue';
import type { Tone } from '../../shared/words/host-words.ts';
import { clockTime, duration, wholeTime } from '../../shared/words/time.ts';
import FoldMark from '../../shared/ui/FoldMark.vue';
import Name from '../../shared/ui/Name.vue';

/** One task of the log; its steps open on click. */
const { task } = defineProps<{ task: Task }>();

/** These are past, and red is for what is wrong now. */
const RESULT: Readonly<Record<TaskOutcome, { tone: Tone; text: string }>> = {
  running: { tone: 'accent', text: 'running' },
  done: { tone: 'quiet', text: 'done' },
  failed: { tone: 'warn', text: 'failed' },
  cancelled: { tone: 'quiet', text: 'canceled' },
  undone: { tone: 'quiet', text: 'rolled back' },
  'broken-off': { tone: 'warn', text: 'interrupted' },
};
const open = ref(false);
const result = computed(() => RESULT[task.outcome]);
const steps = computed(() => task.steps ?? []);
const took = computed(() => (task.endedMs === null ? null : duration(Math.max(0, task.endedMs - task.startedMs))));
</script>

<template>
  <article class="task" :data-outcome="task.outcome">
    <button type="button" class="head" :aria-expanded="open" @click="open = !open">
      <time class="time mono" :datetime="new Date(task.startedMs).toISOString()" :title="wholeTime(task.startedMs)">{{
        clockTime(task.startedMs)
      }}</time>
      <span class="result"><Badge :tone="result.tone">{{ result.text }}</Badge></span>
      <span class="title"><Name :text="task.node" /></span>
      <span class="what">
        <span class="title">{{ task.title }}</span>
        <span class="faint">{{ task.by }}{{ task.from === null ? '' : ` from ${task.from}` }}</span>
        <span v-if="task.detail !== '' && task.outcome !== 'done'" class="detail">{{ task.detail }}</span>
      </span>
      <FoldMark class="chevron" :open="open" />
    </button>
    <div v-if="open" class="more">
      <p v-if="task.detail !== '' && task.outcome === 'done'">{{ task.detail }}</p>
      <p v-if="took !== null" class="faint">took {{ took }}</p>
      <ol v-if="steps.length > 0">
        <li v-for="(step, index) in steps" :key="index">
          {{ step.title }}<span v-if="step.state !== 'done'" class="faint"> ({{ step.state }})</span>
          <pre v-if="step.output.length > 0">{{ step.output.join('\n') }}</pre>
        </li>
      </ol>
    </div>
  </article>
</template>

<style scoped>
.task {
  border-bottom: 1px solid var(--line);
}

.head {
  display: grid;
  grid-template-columns: 64px 84px 104px minmax(0, 1fr) 16px;
  gap: var(--gap-3);
  align-items: baseline;
  width: 100%;
  padding: var(--gap-2);
  border: 0;
  background: none;
  color: inherit;
  font: inherit;
  text-align: left;
  cursor: pointer;
}

.head:hover {
  background: var(--surface-hover);
}

.time,
.faint {
  color: var(--text-muted);
}

.faint {
  font: var(--type-s);
}

.what {
  display: flex;
  flex-direction: column;
  gap: 2px;
  min-width: 0;
  overflow-wrap: anywhere;
}

.title {
  font-weight: 500;
}

.chevron {
  align-self: center;
}

.more {
  display: flex;
  flex-direction: column;
  gap: var(--gap-2);
  padding: 0 var(--gap-2) var(--gap-3) calc(64px + 84px + 104px + 3 * var(--gap-3) + var(--gap-2));
  overflow-wrap: anywhere;
}

.more pre {
  margin: var(--gap-1) 0 var(--gap-2);
  color: var(--text-muted);
  font: var(--type-code);
  white-space: pre-wrap;
}
</style>
