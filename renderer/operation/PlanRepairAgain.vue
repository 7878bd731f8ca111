<script setup lang="ts">
import type { OperationView } from '../../electron/host/api.ts';
import { openRepair } from '../stores/repair-offer.ts';
import Button from '../ui/Button.vue';
import { shownState } from './steps.ts';

/** A repair that has failed, was cancelled or is incomplete is not retried: it has changed the cluster, so it needs a new plan. */
const { operation } = defineProps<{ operation: OperationView }>();
</script>

<template>
  <Button
    v-if="
      operation.kind === 'repair' &&
      operation.clusterId !== null &&
      ['failed', 'cancelled', 'incomplete'].includes(shownState(operation))
    "
    size="s"
    data-testid="repair-again"
    @click="openRepair(operation.clusterId)"
  >
    Regenerate plan…
  </Button>
</template>
