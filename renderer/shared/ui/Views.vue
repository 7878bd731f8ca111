<script setup lang="ts" generic="Value extends string">
import type { Component } from 'vue';

/** Chooses between two or three ways to see a page. */
defineProps<{
  views: readonly { readonly value: Value; readonly text: string; readonly icon: Component }[];
  /** For screen readers. */
  label: string;
}>();
const chosen = defineModel<Value>({ required: true });
</script>

<template>
  <div class="views" role="group" :aria-label="label">
    <button
      v-for="{ value, text, icon } in views"
      :key="value"
      type="button"
      class="view"
      :aria-pressed="chosen === value"
      :data-testid="`view-${value}`"
      @click="chosen = value"
    >
      <component :is="icon" class="icon icon-14" aria-hidden="true" />{{ text }}
    </button>
  </div>
</template>

<style scoped>
.views {
  display: flex;
  padding: 2px;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-2);
  background: var(--ground-sunken);
}

.view {
  display: inline-flex;
  align-items: center;
  gap: 6px;
  height: 26px;
  padding: 0 10px;
  border: 0;
  border-radius: var(--radius-1);
  background: none;
  color: var(--text-muted);
  cursor: pointer;
}

.view[aria-pressed='true'] {
  background: var(--surface-raised);
  color: var(--text);
  box-shadow: var(--shadow-1);
}
</style>
