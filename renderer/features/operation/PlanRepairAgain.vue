<script setup lang="ts">
import { computed } from 'vue';
import type { OperationView } from '../../../electron/host/api.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { offerRepair } from '../../shared/stores/repair-offer.ts';
import Button from '../../shared/ui/Button.vue';
import { useNotices } from '../../shared/stores/shown-notices.ts';
import { shownState } from './steps.ts';

/** A repair that has failed, was cancelled or is incomplete is not retried: it has changed the cluster, so it needs a new plan. */
const { operation } = defineProps<{ operation: OperationView }>();
const fleet = useFleet();
const notices = useNotices();

const offer = computed(() => {
  const cluster = fleet.clusters.find(({ id }) => id === operation.clusterId);
  const isOpen = operation.kind === 'repair' && ['failed', 'cancelled', 'incomplete'].includes(shownState(operation));
  // An old result must not offer the repair of a later fault.
  return isOpen && notices.isCurrent(operation.id) && cluster !== undefined ? offerRepair(cluster) : null;
});
</script>

<template>
  <Button v-if="offer !== null" size="s" data-testid="repair-again" @click="offer.run()">{{ offer.text }}</Button>
</template>
