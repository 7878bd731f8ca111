<script setup lang="ts">
import { Check, LoaderCircle, X } from '@lucide/vue';
import type { ApplyCheck } from '../../electron/host/api.ts';

/** The health of the cluster before the apply and now, in one line. */
defineProps<{ check: ApplyCheck }>();
</script>

<template>
  <ul
    v-if="check.comparison !== null"
    class="health small-text"
    aria-label="Cluster health, before and after"
    data-testid="trial-health"
  >
    <li v-for="{ label, before, after, isWorse } in check.comparison.rows" :key="label" :class="{ worse: isWorse }">
      <component :is="isWorse ? X : Check" class="icon-14 mark" aria-hidden="true" />
      <span class="label">{{ `${label} ` }}</span>
      <span>{{ before === after ? after : `${before} → ${after}` }}</span>
    </li>
  </ul>
  <p v-else class="health small-text muted" data-testid="trial-health-unknown">
    <span v-if="check.error === null" class="pending">
      <LoaderCircle class="icon-14" aria-hidden="true" />Checking cluster health…
    </span>
    <template v-else>Cluster health is unknown. {{ check.error }}</template>
  </p>
</template>

<style scoped>
.health {
  display: flex;
  flex-wrap: wrap;
  gap: 2px var(--gap-4);
  margin-top: var(--gap-1);
}

li,
.pending {
  display: flex;
  align-items: center;
  gap: var(--gap-1);
  white-space: nowrap;
}

.label {
  color: var(--text-muted);
}

.mark {
  color: var(--good);
}

.worse,
.worse .label,
.worse .mark {
  color: var(--bad);
  font-weight: 600;
}
</style>
