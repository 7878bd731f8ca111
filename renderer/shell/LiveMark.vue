<script setup lang="ts">
import { computed } from 'vue';
import { silentSince } from '../shared/connection/freshness.ts';
import { useNow } from '../shared/design/environment.ts';
import { useFleet } from '../shared/stores/fleet.ts';
import Tooltip from '../shared/ui/Tooltip.vue';
import { duration } from '../shared/words/time.ts';

/** Says whether the page shows the present state, or how old it is. */
const fleet = useFleet();
const now = useNow();
const since = computed(() => fleet.capture?.lastMs ?? silentSince.value ?? fleet.cluster?.asOfMs ?? null);
const text = computed(() => {
  if (fleet.capture !== null) return 'Capture';
  return since.value === null ? 'Live' : `${duration(now.value - since.value)} old`;
});
const about = computed(() =>
  since.value === null ? 'This page is updated within a second of a change.' : 'This page shows outdated data.',
);
</script>

<template>
  <Tooltip :text="`${about} Ringmaster ${fleet.snapshot?.version}`">
    <span class="mark" :class="{ old: since !== null }" tabindex="0" data-testid="live-mark">
      <span class="dot" aria-hidden="true"></span>
      <span class="text">{{ text }}</span>
    </span>
  </Tooltip>
</template>

<style scoped>
.mark {
  display: inline-flex;
  align-items: center;
  gap: 6px;
  min-width: 0;
  border-radius: var(--radius-1);
  color: var(--text-muted);
  font: var(--type-s);
  white-space: nowrap;
}

.dot {
  width: 6px;
  height: 6px;
  flex: none;
  border-radius: 50%;
  background: var(--accent);
}

.old {
  color: var(--bad);
}

.old .dot {
  background: var(--bad);
}

@media (max-width: 1150px) {
  .mark {
    flex-direction: column;
    gap: 2px;
    max-width: 44px;
    font: var(--type-xs);
    text-align: center;
    white-space: normal;
  }
}
</style>
