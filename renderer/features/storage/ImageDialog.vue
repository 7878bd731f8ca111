<script setup lang="ts">
import { computed, onBeforeUnmount, ref, shallowRef, watch, watchEffect } from 'vue';
import type { AvailableImage, StorageRequest } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useUpload } from '../guests/create/upload.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Banner from '../../shared/ui/Banner.vue';
import Field from '../../shared/ui/Field.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import TextField from '../../shared/ui/TextField.vue';
import { bytes } from '../../shared/words/time.ts';
import { contentByName, contentWords, readChecksum, type StorageLocation, type ShownStorage } from './storage-facts.ts';

const { available, clusterId, targets } = defineProps<{
  clusterId: string;
  targets: readonly { readonly storage: ShownStorage; readonly place: StorageLocation }[];
  available: readonly AvailableImage[];
}>();
const emit = defineEmits<{ close: []; uploaded: [] }>();
const drawer = useDrawer();
const upload = useUpload(clusterId);
onBeforeUnmount(upload.cancel);

const SOURCE_WORDS = { usual: 'Image catalog', url: 'URL', computer: 'This computer' };
const SOURCES = (['usual', 'url', 'computer'] as const).map((value) => ({ value, text: SOURCE_WORDS[value] }));
const source = ref<keyof typeof SOURCE_WORDS>('usual');
const usual = ref(available[0]?.name ?? '');
const url = ref('');
const typedName = ref('');
const typedSum = ref('');
const file = shallowRef<File | null>(null);
watch(url, (text) => (typedName.value = URL.parse(text.trim())?.pathname.split('/').at(-1) ?? ''));
watch(source, () => (file.value = null));
const pick = ({ target }: Event): void => void (file.value = (target as HTMLInputElement).files?.[0] ?? null);

const filename = computed(() => (source.value === 'url' ? typedName.value.trim() : (file.value?.name ?? '')));
const ownContent = computed(() => contentByName(filename.value));
const content = computed(() =>
  source.value === 'usual' ? (available.find(({ name }) => name === usual.value)?.content ?? null) : ownContent.value,
);
const nameError = computed(() =>
  filename.value !== '' && ownContent.value === null
    ? 'The file name must end in .qcow2, .img, .raw, .vmdk, .iso or a compressed .tar extension.'
    : null,
);
const checksum = computed(() => readChecksum(typedSum.value));
const sumError = computed(() =>
  source.value === 'url' && typedSum.value.trim() !== '' && checksum.value === null
    ? 'Enter an MD5, SHA-1 or SHA-2 checksum.'
    : null,
);

const fitting = computed(() =>
  targets
    .filter(({ storage }) => content.value === null || storage.content.includes(content.value))
    .map(({ place: { free, label, node }, storage: { id } }) => ({
      id,
      node,
      value: `${id} ${node}`,
      text: `${id} (${label}), ${bytes(free)} free`,
    })),
);
const chosen = ref('');
const target = computed(() => fitting.value.find(({ value }) => value === chosen.value));
watchEffect(() => {
  if (target.value === undefined) chosen.value = fitting.value[0]?.value ?? '';
});

async function add(): Promise<void> {
  const { id = '', node = '' } = target.value ?? {};
  const own = ownContent.value ?? 'import';
  if (file.value !== null) {
    await upload.send(file.value, node, id, own);
    return emit('uploaded');
  }
  const request: StorageRequest =
    source.value === 'usual'
      ? { kind: 'download', id, name: usual.value }
      : { kind: 'download-url', id, url: url.value, content: own, filename: filename.value, checksum: checksum.value };
  drawer.follow(await backend.changeStorage(clusterId, node, request));
}
</script>

<template>
  <ActionDialog
    title="Add an image"
    :action="source === 'computer' ? 'Upload' : 'Download'"
    :width="520"
    :disabled="content === null || target === undefined || sumError !== null"
    :act="add"
    @close="emit('close')"
  >
    <Field v-slot="{ id }" label="Source">
      <SelectInput :id="id" v-model="source" :options="SOURCES" autofocus />
    </Field>
    <Field
      v-if="source === 'usual'"
      v-slot="{ id }"
      label="Image"
      hint="The download is verified against the publisher’s checksum."
    >
      <SelectInput
        :id="id"
        v-model="usual"
        :options="available.map(({ name, title }) => ({ value: name, text: title }))"
      />
    </Field>
    <template v-else-if="source === 'url'">
      <TextField v-model="url" label="URL" mono />
      <TextField v-model="typedName" label="File name" :error="nameError" mono />
      <TextField
        v-model="typedSum"
        label="Checksum"
        hint="MD5, SHA-1 or SHA-2. If empty, the download is not verified."
        :error="sumError"
        mono
      />
    </template>
    <Field v-else v-slot="{ id }" label="File" :error="nameError">
      <input :id="id" type="file" @change="pick" />
    </Field>
    <Banner v-if="fitting.length === 0" tone="warn">
      No active storage accepts this content type: {{ contentWords(content ?? '') }}.
    </Banner>
    <Field v-else v-slot="{ id }" label="Target storage">
      <SelectInput :id="id" v-model="chosen" :options="fitting" />
    </Field>
    <p v-if="upload.progress.value !== null" role="status">{{ upload.progress.value }}</p>
  </ActionDialog>
</template>
