<script setup lang="ts">
import { Settings2, Upload } from '@lucide/vue';
import BridgeOffer from '../../bridge/BridgeOffer.vue';
import { computed, reactive, ref, shallowRef, useTemplateRef, watch, watchEffect } from 'vue';
import type { GuestsRequest, PublicKey } from '../../../../electron/host/api.ts';
import { backend } from '../../../shared/connection/backend.ts';
import { useCall } from '../../../shared/connection/call.ts';
import { useDrawer } from '../../../shared/stores/drawer.ts';
import { useFleet } from '../../../shared/stores/fleet.ts';
import Banner from '../../../shared/ui/Banner.vue';
import Button from '../../../shared/ui/Button.vue';
import Dialog from '../../../shared/ui/Dialog.vue';
import Field from '../../../shared/ui/Field.vue';
import Fold from '../../../shared/ui/Fold.vue';
import Loading from '../../../shared/ui/Loading.vue';
import SelectInput from '../../../shared/ui/SelectInput.vue';
import TextField from '../../../shared/ui/TextField.vue';
import { bytes, count } from '../../../shared/words/time.ts';
import { nameOf } from '../../../shared/words/guest-facts.ts';
import { useGuestsAt } from '../host-guests.ts';
import { fileOf, storagesFor, volumesOf } from '../images.ts';
import { useMaterial } from '../material.ts';
import { memoryOfNode, roomsOf } from '../place-rooms.ts';
import { memoryProblem, nameProblem, numberProblem } from '../typed.ts';
import FirstLoginDialog from './FirstLoginDialog.vue';
import LoginFields from './LoginFields.vue';
import MoreSettings, { type MoreForm } from './MoreSettings.vue';
import { loginProblems, usualUser, type LoginForm } from './login.ts';
import { cloning, creation, SIZES, usualSize, type SizeName } from './new-guest.ts';
import { useTemplateDetails } from './template-details.ts';
import { useUpload } from './upload.ts';

/** A name, an image or a template, and a size make a guest. A cloud image and a container also get a login. */
const { clusterId } = defineProps<{ clusterId: string }>();
const emit = defineEmits<{ close: [] }>();
const drawer = useDrawer();
const request = useCall();
const rooms = roomsOf(clusterId);
/** The page Storage serves only clusters. */
const isOnHost = useFleet().host(clusterId) !== null;
/** The demo takes no upload, and nobody can log in to its guests. */
const isReal =
  (useFleet().host(clusterId) ?? useFleet().clusters.find(({ id }) => id === clusterId))?.simulated !== true;
const { faults, found, read } = useMaterial(
  clusterId,
  rooms.map(({ node }) => node),
);

const name = ref('');
const tried = ref(false);
const volume = ref('');
const images = computed(() => volumesOf(found.value ?? [], ['iso', 'disk', 'template']));
const image = computed(() => images.value.find((one) => one.volume === volume.value) ?? null);
const guests = useGuestsAt(clusterId);
const templates = computed(() =>
  guests.value.filter(
    ({ isTemplate, kind, node }) => isTemplate && kind === 'vm' && rooms.some((one) => one.node === node),
  ),
);
const template = computed(() => templates.value.find(({ vmid }) => `${vmid}` === volume.value) ?? null);
const ofTemplate = useTemplateDetails(clusterId, template);
const takesLogin = computed(() =>
  template.value === null
    ? image.value !== null && image.value.kind !== 'iso'
    : ofTemplate.details.value?.disks.some(({ use }) => use === 'cloud-init') === true,
);

const IMAGE_HINTS = {
  iso: 'An installation image. The guest boots from it.',
  disk: 'A cloud image or another bootable disk image. The guest uses a copy of it.',
  template: 'A container template. The container starts within a second.',
};

const imageHint = computed(() => {
  if (ofTemplate.details.value !== null)
    return takesLogin.value
      ? 'The guest is cloned from this template, including its disks and network interfaces.'
      : 'This template has no cloud-init drive, so the guest keeps the template’s users and addresses.';
  return image.value === null || image.value.kind === 'backup' ? '' : IMAGE_HINTS[image.value.kind];
});
const imageOptions = computed(() => [
  ...images.value.map((one) => ({ value: one.volume, text: `${fileOf(one)}, ${bytes(one.size)}` })),
  ...templates.value.map((one) => ({ value: `${one.vmid}`, text: `${nameOf(one)}, template ${one.vmid}` })),
]);

/** Nodes that have the image, the one with the most free memory first. */
const nodes = computed(() =>
  rooms.map(({ node }) => node).filter((node) => image.value === null || image.value.nodes.includes(node)),
);
const more = reactive<MoreForm>({
  node: '',
  storage: '',
  bridge: '',
  cores: '',
  memory: '',
  disk: '',
  onBoot: true,
  start: true,
});
const material = computed(() => found.value?.find(({ node }) => node === more.node) ?? null);
const storages = computed(() =>
  material.value === null ? [] : storagesFor(material.value, image.value?.kind === 'template' ? 'rootdir' : 'images'),
);
watchEffect(() => {
  if (image.value === null && template.value === null && found.value !== null)
    volume.value = imageOptions.value[0]?.value ?? '';
  if (!nodes.value.includes(more.node)) more.node = nodes.value[0] ?? '';
  if (!storages.value.some(({ id }) => id === more.storage)) more.storage = storages.value[0]?.id ?? '';
  const bridges = material.value?.bridges ?? [];
  if (!bridges.includes(more.bridge)) more.bridge = bridges[0] ?? '';
});

const keys = shallowRef<readonly PublicKey[] | null>(null);
// A key can still be pasted.
void backend
  .publicKeys()
  .catch(() => [])
  .then((own) => (keys.value = own));
const login = reactive<LoginForm>({
  user: '',
  key: null,
  password: '',
  repeated: '',
  address: '',
  gateway: '',
  nameServers: '',
});
const proposedUser = computed(() => usualUser(template.value?.name ?? volume.value));
watch(
  proposedUser,
  (user, former) => {
    if (login.user === (former ?? '')) login.user = user;
  },
  { immediate: true },
);
const isContainer = computed(() => image.value?.kind === 'template');
const hasBridge = computed(() =>
  template.value === null ? more.bridge !== '' : (ofTemplate.details.value?.cards[0]?.bridge ?? null) !== null,
);
/** Only what the form shows. */
const shownLogin = computed(() =>
  takesLogin.value
    ? { ...login, ...(!hasBridge.value && { address: '' }), ...(isContainer.value && { user: 'root' }) }
    : null,
);
const takenAddresses = computed(
  () =>
    new Map(
      guests.value.flatMap((guest) =>
        guest.address && !guest.isTemplate ? [[guest.address.address, nameOf(guest)] as const] : [],
      ),
    ),
);
const badLogin = computed(() =>
  shownLogin.value === null ? null : loginProblems(shownLogin.value, takenAddresses.value),
);
// On the node of its template a clone stays linked, and is made at once.
watch(
  () => template.value?.node,
  (node) => (more.node = node ?? more.node),
);

const size = ref<SizeName | 'own'>(usualSize(rooms[0]?.free ?? null));
const MIB = 1024 * 1024;
const SIZE_WORDS = { small: 'Small', medium: 'Medium', large: 'Large', own: 'Custom' };

const sizeOptions = computed(() => [
  ...Object.entries(SIZES).map(([key, { cores, disk, memory }]) => ({
    value: key as SizeName,
    text: `${SIZE_WORDS[key as SizeName]}: ${count(cores, 'processor')}, ${bytes(memory * MIB)} memory, ${bytes(disk * 1024 * MIB)} disk`,
  })),
  ...(size.value === 'own' ? [{ value: 'own' as const, text: SIZE_WORDS.own }] : []),
]);
watchEffect(() => {
  if (size.value === 'own') return;
  const { cores, disk, memory } = SIZES[size.value];
  Object.assign(more, { cores: `${cores}`, memory: `${memory}`, disk: `${disk}` });
});
const problems = computed(() => ({
  cores: numberProblem(more.cores, 1, 512),
  memory: memoryProblem(more.memory, more.node, memoryOfNode(clusterId, more.node)),
  disk: numberProblem(more.disk, 1, 16_384),
}));
const badName = computed(() => (tried.value ? nameProblem(name.value) : null));

const picker = useTemplateRef<HTMLInputElement>('picker');
const upload = useUpload(clusterId);
const uploading = useCall();
async function take(event: Event): Promise<void> {
  const input = event.target as HTMLInputElement;
  const file = input.files?.[0];
  input.value = '';
  const place = found.value?.find(({ node }) => node === (more.node || rooms[0]?.node));
  const storage = place === undefined ? undefined : storagesFor(place, 'iso')[0];
  if (file === undefined || place === undefined || storage === undefined) return;
  await uploading.run(async () => {
    const fresh = await upload.send(file, place.node, storage.id);
    await read();
    volume.value = fresh;
  });
}
function close(): void {
  upload.cancel();
  emit('close');
}

function requested(): GuestsRequest | null {
  const { bridge, cores, disk, memory, node, onBoot, start, storage } = more;
  const size = { cores: Number(cores), memory: Number(memory), disk: Number(disk) };
  const choice = { name: name.value.trim(), node, onBoot, start, size, login: shownLogin.value };
  if (template.value !== null && ofTemplate.details.value !== null)
    return cloning(template.value, ofTemplate.details.value, choice);
  if (image.value === null || storage === '') return null;
  return creation({ ...choice, image: image.value, storage, bridge: bridge === '' ? null : bridge });
}

/** The operation that the dialog follows to the first login. */
const followed = ref<string | null>(null);
async function create(): Promise<void> {
  tried.value = true;
  const wrong = [nameProblem(name.value), ...Object.values({ ...problems.value, ...badLogin.value })];
  const wanted = wrong.every((one) => one === null) ? requested() : null;
  if (wanted === null) return;
  await request.run(async () => {
    const begun = await backend.changeGuests(clusterId, wanted);
    drawer.follow(begun);
    if (takesLogin.value && more.start && isReal) followed.value = begun.operation;
    else emit('close');
  });
}
</script>

<template>
  <FirstLoginDialog
    v-if="followed !== null"
    :cluster-id="clusterId"
    :operation-id="followed"
    :name="name.trim()"
    :kind="isContainer ? 'container' : 'vm'"
    :node="more.node"
    :has-password="login.password !== ''"
    @back="followed = null"
    @close="emit('close')"
  />
  <Dialog v-else title="Create a guest" :width="520" data-testid="create-guest-dialog" @close="close()">
    <form class="stack" @submit.prevent="create()">
      <TextField v-model="name" label="Name" :error="badName" autofocus data-testid="guest-name" />
      <Loading v-if="found === null || keys === null" />
      <template v-else>
        <Field v-slot="{ id, describedBy }" label="Image" :hint="imageHint">
          <div class="row-2">
            <div v-if="imageOptions.length > 0" class="grows stack-0">
              <SelectInput
                :id="id"
                v-model="volume"
                :options="imageOptions"
                :aria-describedby="describedBy"
                data-testid="guest-image"
              />
            </div>
            <p v-else class="grows muted">
              No images are available yet.
              <a v-if="!isOnHost" href="#/storage" @click="close()">Download an image</a>
            </p>
            <Button v-if="isReal" :icon="Upload" :busy="uploading.busy.value" @click="picker?.click()">Upload…</Button>
            <input ref="picker" type="file" accept=".iso,.img,.qcow2,.raw" hidden @change="take" />
          </div>
        </Field>
        <p v-if="upload.progress.value !== null" role="status">{{ upload.progress.value }}</p>
        <Banner v-if="uploading.error.value !== null" tone="bad">{{ uploading.error.value }}</Banner>
        <Field v-slot="{ id }" label="Size">
          <SelectInput :id="id" v-model="size" :options="sizeOptions" data-testid="guest-size" />
        </Field>
        <BridgeOffer :cluster-id="clusterId" :nodes="found" @started="close()" />
        <Banner v-if="ofTemplate.error.value !== null" tone="bad">{{ ofTemplate.error.value }}</Banner>
        <LoginFields
          v-if="takesLogin"
          :model-value="login"
          :keys="keys"
          :asks-user="!isContainer"
          :asks-address="hasBridge"
          :problems="tried ? badLogin : null"
        />
        <Fold text="Advanced" :icon="Settings2" data-testid="guest-more">
          <MoreSettings
            :model-value="more"
            :nodes="nodes"
            :storages="storages"
            :bridges="material?.bridges ?? []"
            :is-clone="template !== null"
            :problems="problems"
            @resize="size = 'own'"
          />
        </Fold>
        <Banner v-if="size !== 'own' && problems.memory !== null" tone="bad">{{ problems.memory }}</Banner>
        <Banner v-for="sentence in faults" :key="sentence" tone="warn">{{ sentence }}</Banner>
      </template>
      <Banner v-if="request.error.value !== null" tone="bad">{{ request.error.value }}</Banner>
    </form>
    <template #actions>
      <span class="grows muted">{{ more.node === '' ? '' : `The guest will run on ${more.node}.` }}</span>
      <Button @click="close()">Cancel</Button>
      <Button
        variant="primary"
        :disabled="(image === null && ofTemplate.details.value === null) || upload.progress.value !== null"
        :busy="request.busy.value"
        data-testid="create-guest-ok"
        @click="create()"
      >
        Create a guest
      </Button>
    </template>
  </Dialog>
</template>

<style scoped>
.grows {
  flex: 1;
  min-width: 0;
}
</style>
