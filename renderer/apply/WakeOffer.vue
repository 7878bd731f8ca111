<script setup lang="ts">
import { computed, watch } from 'vue';
import { useFleet } from '../stores/fleet.ts';
import WakeNode from './WakeNode.vue';

/** Offers to wake the nodes that are off on purpose before a change. `except`: the ID of a node that the change removes. */
const { clusterId, except = null } = defineProps<{ clusterId: string; except?: number | null }>();
const emit = defineEmits<{ returned: [] }>();

const fleet = useFleet();
const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId));
const marked = computed(() =>
  (cluster.value?.members ?? []).filter(
    ({ changing, nodeId, offMark }) => nodeId !== except && offMark !== undefined && (offMark.isOff || changing),
  ),
);
// The plan is out of date once a node is back, and its update has released the cluster.
watch(
  () => marked.value.length,
  (now, before) => now < before && emit('returned'),
);
</script>

<template>
  <WakeNode v-for="member in marked" :key="member.nodeId" :cluster-id="clusterId" :member="member" />
</template>
