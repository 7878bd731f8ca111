<script setup lang="ts">
import { computed } from 'vue';
import { useFleet } from '../../shared/stores/fleet.ts';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import DialogButton from '../../shared/ui/DialogButton.vue';
import MayStop from './MayStop.vue';
import { standbyWords } from '../../shared/words/standby-words.ts';

/** Answers the question in the menu of a node. */
const { clusterId, nodeId } = defineProps<{ clusterId: string; nodeId: number }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId));
const member = computed(() => cluster.value?.members.find((node) => node.nodeId === nodeId));
const canBegin = computed(() => (member.value?.hostId ?? null) !== null && member.value?.maintenanceMs === null);
</script>

<template>
  <Dialog
    :title="`Is it safe to shut down ${member?.name ?? ''}?`"
    :width="520"
    data-testid="may-stop-dialog"
    @close="emit('close')"
  >
    <MayStop :cluster-id="clusterId" :node-id="nodeId" is-answer />
    <template #actions>
      <DialogButton v-if="canBegin" :dialog="{ kind: 'standby', clusterId, nodeId }"
        >Put in {{ standbyWords(cluster).name }}…</DialogButton
      >
      <Button variant="primary" @click="emit('close')">Close</Button>
    </template>
  </Dialog>
</template>
