<script setup lang="ts">
import { Copy, Power } from '@lucide/vue';
import { computed } from 'vue';
import { useNow } from '../../shared/design/environment.ts';
import type { NodeState } from './parts.ts';

/** The label of a node that will be reset, or that runs a workload twice. Only this label changes every second. */
const { alarm } = defineProps<{ alarm: NonNullable<NodeState['alarm']> }>();

const now = useNow();
const isReset = computed(() => alarm.text === 'Reset');
const time = computed(() => {
  if (alarm.atMs === undefined) return isReset.value ? 'coming' : '';
  const leftS = Math.ceil((alarm.atMs - now.value) / 1000);
  return leftS > 0 ? `in ${leftS} s` : 'imminent';
});
</script>

<template>
  <span class="alarm row-1" data-testid="alarm-label">
    <component :is="isReset ? Power : Copy" class="icon-12" aria-hidden="true" />{{ alarm.text }} {{ time }}
  </span>
</template>

<style scoped>
.alarm {
  position: absolute;
  z-index: 2;
  top: calc(100% - 2px);
  left: 50%;
  padding: 1px var(--gap-2);
  border-radius: var(--radius-full);
  background: var(--bad-fill);
  color: var(--on-fill);
  font: var(--type-s);
  font-variant-numeric: tabular-nums;
  font-weight: 600;
  white-space: nowrap;
  translate: -50%;
  pointer-events: none;
}
</style>
