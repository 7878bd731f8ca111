<script setup lang="ts">
import { computed } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import MayStop from '../may-stop/MayStop.vue';
import { ENGINE_WORDS } from '../../shared/words/cluster-words.ts';

const { clusterId, nodeId } = defineProps<{ clusterId: string; nodeId: number }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const drawer = useDrawer();
const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId) ?? null);
const member = computed(() => cluster.value?.members.find((one) => one.nodeId === nodeId) ?? null);
const name = computed(() => member.value?.name ?? `node ${nodeId}`);
/** The quorum is lost until the engine is back. */
const pauses = computed(() => cluster.value?.quorum.quorate === true && member.value?.ifItFailed?.quorate === false);

const restart = async (): Promise<void> => drawer.follow(await backend.restartEngine(clusterId, nodeId));
</script>

<template>
  <ActionDialog
    :title="`Restart the cluster engine on ${name}?`"
    :width="520"
    data-testid="restart-dialog"
    action="Restart engine"
    action-test-id="restart-confirm"
    :variant="pauses ? 'danger' : 'primary'"
    :act="restart"
    @close="emit('close')"
  >
    <p>
      {{ name }} leaves the cluster for a few seconds while
      {{ cluster === null ? 'the cluster engine' : ENGINE_WORDS[cluster.engine] }} restarts. Its guests keep running.
    </p>
    <MayStop :cluster-id="clusterId" :node-id="nodeId" kind="pause" />
  </ActionDialog>
</template>
