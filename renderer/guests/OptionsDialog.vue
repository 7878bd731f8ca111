<script setup lang="ts">
import { computed, reactive } from 'vue';
import type { GuestView } from '../../electron/host/api.ts';
import Banner from '../ui/Banner.vue';
import Button from '../ui/Button.vue';
import Dialog from '../ui/Dialog.vue';
import Switch from '../ui/Switch.vue';
import TextField from '../ui/TextField.vue';
import { everywhere } from '../words/texts/everywhere.ts';
import { texts } from '../words/texts/guests.ts';
import { changedOptions, formOf } from './changed-options.ts';
import { nameOf, runs } from './guest-facts.ts';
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
  <Dialog :title="texts.optionsTitle(nameOf(guest))" :width="480" data-testid="guest-options" @close="emit('close')">
    <form class="stack" @submit.prevent="save()">
      <TextField v-model="form.name" :label="texts.name" :error="problems.name" autofocus />
      <div class="field-pair">
        <TextField v-model="form.cores" :label="texts.processors" :error="problems.cores" inputmode="numeric" />
        <TextField v-model="form.memory" :label="texts.memoryMib" :error="problems.memory" inputmode="numeric" />
      </div>
      <p v-if="runs(guest)" class="muted">{{ texts.atNextStart }}</p>
      <TextField
        v-model="form.order"
        :label="texts.order"
        :hint="texts.orderHint"
        :error="problems.order"
        inputmode="numeric"
      />
      <label class="switch"><Switch v-model="form.onBoot" />{{ texts.onBoot }}</label>
      <label class="switch"><Switch v-model="form.isProtected" />{{ texts.protect }}</label>
      <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
    </form>
    <template #actions>
      <Button @click="emit('close')">{{ everywhere.cancel }}</Button>
      <Button variant="primary" :disabled="!isReady" :busy="busy" @click="save()">{{ texts.save }}</Button>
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
