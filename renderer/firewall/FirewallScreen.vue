<script setup lang="ts">
import { BrickWallShield } from '@lucide/vue';
import { computed } from 'vue';
import { servesFiles } from '../files/sources.ts';
import { useFleet } from '../stores/fleet.ts';
import NextStep from '../topology/NextStep.vue';
import EmptyState from '../ui/EmptyState.vue';
import ScreenFrame from '../ui/ScreenFrame.vue';
import { texts } from '../words/texts/firewall.ts';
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
  <ScreenFrame v-else :title="texts.firewall">
    <EmptyState :icon="BrickWallShield" :title="texts.noFirewallHere">
      <template v-if="cluster === null">{{ texts.nodesShareFirewall }}</template>
      <template v-else-if="cluster.capabilities.firewall === null">{{ texts.needsAgent(cluster.name) }}</template>
      <template v-else>{{ texts.noNodeIsReachable(cluster.name) }}</template>
      <template v-if="cluster === null" #action><NextStep /></template>
    </EmptyState>
  </ScreenFrame>
</template>
