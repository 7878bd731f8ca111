<script setup lang="ts">
import { computed, reactive } from 'vue';
import type { GuestView } from '../../electron/host/api.ts';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import Dialog from '../ui/Dialog.vue';
import Switch from '../ui/Switch.vue';
import TextField from '../ui/TextField.vue';
import { changedOptions, formOf } from './changed-options.ts';
import { nameOf, runs } from '../words/guest-facts.ts';
import { useRequest } from './request.ts';
import { nameProblem, numberProblem } from './typed.ts';

const { clusterId, guest } = defineProps<{ clusterId: string; guest: GuestView }>();
const emit = defineEmits<{ close: [] }>();
const { busy, error, send } = useRequest(clusterId, () => emit('close'));
const form = reactive({ ...formOf(guest) });
const problems = computed(() => ({
  name: nameProblem(form.name),
  cores: numberProblem(form.cores, 1, 512),
  memory: numberProblem(form.memory, 16, 16_777_216),
  order: form.order === '' ? null : numberProblem(form.order, 0, 1_000_000),
}));
const changes = computed(() => changedOptions(guest, form));
const isReady = computed(
  () =>
    Object.values(problems.value).every((one) => one === null) &&
    Object.keys(changes.value.set).length + changes.value.remove.length > 0,
);
const save = async (): Promise<void> => {
  if (isReady.value) await send({ kind: 'change', vmid: guest.vmid, ...changes.value });
};
</script>

<template>
  <Dialog :title="`Options of ${nameOf(guest)}`" :width="480" data-testid="guest-options" @close="emit('close')">
    <form class="stack" @submit.prevent="save()">
      <TextField v-model="form.name" label="Name" :error="problems.name" autofocus />
      <div class="field-pair">
        <TextField v-model="form.cores" label="Processors" :error="problems.cores" inputmode="numeric" />
        <TextField v-model="form.memory" label="Memory in MiB" :error="problems.memory" inputmode="numeric" />
      </div>
      <p v-if="runs(guest)" class="muted">A guest that runs gets new processors and memory when it is started again.</p>
      <TextField
        v-model="form.order"
        label="Place in the start order"
        hint="Guests with a lower number start first, on all nodes. Empty: after all others."
        :error="problems.order"
        inputmode="numeric"
      />
      <label class="switch"><Switch v-model="form.onBoot" />Start it when its node starts</label>
      <label class="switch"><Switch v-model="form.isProtected" />Protect it from being destroyed</label>
      <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
    </form>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button variant="primary" :disabled="!isReady" :busy="busy" @click="save()">Save</Button>
    </template>
  </Dialog>
</template>

<style scoped>
.switch {
  display: flex;
  align-items: center;
  gap: var(--gap-2);
}
</style>
