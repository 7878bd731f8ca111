<script setup lang="ts">
import { computed, reactive } from 'vue';
import type { GuestView } from '../../../electron/host/api.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Switch from '../../shared/ui/Switch.vue';
import TextField from '../../shared/ui/TextField.vue';
import { changedOptions, formOf } from './changed-options.ts';
import { nameOf, runs } from '../../shared/words/guest-facts.ts';
import { memoryOfNode } from './place-rooms.ts';
import { sendRequest } from './request.ts';
import { memoryProblem, nameProblem, numberProblem } from './typed.ts';

/** `isResourcesAlone`: it asks only for processors and memory. */
const { clusterId, guest } = defineProps<{ clusterId: string; guest: GuestView; isResourcesAlone: boolean }>();
const emit = defineEmits<{ close: [] }>();
const before = formOf(guest);
const form = reactive({ ...before });
/** A guest may have no name, and that must not keep its other options from changing. */
const problems = computed(() => ({
  name: form.name === before.name ? null : nameProblem(form.name),
  cores: form.cores === before.cores ? null : numberProblem(form.cores, 1, 512),
  memory:
    form.memory === before.memory ? null : memoryProblem(form.memory, guest.node, memoryOfNode(clusterId, guest.node)),
  order: form.order === '' ? null : numberProblem(form.order, 0, 1_000_000),
}));
const changes = computed(() => changedOptions(guest, form));
const isReady = computed(
  () =>
    Object.values(problems.value).every((one) => one === null) &&
    Object.keys(changes.value.set).length + changes.value.remove.length > 0,
);
const save = (): Promise<void> => sendRequest(clusterId, { kind: 'change', vmid: guest.vmid, ...changes.value });
</script>

<template>
  <ActionDialog
    :title="`${isResourcesAlone ? 'CPU and memory' : 'Options'} of ${nameOf(guest)}`"
    action="Save"
    :disabled="!isReady"
    :act="save"
    data-testid="guest-options"
    @close="emit('close')"
  >
    <TextField v-if="!isResourcesAlone" v-model="form.name" label="Name" :error="problems.name" autofocus />
    <div class="field-pair">
      <TextField
        v-model="form.cores"
        label="Processors"
        :error="problems.cores"
        inputmode="numeric"
        :autofocus="isResourcesAlone"
      />
      <TextField v-model="form.memory" label="Memory in MiB" :error="problems.memory" inputmode="numeric" />
    </div>
    <p v-if="runs(guest)" class="muted">
      The guest is running, so changes to {{ isResourcesAlone ? 'CPU and memory' : 'the name, CPU and memory' }} take
      effect after a restart.
    </p>
    <template v-if="!isResourcesAlone">
      <TextField
        v-model="form.order"
        label="Start order"
        hint="Guests with a lower number start first, across all nodes. If empty, this guest starts last."
        :error="problems.order"
        inputmode="numeric"
      />
      <label class="row-2"><Switch v-model="form.onBoot" />Start at boot</label>
      <label class="row-2"><Switch v-model="form.isProtected" />Protect from deletion</label>
    </template>
  </ActionDialog>
</template>
