<script setup lang="ts">
import { ServerOff } from '@lucide/vue';
import { computed, watch } from 'vue';
import { goTo, route } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import NodePage from './NodePage.vue';

/** Finds the node that the address names: `#/node/pve3`. */
const fleet = useFleet();
const cluster = computed(() => fleet.cluster);
const member = computed(() => cluster.value?.members.find(({ name }) => name === route.value.rest) ?? null);

// The address follows a node that is renamed.
watch([member, () => cluster.value?.id], ([now, clusterId], [before, formerId]) => {
  if (now !== null || before === null || clusterId !== formerId || route.value.rest !== before.name) return;
  const renamed = cluster.value?.members.find(({ nodeId }) => nodeId === before.nodeId);
  if (renamed !== undefined) goTo({ ...route.value, rest: renamed.name }, true);
});
</script>

<template>
  <NodePage
    v-if="cluster !== null && member !== null"
    :key="`${cluster.id} ${member.nodeId}`"
    :cluster="cluster"
    :member="member"
  />
  <ScreenFrame v-else title="Node">
    <EmptyState :icon="ServerOff" :title="route.rest === '' ? 'No node selected' : `Node ${route.rest} not found`">
      {{ route.rest === '' ? 'Select a node under Topology.' : 'The node was removed, or belongs to another cluster.' }}
      <template #action><Button @click="goTo({ screen: 'topology', rest: '' })">Show all nodes</Button></template>
    </EmptyState>
  </ScreenFrame>
</template>
