<script setup lang="ts">
import { computed } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import MayStop from '../may-stop/MayStop.vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import { count } from '../../shared/words/time.ts';

const { clusterId, nodeId } = defineProps<{ clusterId: string; nodeId: number }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const member = computed(() =>
  fleet.clusters.find(({ id }) => id === clusterId)?.members.find((node) => node.nodeId === nodeId),
);
const name = computed(() => member.value?.name ?? `node ${nodeId}`);
</script>

<template>
  <ActionDialog
    :title="`Mark ${name} as off on purpose?`"
    :width="520"
    data-testid="mark-off-dialog"
    action="Mark as off"
    action-test-id="mark-off-confirm"
    :act="() => backend.markOff(clusterId, nodeId, true)"
    @close="emit('close')"
  >
    <p>
      This app raises no alarm while {{ name }} is powered off. It still does if quorum is lost, if {{ name }} is
      running outside the cluster, or if HA is waiting for it. The mark ends when {{ name }} rejoins.
    </p>
    <p v-if="member?.votes">Its {{ count(member.votes, 'vote') }} will still count toward the expected votes.</p>
    <template v-if="member?.state === 'member'">
      <p>The mark does not shut the node down. Do that within an hour.</p>
      <h3>Is it safe to shut down {{ name }}?</h3>
      <MayStop :cluster-id="clusterId" :node-id="nodeId" />
    </template>
    <p v-else-if="member?.guests">{{ count(member.guests, 'guest') }} on it cannot run until then.</p>
  </ActionDialog>
</template>
