<script setup lang="ts">
import { computed } from 'vue';
import { useNow } from '../../shared/design/environment.ts';
import { duration } from '../../shared/words/time.ts';

/** Says how long a node is out; only these words change every second. `label`: `Offline` or `Cut off`, unless that stands beside it. */
const { sinceMs, isFenced, label = '' } = defineProps<{ sinceMs: number; isFenced: boolean; label?: string }>();
const now = useNow();
/** The time counts from the failure. The fencing may have come minutes later. */
const lead = computed(() => {
  if (isFenced) return label === '' ? 'Offline for' : `${label}, offline for`;
  return label === '' ? 'For' : `${label} for`;
});
</script>

<template>
  <span>{{ lead }} {{ duration(Math.max(0, now - sinceMs)) }}.</span>
</template>
