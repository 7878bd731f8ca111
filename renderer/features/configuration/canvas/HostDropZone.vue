<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../../../electron/host/api.ts';
import { useProcedures, whyNotStarted } from '../membership/procedures.ts';
import HostChips from './HostChips.vue';

/** The standalone hosts below the diagram of a cluster. Dragging one onto the diagram, or pressing it, proposes its join. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const procedures = useProcedures();

const hosts = computed(() => (whyNotStarted(cluster, 'add-node') === null ? procedures.joinableHosts : []));
</script>

<template>
  <HostChips
    :hosts="hosts"
    :describe="(name) => `Join ${name} to ${cluster.name}…`"
    @drop="(hostId) => procedures.dropHost(cluster, hostId)"
  />
</template>
