<script setup lang="ts">
import { CircleAlert } from '@lucide/vue';
import { computed } from 'vue';
import { describeReset } from '../../../agent/core/health/presenter/alarm.ts';
import { useNow } from '../design/environment.ts';
import { useFleet } from '../stores/fleet.ts';

/** A modal dialog covers the alarm, so it repeats every countdown to a reset at its top. */
const fleet = useFleet();
const now = useNow();

const countdowns = computed(() =>
  fleet.clusters.flatMap(({ capabilities, health: { reset }, id, name }) =>
    reset === null || !capabilities.isLive
      ? []
      : { id, text: `${id === fleet.cluster?.id ? '' : `${name}: `}${describeReset(reset, now.value)}` },
  ),
);
</script>

<template>
  <p v-for="{ id, text } in countdowns" :key="id" class="countdown" role="timer" data-testid="reset-countdown">
    <CircleAlert class="icon icon-16" aria-hidden="true" />
    <strong class="fills breaks">{{ text }}</strong>
  </p>
</template>

<style scoped>
.countdown {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
  flex: none;
  padding: var(--gap-2) var(--gap-6);
  border-bottom: 1px solid var(--bad-line);
  background: var(--bad-soft);
  color: var(--bad);
  font-variant-numeric: tabular-nums;
}

.countdown:first-of-type {
  border-top-left-radius: inherit;
  border-top-right-radius: inherit;
}

strong {
  color: var(--text);
}
</style>
