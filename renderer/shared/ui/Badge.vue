<script setup lang="ts">
import type { Component } from 'vue';
import type { Tone } from '../words/host-words.ts';

const {
  tone = 'quiet',
  icon = null,
  dot = false,
} = defineProps<{
  tone?: Tone;
  icon?: Component | null;
  /** Shows a dot in front, for a lasting state. */
  dot?: boolean;
}>();
</script>

<template>
  <span class="badge" :class="tone">
    <span v-if="dot" class="dot" aria-hidden="true"></span>
    <component :is="icon" v-if="icon !== null" class="icon icon-12" aria-hidden="true" />
    <slot />
  </span>
</template>

<style scoped>
.badge {
  display: inline-flex;
  align-items: center;
  gap: 5px;
  flex: none;
  height: 20px;
  padding: 0 7px;
  border: 1px solid var(--quiet-line);
  border-radius: var(--radius-full);
  background: var(--quiet-soft);
  color: var(--text-muted);
  font: var(--type-xs);
  font-weight: 500;
  white-space: nowrap;
}

.dot {
  width: 6px;
  height: 6px;
  border-radius: 50%;
  background: currentcolor;
}

.good {
  border-color: var(--good-line);
  background: var(--good-soft);
  color: var(--good);
}

.warn {
  border-color: var(--warn-line);
  background: var(--warn-soft);
  color: var(--warn);
}

.bad {
  border-color: var(--bad-line);
  background: var(--bad-soft);
  color: var(--bad);
}

.accent {
  border-color: var(--accent-line);
  background: var(--accent-soft);
  color: var(--accent);
}
</style>
