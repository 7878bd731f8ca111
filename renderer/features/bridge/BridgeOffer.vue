<script setup lang="ts">
import { computed, ref } from 'vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import Banner from '../../shared/ui/Banner.vue';
import { whyNotNow } from '../../shared/stores/guard.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import BridgeDialog from './BridgeDialog.vue';

/** Shows nothing while every node has the bridge. */
const { clusterId, nodes } = defineProps<{
  clusterId: string;
  nodes: readonly { readonly node: string; readonly bridges: readonly string[] }[];
}>();
const emit = defineEmits<{ started: [] }>();
const fleet = useFleet();
/** Other nodes confirm a trial, so a host in no cluster gets no offer. */
const isCluster = computed(() => fleet.clusters.some(({ id }) => id === clusterId));
const isOpen = ref(false);
/** Docker, libvirt and LXC make these for networks of their own, inside the node. */
const PRIVATE = /^(docker\d|br-|virbr\d|lxcbr\d)/;
/** A guest migrates only between nodes whose bridges have the same name. */
const bridge = computed(() => {
  const names = nodes.flatMap(({ bridges }) => bridges).filter((name) => !PRIVATE.test(name));
  return names.includes('vmbr0') ? 'vmbr0' : (names[0] ?? 'vmbr0');
});
const lacking = computed(() => nodes.filter(({ bridges }) => !bridges.includes(bridge.value)).map(({ node }) => node));
</script>

<template>
  <Banner v-if="isCluster && lacking.length > 0" data-testid="bridge-offer">
    The bridge {{ bridge }}, which connects guests to the network, is missing on {{ lacking.join(', ') }}.
    <template #action>
      <GuardedButton size="s" :why="whyNotNow('create-bridge', clusterId)" @click="isOpen = true"
        >Create a bridge…</GuardedButton
      >
    </template>
  </Banner>
  <BridgeDialog
    v-if="isOpen"
    :cluster-id="clusterId"
    :bridge="bridge"
    @close="isOpen = false"
    @started="emit('started')"
  />
</template>
