<script setup lang="ts">
import { Check, Circle, LoaderCircle, Minus, X } from '@lucide/vue';
import { computed, ref } from 'vue';
import type { OperationView, Step } from '../../../electron/host/api.ts';
import CheckList from '../health/CheckList.vue';
import FoldMark from '../../shared/ui/FoldMark.vue';

const { step, said = null } = defineProps<{
  step: OperationView['steps'][number];
  /** A line that is shown elsewhere already. */
  said?: string | null;
}>();

const icons = { waiting: Circle, running: LoaderCircle, done: Check, failed: X, skipped: Minus } as const;
const words = {
  waiting: 'waiting',
  running: 'running',
  done: 'done',
  failed: 'failed',
  skipped: 'skipped',
} as const satisfies Record<Step['state'], string>;

/** The user's choice; null while there is none: then running and failed steps are open, and those with warnings. */
const chosen = ref<boolean | null>(null);
const output = computed(() => step.output.filter((line) => line !== said));
const checks = computed(() => step.checks ?? []);
const hasMore = computed(() => step.command !== null || output.value.length > 0 || checks.value.length > 0);
const isUrgent = computed(
  () => step.state === 'running' || step.state === 'failed' || checks.value.some(({ state }) => state !== 'pass'),
);
const open = computed(() => hasMore.value && (chosen.value ?? isUrgent.value));
</script>

<template>
  <li class="step" :class="step.state" :data-testid="`step-${step.id}`" :data-state="step.state">
    <component
      :is="hasMore ? 'button' : 'div'"
      class="head"
      :type="hasMore ? 'button' : undefined"
      :aria-expanded="hasMore ? open : undefined"
      @click="chosen = hasMore ? !open : null"
    >
      <span class="disc" aria-hidden="true"><component :is="icons[step.state]" class="icon icon-14" /></span>
      <span class="about">
        <span class="title">{{ step.title }}<span class="unseen">, {{ words[step.state] }}</span></span>
        <span class="where"><span class="unseen">, </span>on {{ step.where }}</span>
      </span>
      <FoldMark v-if="hasMore" class="chevron" :open="open" />
    </component>
    <div v-if="open" class="more">
      <pre v-if="step.command !== null" class="text">$ {{ step.command }}</pre>
      <pre v-if="output.length > 0" class="text output">{{ output.join('\n') }}</pre>
      <CheckList v-if="checks.length > 0" :checks="checks" />
    </div>
  </li>
</template>

<style scoped>
.head {
  display: flex;
  align-items: flex-start;
  gap: 10px;
  width: 100%;
  min-height: 32px;
  padding: 6px 0;
  border: 0;
  border-radius: var(--radius-1);
  background: none;
  text-align: left;
}

button.head {
  cursor: pointer;
}

.disc {
  display: grid;
  place-items: center;
  width: 16px;
  height: 16px;
  margin-top: 2px;
  flex: none;
  border-radius: 50%;
  color: var(--text-faint);
}

.waiting .icon {
  width: 8px;
  height: 8px;
}

.running .disc {
  color: var(--accent);
}

.running .icon {
  width: 16px;
  height: 16px;
  animation: turn 0.9s linear infinite;
}

.done .disc {
  color: var(--accent);
}

.failed .disc {
  background: var(--bad-fill);
  color: var(--on-fill);
}

.failed .icon {
  width: 10px;
  height: 10px;
  stroke-width: 3;
}

.about {
  display: flex;
  flex: 1;
  flex-wrap: wrap;
  gap: 0 var(--gap-2);
  min-width: 0;
  overflow-wrap: anywhere;
}

.running .title,
.failed .title {
  font-weight: 600;
}

.waiting .title,
.skipped .title {
  color: var(--text-muted);
}

.where {
  color: var(--text-faint);
  font: var(--type-s);
  line-height: 20px;
}

.chevron {
  margin-top: 3px;
}

.more {
  display: flex;
  flex-direction: column;
  gap: var(--gap-2);
  margin: 2px 0 var(--gap-2) 26px;
}

.text {
  max-height: 160px;
  padding: 6px 10px;
  overflow: auto;
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  background: var(--ground-sunken);
  white-space: pre-wrap;
  overflow-wrap: anywhere;
}

.output {
  color: var(--text-muted);
}
</style>
