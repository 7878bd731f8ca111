<script setup lang="ts">
import { computed, ref } from 'vue';
import type { GuestView } from '../../../electron/host/api.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Switch from '../../shared/ui/Switch.vue';
import TextField from '../../shared/ui/TextField.vue';
import { nameOf, runs } from '../../shared/words/guest-facts.ts';
import { sendRequest } from './request.ts';
import { snapshotNameProblem } from './typed.ts';

const { clusterId, guest } = defineProps<{ clusterId: string; guest: GuestView }>();
const emit = defineEmits<{ close: [] }>();
const name = ref('');
const description = ref('');
const withMemory = ref(false);
const problem = computed(() =>
  snapshotNameProblem(
    name.value,
    (guest.snapshots ?? []).map((one) => one.name),
  ),
);
const take = (): Promise<void> =>
  sendRequest(clusterId, {
    kind: 'snapshot',
    vmid: guest.vmid,
    name: name.value.trim(),
    description: description.value.trim(),
    withMemory: withMemory.value,
  });
</script>

<template>
  <ActionDialog
    :title="`Take a snapshot of ${nameOf(guest)}`"
    action="Take snapshot"
    :disabled="problem !== null"
    :act="take"
    @close="emit('close')"
  >
    <TextField v-model="name" label="Name" :error="name.length < 2 ? null : problem" autofocus />
    <TextField v-model="description" label="Description" />
    <label v-if="runs(guest)" class="row-2"><Switch v-model="withMemory" />Include RAM (pauses the VM)</label>
  </ActionDialog>
</template>
