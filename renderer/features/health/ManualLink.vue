<script setup lang="ts">
import { explainFinding } from '../../shared/routing/overlays.ts';

/** Opens the manual at the entry of a finding. */
const { fault } = defineProps<{ fault: string }>();
</script>

<template>
  <button type="button" class="manual-link small-text" data-testid="finding-manual" @click="explainFinding(fault)">
    Read about this finding
  </button>
</template>

<style scoped>
.manual-link {
  display: block;
  align-self: flex-start;
  padding: var(--gap-1) 0;
  border: 0;
  background: none;
  color: var(--accent);
  cursor: pointer;
}

.manual-link:hover {
  text-decoration: underline;
}
</style>
