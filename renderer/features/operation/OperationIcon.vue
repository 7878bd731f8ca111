<script setup lang="ts">
import { CircleAlert, CircleCheck, CircleSlash, LoaderCircle, TriangleAlert } from '@lucide/vue';
import type { OperationView } from '../../../electron/host/api.ts';

/** The icon of an operation, by its state. */
const STATE_ICONS = {
  running: LoaderCircle,
  done: CircleCheck,
  incomplete: TriangleAlert,
  failed: CircleAlert,
  cancelled: CircleSlash,
} as const;

const { state } = defineProps<{ state: OperationView['state'] | 'incomplete' }>();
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

.incomplete {
  color: var(--warn);
}

.failed {
  color: var(--bad);
}

.cancelled {
  color: var(--quiet);
}
</style>
