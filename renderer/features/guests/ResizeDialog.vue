<script setup lang="ts">
import { computed, ref } from 'vue';
import type { GuestView } from '../../../electron/host/api.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import TextField from '../../shared/ui/TextField.vue';
import { nameOf } from '../../shared/words/guest-facts.ts';
import { sendRequest } from './request.ts';
import { numberProblem } from './typed.ts';

defineProps<{ clusterId: string; guest: GuestView; disk: string }>();
const emit = defineEmits<{ close: [] }>();
const more = ref('');
const problem = computed(() => numberProblem(more.value, 1, 16_384));
</script>

<template>
  <ActionDialog
    :title="`Resize ${disk} of ${nameOf(guest)}`"
    action="Resize"
    :disabled="problem !== null"
    :act="() => sendRequest(clusterId, { kind: 'resize', vmid: guest.vmid, slot: disk, size: `+${Number(more)}G` })"
    @close="emit('close')"
  >
    <TextField
      v-model="more"
      label="Size increment in GiB"
      hint="Disks cannot be shrunk."
      :error="more === '' ? null : problem"
      inputmode="numeric"
      autofocus
    />
  </ActionDialog>
</template>
