<script setup lang="ts">
import { backend } from '../../shared/connection/backend.ts';
import ProcedureDialog from '../operation/ProcedureDialog.vue';
import { useFleet } from '../../shared/stores/fleet.ts';

/** `nodeName`: of a node that the cluster no longer lists. */
const {
  clusterId,
  nodeId,
  nodeName = '',
} = defineProps<{
  clusterId: string;
  nodeId: number;
  nodeName?: string | undefined;
}>();
const emit = defineEmits<{ close: [] }>();
const cluster = useFleet().clusters.find(({ id }) => id === clusterId);
const name = nodeName || (cluster?.members.find((member) => member.nodeId === nodeId)?.name ?? `node ${nodeId}`);
</script>

<template>
  <ProcedureDialog
    :title="`Separate ${name} from ${cluster?.name ?? 'the cluster'}?`"
    :description="`${name} becomes a standalone host without being reinstalled, and keeps its guests.`"
    :action="`Separate ${name}`"
    data-testid="separate-dialog"
    action-test-id="separate-confirm"
    :load="() => backend.planSeparation(clusterId, nodeId)"
    :start="(answers) => backend.separateNode(clusterId, nodeId, answers)"
    @close="emit('close')"
  />
</template>
