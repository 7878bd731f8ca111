<script setup lang="ts">
import { computed, ref, watchEffect } from 'vue';
import type { GuestView } from '../../../electron/host/api.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Field from '../../shared/ui/Field.vue';
import Loading from '../../shared/ui/Loading.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import { bytes } from '../../shared/words/time.ts';
import { formatGuestNames, runs } from '../../shared/words/guest-facts.ts';
import { storagesFor } from './images.ts';
import { MODE_WORDS } from './jobs/job-form.ts';
import { useMaterial } from './material.ts';
import { useRequest } from './request.ts';

const { clusterId, guests } = defineProps<{ clusterId: string; guests: readonly GuestView[] }>();
const emit = defineEmits<{ close: [] }>();
const { busy, error, send } = useRequest(clusterId, () => emit('close'));
const nodes = [...new Set(guests.map(({ node }) => node))];
const { faults, found } = useMaterial(clusterId, nodes);

/** Storages that the nodes of all these guests have. */
const storages = computed(() => {
  const [first, ...others] = (found.value ?? []).map((material) => storagesFor(material, 'backup'));
  return (first ?? []).filter(({ id }) => others.every((own) => own.some((one) => one.id === id)));
});
const options = computed(() =>
  storages.value.map(({ free, id }) => ({ value: id, text: `${id}, ${bytes(free)} free` })),
);
const to = ref('');
watchEffect(() => {
  if (!storages.value.some(({ id }) => id === to.value)) to.value = storages.value[0]?.id ?? '';
});

type Mode = keyof typeof MODE_WORDS;
const MODES = Object.entries(MODE_WORDS).map(([value, text]) => ({ value: value as Mode, text }));
const mode = ref<Mode>('snapshot');
const backUp = (): Promise<boolean> =>
  send({ kind: 'back-up', vmids: guests.map(({ vmid }) => vmid), to: to.value, mode: mode.value });
</script>

<template>
  <Dialog :title="`Back up ${formatGuestNames(guests, 8)}`" :width="480" @close="emit('close')">
    <Loading v-if="found === null" />
    <div v-else class="stack">
      <Banner v-for="sentence in faults" :key="sentence" tone="warn">{{ sentence }}</Banner>
      <Field v-if="options.length > 0" v-slot="{ id }" label="Storage">
        <SelectInput :id="id" v-model="to" :options="options" autofocus />
      </Field>
      <Banner v-else-if="faults.length === 0" tone="warn">
        No storage on this node accepts backups. Add one on the Storage page.
      </Banner>
      <Field v-if="guests.some(runs)" v-slot="{ id }" label="Mode">
        <SelectInput :id="id" v-model="mode" :options="MODES" />
      </Field>
      <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
    </div>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button variant="primary" :disabled="to === ''" :busy="busy" @click="backUp()">Back up</Button>
    </template>
  </Dialog>
</template>
