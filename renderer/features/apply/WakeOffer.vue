<script setup lang="ts">
import { computed } from 'vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import WakeNode from './WakeNode.vue';
import { watchReturns } from './watch-returns.ts';

/** Offers to wake the nodes that are off on purpose before a change, unless quorum is forced. `except`: the ID of a node that the change removes. */
const { clusterId, except = null } = defineProps<{ clusterId: string; except?: number | null }>();
const emit = defineEmits<{ returned: [] }>();

const fleet = useFleet();
const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId));
/** A node that is back stays in this list until its update has released the cluster. */
const marked = computed(() =>
  (cluster.value?.members ?? []).filter(
    ({ changing, nodeId, offMark }) => nodeId !== except && offMark !== undefined && (offMark.isOff || changing),
  ),
);
const isConnected = (hostId: string): boolean =>
  fleet.hosts.some(({ connection, id }) => id === hostId && connection.kind === 'connected');
watchReturns(
  () => marked.value,
  isConnected,
  () => emit('returned'),
);
</script>

<template>
  <template v-if="cluster?.facts.contest === undefined">
    <WakeNode v-for="member in marked" :key="member.nodeId" :cluster-id="clusterId" :member="member" />
  </template>
</template>
