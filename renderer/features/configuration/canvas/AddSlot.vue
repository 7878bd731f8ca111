<script setup lang="ts">
import { Plus } from '@lucide/vue';

/** The empty place for another node or link. */
defineProps<{ label: string; keys: string; isBar?: boolean }>();
</script>

<template>
  <button
    type="button"
    class="add-slot row-1"
    :class="{ bar: isBar }"
    :title="`${label} (${keys})`"
    :aria-keyshortcuts="keys"
  >
    <Plus class="icon-14" aria-hidden="true" /><span class="label">{{ label }}</span>
  </button>
</template>

<style scoped>
.add-slot {
  justify-content: center;
  padding: 0;
  border: 1px dashed var(--line-strong);
  border-radius: var(--radius-3);
  background: var(--ground);
  color: var(--text-muted);
  font: var(--type-s);
  white-space: nowrap;
  cursor: pointer;
  container-type: inline-size;
}

/* The place of a small card has room for the sign only. */
@container (width < 90px) {
  .label {
    position: absolute;
    opacity: 0;
    pointer-events: none;
  }
}

.bar {
  justify-content: start;
  padding-left: 10px;
  border-radius: var(--radius-full);
}

.add-slot:hover {
  border-color: var(--accent);
  color: var(--accent);
}
</style>
