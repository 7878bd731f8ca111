<script setup lang="ts">
import { CircleAlert, CircleCheck, CircleSlash, LoaderCircle } from '@lucide/vue';
import type { OperationView } from '../../electron/host/api.ts';

/** The icon of an operation, by its state. */
const STATE_ICONS = {
  running: LoaderCircle,
  done: CircleCheck,
  failed: CircleAlert,
  cancelled: CircleSlash,
} as const;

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
  color: var(--accent);
}

.failed {
  color: var(--bad);
}

.cancelled {
  color: var(--quiet);
}
</style>
