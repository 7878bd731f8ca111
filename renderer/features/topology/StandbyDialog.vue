<script setup lang="ts">
import { computed } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import MayStop from '../may-stop/MayStop.vue';
import { standbyWords } from '../../shared/words/standby-words.ts';

const { clusterId, nodeId } = defineProps<{ clusterId: string; nodeId: number }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId) ?? null);
const member = computed(() => cluster.value?.members.find((one) => one.nodeId === nodeId) ?? null);
const name = computed(() => member.value?.name ?? `node ${nodeId}`);
/** High availability that moves what runs on the node. */
const manager = computed(() => cluster.value?.capabilities.standbyBy ?? null);
const mode = computed(() => standbyWords(cluster.value).name);

const begin = (): Promise<void> => backend.setStandby(clusterId, nodeId, true);
</script>

<template>
  <ActionDialog
    :title="`Put ${name} in ${mode}?`"
    :width="520"
    data-testid="maintenance-dialog"
    :action="`Put in ${mode}`"
    action-test-id="maintenance-confirm"
    :act="begin"
    @close="emit('close')"
  >
    <p>
      Ringmaster raises no alerts while {{ name }} is down. The node keeps running until you reboot it or shut it down.
    </p>
    <p v-if="manager !== null">
      {{ manager }} will move the resources on {{ name }} to other nodes. They may move back when {{ mode }} ends.
    </p>
    <h3>Is it safe to shut down {{ name }}?</h3>
    <MayStop :cluster-id="clusterId" :node-id="nodeId" is-answer />
  </ActionDialog>
</template>
