<script setup lang="ts">
import { computed, ref } from 'vue';
import type { GuestView } from '../../../electron/host/api.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Field from '../../shared/ui/Field.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import Switch from '../../shared/ui/Switch.vue';
import TextField from '../../shared/ui/TextField.vue';
import { nameOf } from '../../shared/words/guest-facts.ts';
import { roomsOf } from './place-rooms.ts';
import { sendRequest } from './request.ts';
import { nameProblem } from './typed.ts';

const { clusterId, guest } = defineProps<{ clusterId: string; guest: GuestView }>();
const emit = defineEmits<{ close: [] }>();
const canLink = guest.kind === 'vm' && guest.isTemplate;
const nodes = [...new Set([guest.node, ...roomsOf(clusterId).map(({ node }) => node)])];
const name = ref('');
const target = ref(guest.node);
const full = ref(!canLink);
const problem = computed(() => nameProblem(name.value));
const clone = (): Promise<void> =>
  sendRequest(clusterId, {
    kind: 'clone',
    vmid: guest.vmid,
    node: guest.node,
    target: target.value,
    name: name.value.trim(),
    full: full.value,
    set: {},
    resize: null,
    start: false,
  });
</script>

<template>
  <ActionDialog
    :title="`Clone ${nameOf(guest)}`"
    action="Clone"
    :disabled="problem !== null"
    :act="clone"
    @close="emit('close')"
  >
    <TextField v-model="name" label="Name" :error="name === '' ? null : problem" autofocus />
    <Field v-if="nodes.length > 1" v-slot="{ id }" label="Node">
      <SelectInput :id="id" v-model="target" :options="nodes.map((node) => ({ value: node, text: node }))" />
    </Field>
    <label v-if="canLink" class="row-2"><Switch v-model="full" />Full clone</label>
    <p class="muted">
      <template v-if="full">
        The clone receives a copy of each disk and new MAC addresses, but keeps any static IP address. It is not started
        automatically.
      </template>
      <template v-else>
        A linked clone stores only its differences from the template, and depends on it. It is not started
        automatically.
      </template>
    </p>
  </ActionDialog>
</template>
