<script setup lang="ts">
import { computed, ref, useTemplateRef, watch } from 'vue';
import { useNow } from '../../shared/design/environment.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';

/** Shows on every page how far a change on trial is, and at last asks whether it shall stay. The slots have the words. */
const {
  clusterId,
  confirms,
  label,
  rollsBackAtMs,
  tone = 'quiet',
  advice = 'keep',
  keeping = 'plain',
  keep,
  rollBack,
} = defineProps<{
  clusterId: string;
  /** It waits for the confirmation. */
  confirms: boolean;
  /** Read by screen readers. */
  label: string;
  /** By this computer's clock: the nodes report a remaining time, because their clocks may differ. */
  rollsBackAtMs: number | null;
  /** The colour while it asks nothing. */
  tone?: 'quiet' | 'warn' | 'bad';
  /** The primary button. */
  advice?: 'keep' | 'roll-back' | 'none';
  /** `override`: the button only emits that event. `never`: there is no button. */
  keeping?: 'plain' | 'override' | 'never';
  keep: () => Promise<unknown>;
  rollBack: () => Promise<unknown>;
}>();
const emit = defineEmits<{ override: [] }>();

const toasts = useToasts();
const now = useNow();
/** Whole seconds until every node rolls back. */
const left = computed(() => Math.max(0, Math.ceil(((rollsBackAtMs ?? 0) - now.value) / 1000)));
const isOver = computed(() => rollsBackAtMs !== null && left.value === 0);
const ending = ref<'keep' | 'roll-back' | null>(null);

const bar = useTemplateRef<HTMLElement>('bar');
/** The countdown runs: scrolls the question into view, and focuses its buttons unless another element has the focus. */
watch(
  [bar, () => confirms],
  () => {
    if (!confirms) return;
    bar.value?.scrollIntoView({ block: 'nearest' });
    if (document.activeElement === document.body) bar.value?.focus();
  },
  { flush: 'post' },
);

async function end(how: 'keep' | 'roll-back'): Promise<void> {
  ending.value = how;
  await (how === 'keep'
    ? toasts.attempt('Could not keep the changes', keep)
    : toasts.attempt('Could not roll back', rollBack));
  if (ending.value === how) ending.value = null;
}
</script>

<template>
  <section
    ref="bar"
    class="trial"
    :class="confirms && !isOver ? (advice === 'roll-back' ? 'bad' : 'asking') : tone"
    tabindex="-1"
    :aria-label="label"
    data-testid="trial-bar"
  >
    <p v-if="confirms && isOver" class="words fills" role="status">
      The change was not confirmed in time. All nodes are rolling back.
    </p>
    <template v-else-if="confirms">
      <p class="clock" role="timer" aria-live="off" data-testid="trial-countdown">
        {{ left }}<span class="unit">s</span>
      </p>
      <div class="words fills">
        <p class="question" role="alert"><slot name="question" /></p>
        <p v-if="$slots['otherwise']" class="muted"><slot name="otherwise" /></p>
        <slot name="warnings" />
      </div>
      <div class="answers">
        <!-- It stays available while Keep waits for the nodes. -->
        <GuardedButton
          :variant="advice === 'roll-back' ? 'primary' : 'secondary'"
          :busy="ending === 'roll-back'"
          data-testid="trial-back"
          :why="whyNotNow('end-change', clusterId)"
          @click="end('roll-back')"
        >
          Roll back now
        </GuardedButton>
        <GuardedButton
          v-if="keeping === 'plain' || ending === 'keep'"
          class="keep"
          :variant="advice === 'keep' ? 'primary' : 'secondary'"
          :busy="ending === 'keep'"
          :disabled="ending === 'roll-back'"
          data-testid="trial-keep"
          :why="whyNotNow('end-change', clusterId)"
          @click="end('keep')"
        >
          {{ ending === 'keep' ? 'Verifying…' : 'Keep changes' }}
        </GuardedButton>
        <GuardedButton
          v-else-if="keeping === 'override'"
          class="keep"
          :disabled="ending !== null"
          data-testid="trial-override"
          :why="whyNotNow('end-change', clusterId)"
          @click="emit('override')"
        >
          Keep anyway…
        </GuardedButton>
      </div>
    </template>
    <template v-else>
      <div class="words fills" role="status"><slot name="progress" /></div>
      <slot name="action" />
    </template>
  </section>
</template>

<style scoped>
.trial {
  display: flex;
  flex: none;
  align-items: center;
  gap: var(--gap-3);
  margin: var(--gap-3) var(--gap-6) var(--gap-1);
  padding: 10px var(--gap-4);
  border: 1px solid var(--quiet-line);
  border-radius: var(--radius-3);
  background: var(--quiet-soft);
}

.bad {
  border-color: var(--bad-line);
  background: var(--bad-soft);
}

.warn {
  border-color: var(--warn-line);
  background: var(--warn-soft);
}

/* A question is no fault, so it has no color of health. */
.asking {
  border-color: var(--accent-line);
  background: var(--accent-soft);
}

.clock {
  min-width: 56px;
  color: var(--accent);
  font: var(--type-xxl);
  font-variant-numeric: tabular-nums;
  font-weight: 600;
}

.bad .clock {
  color: var(--bad);
}

.unit {
  margin-left: 3px;
  font: var(--type-s);
}

.question {
  font-weight: 600;
}

.answers {
  display: flex;
  flex-wrap: wrap;
  gap: var(--gap-2);
  justify-content: flex-end;
}

/* Its label changes, and the button beside it must not move under the pointer. */
.keep {
  min-width: 124px;
}

@media (max-width: 900px) {
  .answers {
    flex-direction: column;
  }
}
</style>
