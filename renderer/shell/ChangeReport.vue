<script setup lang="ts">
import { computed } from 'vue';
import type { OperationView } from '../../electron/host/api.ts';
import DrillResult from '../features/drill/DrillResult.vue';
import RunResult from '../features/rolling/RunResult.vue';
import { useFleet } from '../shared/stores/fleet.ts';

/** The report of a cluster's last drill or rolling run, for the drawer below the page. */
const { operation } = defineProps<{ operation: OperationView }>();
const fleet = useFleet();
const cluster = computed(() => fleet.clusters.find(({ id }) => id === operation.clusterId));
</script>

<template>
  <RunResult v-if="operation.kind === 'rolling' && cluster?.rolling" :cluster="cluster" :run="cluster.rolling.run" />
  <DrillResult v-else-if="cluster?.drill" :cluster="cluster" :drill="cluster.drill.last" />
</template>
