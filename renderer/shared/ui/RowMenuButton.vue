<script setup lang="ts">
import { EllipsisVertical } from '@lucide/vue';

/** Opens the menu of a row. It has no tooltip of its own: a list has hundreds of rows. */
defineProps<{ label: string }>();
</script>

<template>
  <button type="button" class="more" :aria-label="label" aria-haspopup="menu">
    <EllipsisVertical class="icon-16" aria-hidden="true" />
  </button>
</template>

<style scoped>
.more {
  display: grid;
  place-items: center;
  width: 24px;
  height: 28px;
  flex: none;
  padding: 0;
  border: 0;
  border-radius: var(--radius-2);
  background: none;
  color: var(--text-muted);
  cursor: pointer;
}

.more:hover,
.more[data-state='open'] {
  background: var(--surface-active);
}
</style>
