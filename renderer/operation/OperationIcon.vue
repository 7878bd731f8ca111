<script setup lang="ts">
import type { OperationView } from '../../electron/host/api.ts';
import { STATE_ICONS } from './state-icons.ts';

const { state } = defineProps<{ state: OperationView['state'] }>();
</script>

<template>
  <component :is="STATE_ICONS[state]" class="icon icon-16" :class="state" aria-hidden="true" />
</template>

<style scoped>
.running {
  color: var(--accent);
  animation: turn 0.9s linear infinite;
}

.done {
  color: var(--good);
}

.failed {
  color: var(--bad);
}

.cancelled {
  color: var(--quiet);
}
</style>
