<script setup lang="ts">
import { computed } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';

const { hostId } = defineProps<{ hostId: string }>();
const emit = defineEmits<{ close: [] }>();
const fleet = useFleet();
const drawer = useDrawer();
const name = computed(() => fleet.host(hostId)?.host.name ?? 'this host');

const uninstall = async (): Promise<void> => drawer.follow(await backend.uninstallAgent(hostId));
</script>

<template>
  <ActionDialog
    :title="`Remove the agent from ${name}?`"
    :width="520"
    action="Remove the agent"
    variant="danger"
    :act="uninstall"
    @close="emit('close')"
  >
    <p class="muted">
      This stops the agent’s services, unmounts /etc/pve, and deletes everything that Ringmaster installed on the host,
      including the contents of /etc/pve.
    </p>
  </ActionDialog>
</template>
