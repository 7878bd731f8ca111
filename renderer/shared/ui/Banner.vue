<script setup lang="ts">
import { CircleAlert, CircleCheck, Info, TriangleAlert } from '@lucide/vue';
import { computed } from 'vue';
import type { Tone } from '../words/host-words.ts';

/** `done` reports the success of an action. `good` is green, and so only for a healthy state. */
const { tone = 'quiet' } = defineProps<{ tone?: Tone | 'done' }>();
const icon = computed(
  () =>
    ({ good: CircleCheck, done: CircleCheck, warn: TriangleAlert, bad: CircleAlert, quiet: Info, accent: Info })[tone],
);
</script>

<template>
  <div class="banner" :class="tone" :role="tone === 'bad' || tone === 'warn' ? 'alert' : 'status'">
    <component :is="icon" class="icon" aria-hidden="true" />
    <div class="words fills breaks"><slot /></div>
    <slot name="action" />
  </div>
</template>

<style scoped>
.banner {
  display: flex;
  align-items: flex-start;
  gap: 10px;
  padding: 10px var(--gap-3);
  border: 1px solid var(--quiet-line);
  border-radius: var(--radius-3);
  background: var(--quiet-soft);
}

.icon {
  width: 16px;
  height: 16px;
  margin-top: 2px;
  flex: none;
  color: var(--quiet);
}

/* A button is higher than a line. The words stay beside the icon, and in the middle of the button. */
.banner > :slotted(button) {
  margin-block: -4px;
}

.good {
  border-color: var(--good-line);
  background: var(--good-soft);
}

.good .icon {
  color: var(--good);
}

.warn {
  border-color: var(--warn-line);
  background: var(--warn-soft);
}

.warn .icon {
  color: var(--warn);
}

.bad {
  border-color: var(--bad-line);
  background: var(--bad-soft);
}

.bad .icon {
  color: var(--bad);
}

.accent,
.done {
  border-color: var(--accent-line);
  background: var(--accent-soft);
}

.accent .icon,
.done .icon {
  color: var(--accent);
}
</style>
