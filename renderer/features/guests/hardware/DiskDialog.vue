<script setup lang="ts">
import { computed, reactive, watchEffect } from 'vue';
import type { GuestView } from '../../../../electron/host/api.ts';
import ActionDialog from '../../../shared/ui/ActionDialog.vue';
import Banner from '../../../shared/ui/Banner.vue';
import Field from '../../../shared/ui/Field.vue';
import Loading from '../../../shared/ui/Loading.vue';
import SelectInput from '../../../shared/ui/SelectInput.vue';
import Switch from '../../../shared/ui/Switch.vue';
import TextField from '../../../shared/ui/TextField.vue';
import { nameOf, runs } from '../../../shared/words/guest-facts.ts';
import { bytes } from '../../../shared/words/time.ts';
import { storagesFor } from '../images.ts';
import { useMaterial } from '../material.ts';
import { sendRequest } from '../request.ts';
import { BUSES, changesNothing, diskChange, diskForm, diskProblems, isAttached, type Device } from './devices.ts';

/** Adds a disk, attaches an unused one, or changes one. */
const { clusterId, device } = defineProps<{ clusterId: string; device: Device & { readonly guest: GuestView } }>();
const emit = defineEmits<{ close: [] }>();
const { guest, hardware, slot } = device;
const isVm = guest.kind === 'vm';
const form = reactive(diskForm(device));
const { faults, found } = useMaterial(clusterId, slot === null ? [guest.node] : []);
const storages = computed(() => (found.value ?? []).flatMap((one) => storagesFor(one, isVm ? 'images' : 'rootdir')));
const storage = computed(() => storages.value.find(({ id }) => id === form.storage));
watchEffect(() => {
  // The storage of its other disks keeps the guest as free to migrate as it is.
  const disks = Object.values(hardware).filter((value) => !value.includes('media=cdrom'));
  const used = storages.value.find(({ id }) => disks.some((value) => value.startsWith(`${id}:`)));
  if (storage.value === undefined) form.storage = (used ?? storages.value[0])?.id ?? '';
});
const storageOptions = computed(() =>
  storages.value.map(({ free, id }) => ({ value: id, text: `${id}, ${bytes(free)} free` })),
);
const BUS_NAMES = { scsi: 'SCSI', virtio: 'VirtIO Block', sata: 'SATA', ide: 'IDE' };
const problems = computed(() => diskProblems(device, form));
const change = computed(() => diskChange(device, form));
const isReady = computed(
  () =>
    Object.values(problems.value).every((one) => one === null) &&
    (slot !== null || storage.value !== undefined) &&
    !changesNothing(change.value),
);
const bindsToNode = computed(
  () => storage.value?.isShared === false && guest.isInHa === true && guest.ownStorages?.length === 0,
);
const words =
  slot === null
    ? { title: `Add a disk to ${nameOf(guest)}`, action: 'Add disk' }
    : isAttached(device)
      ? { title: `Edit ${slot} of ${nameOf(guest)}`, action: 'Save' }
      : { title: `Attach ${slot} to ${nameOf(guest)}`, action: 'Attach' };
</script>

<template>
  <ActionDialog v-bind="words" :disabled="!isReady" :act="() => sendRequest(clusterId, change)" @close="emit('close')">
    <template v-if="slot === null">
      <div class="field-pair">
        <TextField v-model="form.size" label="Size in GiB" :error="problems.size" inputmode="numeric" autofocus />
        <Field v-if="storages.length > 0" v-slot="{ id }" label="Storage">
          <SelectInput :id="id" v-model="form.storage" :options="storageOptions" />
        </Field>
      </div>
      <Loading v-if="found === null" />
      <Banner v-else-if="storages.length === 0 && faults.length === 0" tone="warn">
        No storage on {{ guest.node }} accepts this type of disk. Add one on the Storage page.
      </Banner>
      <Banner v-for="sentence in faults" :key="sentence" tone="warn">{{ sentence }}</Banner>
      <Banner v-if="bindsToNode" tone="warn">
        This storage is only available on {{ guest.node }}, so HA will no longer be able to start the guest on another
        node.
      </Banner>
    </template>
    <TextField
      v-if="!isVm"
      v-model="form.path"
      label="Path in the container"
      placeholder="/srv/data"
      :error="form.path === '' ? null : problems.path"
      :autofocus="slot !== null"
    />
    <Field v-else-if="!isAttached(device)" v-slot="{ id }" label="Bus" :error="problems.bus">
      <SelectInput :id="id" v-model="form.bus" :options="BUSES.map((value) => ({ value, text: BUS_NAMES[value] }))" />
    </Field>
    <label class="row-2"><Switch v-model="form.isBackedUp" />Include in backups</label>
    <label v-if="isVm" class="row-2"><Switch v-model="form.discards" />Reclaim unused space (discard)</label>
    <p v-if="runs(guest)" class="muted">The guest is running, so this change takes effect after a restart.</p>
  </ActionDialog>
</template>
