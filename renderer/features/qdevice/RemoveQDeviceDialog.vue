<script setup lang="ts">
import { computed } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import ProcedureDialog from '../operation/ProcedureDialog.vue';
import { useFleet } from '../../shared/stores/fleet.ts';

const { clusterId } = defineProps<{ clusterId: string }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId) ?? null);
const name = computed(() => cluster.value?.name ?? 'the cluster');
const effect = computed(() => {
  const nodes = cluster.value?.members.length ?? 0;
  if (nodes % 2 === 1)
    return 'The cluster has an odd number of nodes and does not need the QDevice, so quorum is not affected.';
  return `Without the QDevice, the cluster loses quorum when ${nodes === 2 ? 'one of the two nodes fails' : 'half of the nodes fail'}.`;
});
</script>

<template>
  <ProcedureDialog
    :title="`Remove the QDevice from ${name}?`"
    action="Remove"
    data-testid="remove-qdevice-dialog"
    action-test-id="remove-qdevice-confirm"
    :load="() => backend.planQDeviceRemoval(clusterId)"
    :start="(answers) => backend.removeQDevice(clusterId, answers)"
    @close="emit('close')"
  >
    <template #unplanned><p>{{ effect }}</p></template>
  </ProcedureDialog>
</template>
