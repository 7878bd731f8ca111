<script setup lang="ts">
import { ref } from 'vue';
import type { GuestDetails, GuestView } from '../../../electron/host/api.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Switch from '../../shared/ui/Switch.vue';
import { nameOf, runs } from '../../shared/words/guest-facts.ts';
import { sendRequest } from './request.ts';

const { guest } = defineProps<{ clusterId: string; guest: GuestView; snapshot: GuestDetails['snapshots'][number] }>();
const emit = defineEmits<{ close: [] }>();
const start = ref(runs(guest));

const rollbackWarning = (runs: boolean): string =>
  `${runs ? 'The VM is stopped immediately. ' : ''}All data written since the snapshot is lost, and the configuration is reverted.`;
</script>

<template>
  <ActionDialog
    :title="`Roll ${nameOf(guest)} back to ${snapshot.name}?`"
    action="Roll back"
    variant="danger"
    :act="() => sendRequest(clusterId, { kind: 'rollback', vmid: guest.vmid, name: snapshot.name, start })"
    @close="emit('close')"
  >
    <p>{{ rollbackWarning(runs(guest)) }}</p>
    <p v-if="snapshot.hasMemory">The VM then resumes from the saved memory state.</p>
    <label v-else class="row-2"><Switch v-model="start" />Start after rollback</label>
  </ActionDialog>
</template>
