<script setup lang="ts">
import { computed } from 'vue';
import type { HealthRow } from '../../../agent/core/health/baseline/compare.ts';
import type { ApplyCheck } from '../../../electron/host/api.ts';

/** The health of the cluster before the apply and now, in one line. Topology has the whole table. */
const { check } = defineProps<{ check: ApplyCheck }>();

const isChanged = ({ after, before, isWorse }: HealthRow): boolean => isWorse || before !== after;
const rows = computed(() => check.comparison?.rows ?? []);
const unchanged = computed(() => rows.value.filter((row) => !isChanged(row)));
</script>

<template>
  <p v-if="check.comparison !== null" class="health small-text" data-testid="trial-health">
    <span v-for="{ label, before, after, isWorse } in rows.filter(isChanged)" :key="label" :class="{ worse: isWorse }">
      {{ label }}: {{ before }} → {{ after }}
    </span>
    <span
      v-if="unchanged.length > 0"
      class="muted"
      :title="unchanged.map(({ label, after }) => `${label}: ${after}`).join('\n')"
    >
      Unchanged: {{ unchanged.map(({ label }) => label).join(' · ') }}
    </span>
  </p>
  <p v-else class="health small-text muted" data-testid="trial-health-unknown">
    {{ check.error === null ? 'Checking cluster health…' : `Cluster health is unknown. ${check.error}` }}
  </p>
</template>

<style scoped>
.health {
  display: flex;
  flex-wrap: wrap;
  gap: 0 var(--gap-4);
  margin-top: 2px;
}

.worse {
  order: -1;
  color: var(--bad);
  font-weight: 600;
}
</style>
