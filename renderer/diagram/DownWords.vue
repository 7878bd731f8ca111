<script setup lang="ts">
import { useNow } from '../design/environment.ts';
import { duration } from '../words/time.ts';

/** Says how long a node is out; only these words change every second. `label`: `Offline` or `Cut off`, unless that stands beside it. */
const { sinceMs, label = '' } = defineProps<{ sinceMs: number; label?: string }>();
const now = useNow();
</script>

<template>
  <span>{{ label === '' ? 'For' : `${label} for` }} {{ duration(Math.max(0, now - sinceMs)) }}.</span>
</template>
