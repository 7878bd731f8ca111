<script setup lang="ts">
import { ref } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';

/** Only a person can know that a node without a watchdog is off. */
const { clusterId, nodeId } = defineProps<{ clusterId: string; nodeId: number; name: string; alarm: string }>();
const emit = defineEmits<{ close: [] }>();
const drawer = useDrawer();
const isOff = ref(false);

const recover = async (): Promise<void> => drawer.follow(await backend.recoverGuests(clusterId, nodeId, true));
</script>

<template>
  <ActionDialog
    :title="`Recover the guests of ${name}?`"
    action="Recover guests"
    action-test-id="recover-guests-ok"
    variant="danger"
    :disabled="!isOff"
    :act="recover"
    @close="emit('close')"
  >
    <p>{{ alarm }}</p>
    <p>
      The node has closed its watchdog, so its guests keep running if it is only cut off. Check its power state at the
      console or the BMC. HA then starts the guests on other nodes, which can take three minutes.
    </p>
    <label class="confirmation">
      <input v-model="isOff" type="checkbox" data-testid="is-off" />
      <span>{{ name }} is powered off. A guest that runs twice corrupts its disks.</span>
    </label>
  </ActionDialog>
</template>

<style scoped>
.confirmation {
  display: flex;
  align-items: baseline;
  gap: var(--gap-2);
  cursor: pointer;
}
</style>
