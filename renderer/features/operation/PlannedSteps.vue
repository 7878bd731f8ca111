<script setup lang="ts">
import type { PlannedHostStep } from '../../../electron/host/api.ts';

/** Lists the steps of an operation in their order, each with the command that does the same by hand. */
defineProps<{
  steps: readonly (Omit<PlannedHostStep, 'where'> & { readonly where?: string })[];
}>();
</script>

<template>
  <ol class="steps">
    <li v-for="step in steps" :key="step.id">
      <span v-if="step.where" class="where">{{ step.where }}: </span>{{ step.title }}
      <code v-if="step.command !== null" class="command mono">{{ step.command }}</code>
    </li>
  </ol>
</template>

<style scoped>
.steps {
  margin: 0;
  padding-left: var(--gap-5);
  color: var(--text-muted);
  list-style: decimal;
}

.steps li + li {
  margin-top: var(--gap-2);
}

.where {
  font-weight: 600;
}

.command {
  display: block;
  white-space: pre-wrap;
  overflow-wrap: anywhere;
  color: var(--text-faint);
}
</style>
