<script setup lang="ts">
import { computed } from 'vue';
import { backend } from '../connection/backend.ts';
import { useDrawer } from '../stores/drawer.ts';
import { useFleet } from '../stores/fleet.ts';
import ActionDialog from '../ui/ActionDialog.vue';

const { clusterId } = defineProps<{ clusterId: string }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const drawer = useDrawer();
const cluster = computed(() => fleet.clusters.find(({ id }) => id === clusterId) ?? null);
const name = computed(() => cluster.value?.name ?? 'the cluster');
const effect = computed(() => {
  const nodes = cluster.value?.members.length ?? 0;
  if (nodes % 2 === 1) return 'The nodes decide without it, so nothing changes now.';
  return `Then ${nodes === 2 ? 'both nodes stop when one of them does' : 'all nodes stop when half of them do'}.`;
});

const remove = async (): Promise<void> => drawer.follow(await backend.removeWitness(clusterId));
</script>

<template>
  <ActionDialog
    :title="`Remove the witness of ${name}?`"
    :width="520"
    data-testid="remove-witness-dialog"
    action="Remove"
    action-test-id="remove-witness-confirm"
    variant="danger"
    :act="remove"
    @close="emit('close')"
  >
    <p>{{ effect }}</p>
  </ActionDialog>
</template>
