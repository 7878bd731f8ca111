<script setup lang="ts">
import { computed, shallowRef } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Loading from '../../shared/ui/Loading.vue';
import { bytes as bytesWords, count } from '../../shared/words/time.ts';
import { digestOf } from '../../shared/connection/decode.ts';
import { findFileErrors } from './file-errors.ts';
import { entryAt } from './listings.ts';
import { errnoWords, MAX_FILE_SIZE } from '../../shared/words/file-words.ts';

/** Shows which files an upload adds and which it replaces, before it does so. */
const { hostId, folder, files, onProxmox } = defineProps<{
  hostId: string;
  folder: string;
  files: readonly File[];
  onProxmox: boolean;
}>();
const emit = defineEmits<{ close: []; done: [path: string] }>();

interface Upload {
  readonly file: File;
  readonly path: string;
  /** The digest of the file that it replaces; null when there is none. */
  readonly seen: string | null;
  /** Why it cannot be uploaded; null when it can. */
  readonly fault: string | null;
  readonly errors?: readonly string[];
}

const uploads = shallowRef<readonly Upload[] | null>(null);
const looking = useCall();
const sending = useCall();
const good = computed(() => uploads.value?.filter(({ fault }) => fault === null) ?? []);

void looking.run(async () => {
  uploads.value = await Promise.all(
    files.map(async (file): Promise<Upload> => {
      const path = folder === '' ? file.name : `${folder}/${file.name}`;
      const present = await entryAt(hostId, path);
      const upload = { file, path, seen: null };
      if (path === 'corosync.conf')
        return { ...upload, fault: 'Open corosync.conf on the Configuration page instead.' };
      if (file.size > MAX_FILE_SIZE) return { ...upload, fault: errnoWords('EFBIG') };
      if (present !== null && present.kind !== 'file') return { ...upload, fault: errnoWords('EEXIST') };
      const seen =
        present === null ? null : await digestOf(Uint8Array.fromBase64(await backend.readFile(hostId, path)));
      return { ...upload, seen, fault: null, errors: await findFileErrors(hostId, path, await file.text(), onProxmox) };
    }),
  );
});

const send = (): Promise<boolean> =>
  sending.run(async () => {
    for (const { file, path, seen } of good.value) {
      const contents = new Uint8Array(await file.arrayBuffer()).toBase64();
      const outcome = await backend.writeFile(hostId, path, contents, seen);
      if (outcome.kind === 'refused') throw new Error(`${path} was not uploaded. ${errnoWords(outcome.errno)}`);
      if (outcome.kind === 'changed') {
        throw new Error(`${path} was not uploaded, because someone else just changed it. Review it and try again.`);
      }
      uploads.value = uploads.value?.filter((one) => one.file !== file) ?? null;
      emit('done', path);
    }
    emit('close');
  });
</script>

<template>
  <Dialog
    :title="`Upload ${count(files.length, 'file')} to /etc/pve/${folder}`"
    :width="560"
    data-testid="file-upload-dialog"
    @close="emit('close')"
  >
    <Banner v-if="looking.error.value !== null" tone="bad">{{ looking.error.value }}</Banner>
    <Loading v-else-if="uploads === null" />
    <ul v-else class="stack-2">
      <li v-for="{ file, seen, fault, errors } in uploads" :key="file.name" class="upload">
        <span class="mono truncate">{{ file.name }}</span>
        <span class="muted">{{ bytesWords(file.size) }}</span>
        <span v-if="fault !== null" class="fault">{{ fault }}</span>
        <span v-else-if="seen !== null" class="replaces">{{
          !onProxmox
            ? 'Replaces the existing file, which is kept in the history.'
            : 'Replaces the existing file. Proxmox VE keeps no history, so download the file first if you need it.'
        }}</span>
        <span v-for="error in errors" :key="error" class="fault">{{ error }}</span>
      </li>
    </ul>
    <Banner v-if="sending.error.value !== null" tone="bad" class="error">{{ sending.error.value }}</Banner>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button
        variant="primary"
        :disabled="good.length === 0"
        :busy="sending.busy.value"
        data-testid="file-upload-ok"
        @click="send()"
      >
        {{ good.some(({ errors = [] }) => errors.length > 0) ? 'Upload anyway' : 'Upload' }}
      </Button>
    </template>
  </Dialog>
</template>

<style scoped>
.upload {
  display: grid;
  grid-template-columns: minmax(0, 1fr) auto;
  gap: 0 var(--gap-3);
}

.fault,
.replaces {
  grid-column: 1 / -1;
  font: var(--type-s);
}

.fault {
  color: var(--bad);
}

.replaces {
  color: var(--warn);
}

.error {
  margin-top: var(--gap-3);
}
</style>
