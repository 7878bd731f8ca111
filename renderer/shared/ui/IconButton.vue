<script setup lang="ts">
import type { Component } from 'vue';
import Tooltip from './Tooltip.vue';

defineOptions({ inheritAttrs: false });
const {
  label,
  icon,
  disabled = false,
} = defineProps<{
  /** The tooltip, also read by screen readers. */
  label: string;
  icon: Component;
  disabled?: boolean;
}>();
</script>

<template>
  <Tooltip :text="label">
    <button type="button" class="icon-button" :aria-label="label" :disabled="disabled" v-bind="$attrs">
      <component :is="icon" class="icon icon-16" aria-hidden="true" />
    </button>
  </Tooltip>
</template>

<style scoped>
.icon-button {
  display: inline-grid;
  place-items: center;
  flex: none;
  width: 28px;
  height: 28px;
  padding: 0;
  border: 0;
  border-radius: var(--radius-2);
  background: transparent;
  color: var(--text-muted);
  cursor: pointer;
  transition: background var(--quick) var(--ease);
}

.icon-button:hover:not(:disabled),
.icon-button[data-state='open'] {
  background: var(--surface-active);
  color: var(--text);
}

.icon-button:disabled {
  cursor: not-allowed;
  opacity: 0.5;
}
</style>
