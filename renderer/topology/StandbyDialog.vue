<script setup lang="ts">
import { computed } from 'vue';
import { backend } from '../connection/backend.ts';
import { useFleet } from '../stores/fleet.ts';
import ActionDialog from '../ui/ActionDialog.vue';
import MayStop from '../may-stop/MayStop.vue';
import { texts as stopTexts } from '../words/texts/may-stop.ts';
import { texts } from '../words/texts/topology.ts';

const { clusterId, nodeId } = defineProps<{ clusterId: string; nodeId: number }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId) ?? null);
const member = computed(() => cluster.value?.members.find((one) => one.nodeId === nodeId) ?? null);
const name = computed(() => member.value?.name ?? texts.nodeWith(nodeId));
/** High availability that moves what runs on the node. */
const manager = computed(() => cluster.value?.capabilities.standbyBy ?? null);

const begin = (): Promise<void> => backend.maintain(clusterId, nodeId, true);
</script>

<template>
  <ActionDialog
    :title="texts.beginStandbyOf(name)"
    :width="520"
    data-testid="maintenance-dialog"
    :action="texts.begin"
    action-test-id="maintenance-confirm"
    :act="begin"
    @close="emit('close')"
  >
    <p>{{ texts.noAlarmWhileItIsDown(name) }}</p>
    <p v-if="manager !== null">{{ texts.movesWhatItRuns(manager, name) }}</p>
    <h3>{{ stopTexts.mayBeSwitchedOff(name) }}</h3>
    <MayStop :cluster-id="clusterId" :node-id="nodeId" />
  </ActionDialog>
</template>
