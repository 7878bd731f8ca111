<script setup lang="ts">
import { ChevronRight } from '@lucide/vue';

/** The arrow of a line that opens: it points down while the line is open. */
defineProps<{ open: boolean }>();
</script>

<template>
  <ChevronRight class="mark" :class="{ down: open }" aria-hidden="true" />
</template>

<style scoped>
.mark {
  flex: none;
  width: 14px;
  height: 14px;
  color: var(--text-faint);
  transition: transform var(--quick) var(--ease);
}

.down {
  transform: rotate(90deg);
}
</style>
