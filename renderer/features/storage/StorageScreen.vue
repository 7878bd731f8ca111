<script setup lang="ts">
import { HardDrive } from '@lucide/vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import EmptyState from '../../shared/ui/EmptyState.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import { whyUnavailable } from '../../shared/words/procedure-words.ts';
import StorageList from './StorageList.vue';

const fleet = useFleet();
</script>

<template>
  <StorageList v-if="fleet.cluster?.capabilities.listStorages" :key="fleet.cluster.id" :cluster="fleet.cluster" />
  <ScreenFrame v-else title="Storage">
    <EmptyState
      :icon="HardDrive"
      :title="fleet.cluster === null ? 'There is no cluster yet' : 'The storage list is not available for this cluster'"
    >
      <template v-if="fleet.cluster === null">The nodes of a cluster share one storage configuration.</template>
      <template v-else>{{ whyUnavailable(fleet.cluster, 'storage') }}</template>
    </EmptyState>
  </ScreenFrame>
</template>
