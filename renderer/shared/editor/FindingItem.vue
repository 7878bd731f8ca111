<script setup lang="ts">
import type { Component } from 'vue';
import { formatLines } from '../../../agent/core/conf/problem-groups.ts';

/** One row of a list of problems or advice. Its message leads to the line. */
defineProps<{
  icon: Component;
  tone: 'error' | 'warning' | 'info';
  /** The meaning of the icon. */
  label: string;
  message: string;
  /** The lines on which the message holds. */
  lines: readonly number[];
  /** Puts the buttons next to the message, where there is room. */
  compact?: boolean;
}>();
const emit = defineEmits<{ reveal: [] }>();
defineSlots<{ others?(): unknown; why?(): unknown; actions?(): unknown }>();
</script>

<template>
  <li class="finding">
    <component :is="icon" class="icon" :class="tone" :aria-label="label" />
    <div class="fills" :class="{ compact }">
      <button type="button" class="message" @click="emit('reveal')">
        {{ message }} <span v-if="lines.length > 0" class="line">{{ formatLines(lines) }}</span>
      </button>
      <slot name="others" />
      <p v-if="$slots['why']" class="why"><slot name="why" /></p>
      <div v-if="$slots['actions']" class="actions"><slot name="actions" /></div>
    </div>
  </li>
</template>

<style scoped>
.finding {
  display: flex;
  align-items: flex-start;
  gap: var(--gap-2);
}

.icon {
  width: 16px;
  height: 16px;
  margin-top: 2px;
  flex: none;
}

.error {
  color: var(--bad);
}

.warning {
  color: var(--warn);
}

.info {
  color: var(--quiet);
}

.message {
  padding: 0;
  border: 0;
  background: none;
  color: var(--text);
  font: inherit;
  font-weight: 500;
  text-align: left;
  cursor: pointer;
  overflow-wrap: anywhere;
}

.message:hover {
  text-decoration: underline;
}

.line {
  color: var(--text-faint);
  font-weight: 400;
  white-space: nowrap;
}

.why {
  margin-top: 2px;
  color: var(--text-muted);
  font: var(--type-s);
}

.actions {
  display: flex;
  flex-wrap: wrap;
  gap: var(--gap-2);
  margin-top: var(--gap-2);
}

.compact {
  display: flex;
  flex-wrap: wrap;
  align-items: flex-start;
  justify-content: space-between;
  margin-top: -2px;
  gap: 0 var(--gap-3);
}

.compact .message {
  min-height: 24px;
}

.compact .why {
  flex-basis: 100%;
  order: 1;
}

.compact .actions {
  margin-top: 0;
}

.compact .actions :deep(button) {
  min-height: 24px;
  padding-block: 0;
}

.actions :deep(button) {
  height: auto;
  min-height: 28px;
  max-width: 100%;
  padding-block: var(--gap-1);
  text-align: left;
  white-space: normal;
  overflow-wrap: anywhere;
}

.actions :deep(svg) {
  flex: none;
  width: 14px;
  height: 14px;
  margin: 0;
}
</style>
