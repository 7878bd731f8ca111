<script setup lang="ts">
import { ref } from 'vue';
import type { GuestView } from '../../../../electron/host/api.ts';
import ActionDialog from '../../../shared/ui/ActionDialog.vue';
import TextField from '../../../shared/ui/TextField.vue';
import { nameOf, runs } from '../../../shared/words/guest-facts.ts';
import { sendRequest } from '../request.ts';
import { conversion, isAttached, removal, type Device } from './devices.ts';

/** Asks before a disk is converted, detached or deleted, and before a card is removed. */
const { converts, device } = defineProps<{
  clusterId: string;
  device: Device & { readonly guest: GuestView };
  converts: boolean;
}>();
const emit = defineEmits<{ close: [] }>();
const { guest, hardware, slot } = device;
const subject = `${slot ?? ''} of ${nameOf(guest)}`;
const [volume = ''] = hardware[slot ?? '']?.split(',') ?? [];
const isOfNode = volume.startsWith('/');
const deletes = !converts && !isAttached(device);

const QUESTIONS = {
  convert: {
    title: `Convert ${subject} to qcow2?`,
    action: 'Convert',
    text: 'The disk is copied to a qcow2 image on the same storage, which supports snapshots. The original is kept as an unused disk until you delete it.',
  },
  card: {
    title: `Remove ${subject}?`,
    action: 'Remove',
    text: 'This removes the network interface from the guest, including its MAC address and settings.',
  },
  detach: {
    title: `Detach ${subject}?`,
    action: 'Detach',
    text: isOfNode
      ? `${volume} is detached from the guest, but remains unchanged on the node.`
      : 'The disk is detached from the guest. Its data is kept as an unused disk, which you can attach again or delete.',
  },
  delete: {
    title: `Delete ${subject}?`,
    action: 'Delete',
    text: `${volume} is deleted, unless a snapshot or another guest uses it. Its data cannot be recovered, because backups do not include unused disks.`,
  },
};
const question = QUESTIONS[converts ? 'convert' : deletes ? 'delete' : slot?.startsWith('net') ? 'card' : 'detach'];
const typed = ref('');
</script>

<template>
  <ActionDialog
    :title="question.title"
    :action="question.action"
    :variant="converts ? 'primary' : 'danger'"
    :disabled="deletes && typed.trim() !== slot"
    :act="() => sendRequest(clusterId, converts ? conversion(device) : removal(device))"
    @close="emit('close')"
  >
    <p class="breaks">{{ question.text }}</p>
    <TextField v-if="deletes" v-model="typed" :label="`Type ${slot} to confirm`" autofocus />
    <p v-if="runs(guest)" class="muted">The guest is running, so this change takes effect after a restart.</p>
  </ActionDialog>
</template>
