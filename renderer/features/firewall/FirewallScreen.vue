<script setup lang="ts">
import { BrickWallShield } from '@lucide/vue';
import { computed } from 'vue';
import { servesFiles } from '../files/listings.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import NextStep from '../../shared/ui/NextStep.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import { whyUnavailable } from '../../shared/words/procedure-words.ts';
import FirewallPage from './FirewallPage.vue';

const fleet = useFleet();
const cluster = computed(() => fleet.cluster);
/** The node whose /etc/pve is read. */
const hostId = computed(() => {
  const able = fleet.hosts.filter((host) => host.clusterId === cluster.value?.id && servesFiles(host));
  return (able.find(({ id }) => id === cluster.value?.reportedBy) ?? able[0])?.id ?? null;
});
</script>

<template>
  <FirewallPage
    v-if="cluster !== null && hostId !== null"
    :key="cluster.id"
    :cluster="cluster"
    :host-id="hostId"
    :on-proxmox="cluster.capabilities.firewall === 'pve-firewall'"
  />
  <ScreenFrame v-else title="Firewall">
    <EmptyState :icon="BrickWallShield" title="Firewall unavailable">
      <template v-if="cluster === null"
        >The nodes of a cluster share one firewall configuration. There is no cluster yet.</template
      >
      <template v-else-if="cluster.capabilities.firewall === null">
        {{ whyUnavailable(cluster, 'firewall') }}
      </template>
      <template v-else>The firewall files cannot be read from any node of {{ cluster.name }} right now.</template>
      <template v-if="cluster === null" #action><NextStep /></template>
    </EmptyState>
  </ScreenFrame>
</template>
