<script setup lang="ts">
import { backend } from '../../shared/connection/backend.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';

defineProps<{ shutdownId: string; name: string }>();
const emit = defineEmits<{ close: [] }>();
</script>

<template>
  <ActionDialog
    :title="`Start ${name}?`"
    action="Start cluster"
    :width="520"
    :act="() => backend.startCluster(shutdownId)"
    @close="emit('close')"
  >
    <p>Power on the switches, external storage and any QDevice first.</p>
    <p>
      The app sends Wake-on-LAN packets where it can. You can also power the nodes on by hand. They wait for each other
      and for their storage, start what was running, and resume HA.
    </p>
  </ActionDialog>
</template>
