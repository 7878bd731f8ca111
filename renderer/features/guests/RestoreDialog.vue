<script setup lang="ts">
import { computed, ref, watchEffect } from 'vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Field from '../../shared/ui/Field.vue';
import Loading from '../../shared/ui/Loading.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import Switch from '../../shared/ui/Switch.vue';
import { bytes, shortDate } from '../../shared/words/time.ts';
import { nameOf, runs } from '../../shared/words/guest-facts.ts';
import { useGuestsAt } from './host-guests.ts';
import { fileOf, volumesOf } from './images.ts';
import { useMaterial } from './material.ts';
import { roomsOf } from './place-rooms.ts';
import { useRequest } from './request.ts';

const { clusterId, proposed } = defineProps<{ clusterId: string; proposed: string }>();
const emit = defineEmits<{ close: [] }>();
const guests = useGuestsAt(clusterId);
const { busy, error, send } = useRequest(clusterId, () => emit('close'));
const rooms = roomsOf(clusterId).map(({ node }) => node);
const { faults, found } = useMaterial(clusterId, rooms);

const backups = computed(() => volumesOf(found.value ?? [], ['backup']));
/** vzdump-qemu-100-2026_12_24-18_30_00.tar.zst is a backup of guest 100. */
const vmidIn = (file: string): number => Number(/(?:^|\/)vzdump-[a-z]+-([0-9]+)-[^/]*$/.exec(file)?.[1] ?? Number.NaN);
const findOriginal = (file: string) => guests.value.find(({ vmid }) => vmid === vmidIn(file));
function guestIn(file: string): string {
  const known = findOriginal(file);
  return known === undefined ? (Number.isNaN(vmidIn(file)) ? file : `Guest ${vmidIn(file)}`) : nameOf(known);
}
const archives = computed(() =>
  backups.value.map((one) => ({
    value: one.volume,
    text: `${guestIn(fileOf(one))}, ${shortDate(one.changedMs)}, ${bytes(one.size)}`,
  })),
);
const archive = ref(proposed);
const places = computed(() => backups.value.find(({ volume }) => volume === archive.value)?.nodes ?? []);
const nodes = computed(() =>
  rooms.filter((node) => places.value.includes(node)).map((node) => ({ value: node, text: node })),
);
const node = ref('');
watchEffect(() => {
  if (archive.value === '') archive.value = archives.value[0]?.value ?? '';
  if (!places.value.includes(node.value)) node.value = nodes.value[0]?.value ?? '';
});
const unique = ref(true);
const start = ref(false);
const warning = computed(() => {
  const original = findOriginal(archive.value);
  if (original === undefined || original.isTemplate) return null;
  const shared = unique.value ? 'name and any static IP address' : 'name, MAC addresses and any static IP address';
  const state = runs(original) ? 'is running' : 'still exists';
  return `${nameOf(original)} ${state}. The restored copy gets the same ${shared}. Change them before you run both guests.`;
});
const restore = (): Promise<boolean> =>
  send({
    kind: 'restore',
    node: node.value,
    archive: archive.value,
    storage: null,
    start: start.value,
    unique: unique.value,
  });
</script>

<template>
  <Dialog title="Restore a backup" :width="520" data-testid="guest-restore" @close="emit('close')">
    <Loading v-if="found === null" />
    <div v-else class="stack">
      <Banner v-for="sentence in faults" :key="sentence" tone="warn">{{ sentence }}</Banner>
      <p v-if="archives.length === 0" class="muted">No backups were found on any node.</p>
      <template v-else>
        <Field v-slot="{ id }" label="Backup">
          <SelectInput :id="id" v-model="archive" :options="archives" autofocus />
        </Field>
        <Field v-slot="{ id }" label="Node">
          <SelectInput :id="id" v-model="node" :options="nodes" />
        </Field>
        <label class="switch"><Switch v-model="unique" />Generate new MAC addresses</label>
        <label class="switch"><Switch v-model="start" />Start after restore</label>
        <Banner v-if="warning !== null" tone="warn" data-testid="restore-warning">{{ warning }}</Banner>
      </template>
      <Banner v-if="error !== null" tone="bad">{{ error }}</Banner>
    </div>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button variant="primary" :disabled="archive === '' || node === ''" :busy="busy" @click="restore()">
        Restore
      </Button>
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
