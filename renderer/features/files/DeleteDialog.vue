<script setup lang="ts">
import { computed, shallowRef } from 'vue';
import { isSecretPath } from '../../../agent/core/secret-path.ts';
import type { FileOutcome } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import Loading from '../../shared/ui/Loading.vue';
import { bytes as bytesWords, count } from '../../shared/words/time.ts';
import { digestOf } from '../../shared/connection/decode.ts';
import { errnoWords, guestOf, NO_HISTORY } from '../../shared/words/file-words.ts';

/** Names what would be lost before a file, or a folder with its contents, is deleted. */
const { hostId, path, isFolder } = defineProps<{ hostId: string; path: string; isFolder: boolean }>();
const emit = defineEmits<{ close: []; done: [] }>();

interface Doomed {
  readonly path: string;
  readonly size: number;
  readonly seen: string;
}
/** The deepest folder last. */
interface Loss {
  readonly files: readonly Doomed[];
  readonly folders: readonly string[];
  /** Why nothing has a history; null when the file has one, or files of the folder may have. */
  readonly noHistory: string | null;
}

/** Each file is read first, so that none is deleted unseen. */
const MAX_FILES = 500;
const SHOWN = 6;

const loss = shallowRef<Loss | null>(null);
const looking = useCall();
const deleting = useCall();

const secrets = computed(() => loss.value?.files.filter((file) => isSecretPath(file.path)) ?? []);
const guests = computed(() => loss.value?.files.flatMap((file) => guestOf(file.path) ?? []) ?? []);
const isEmpty = computed(() => isFolder && loss.value?.files.length === 0);
const name = path.split('/').at(-1) ?? path;

async function seenFile(file: string): Promise<Doomed> {
  const bytes = Uint8Array.fromBase64(await backend.readFile(hostId, file));
  return { path: file, size: bytes.length, seen: await digestOf(bytes) };
}

const look = (): void =>
  void looking.run(async () => {
    if (!isFolder) {
      const [file, { rule }] = await Promise.all([seenFile(path), backend.fileHistory(hostId, path)]);
      loss.value = { files: [file], folders: [], noHistory: NO_HISTORY[rule] };
      return;
    }
    const { rule } = await backend.fileHistory(hostId, path);
    const files: Doomed[] = [];
    const folders = [path];
    // The list grows while it is walked.
    for (const folder of folders) {
      const { entries } = await backend.listPage(hostId, folder, { from: 0, most: MAX_FILES + 1 });
      for (const entry of entries) {
        const below = `${folder}/${entry.name}`;
        if (entry.kind === 'directory') folders.push(below);
        else files.push(await seenFile(below));
        if (files.length > MAX_FILES) {
          throw new Error(`${path} contains more than ${MAX_FILES} files. Delete its subfolders one at a time.`);
        }
      }
    }
    loss.value = { files, folders, noHistory: rule === 'proxmox' ? NO_HISTORY.proxmox : null };
  });
look();

function check(outcome: FileOutcome, what: string): void {
  // After a failure, those that are gone already are no obstacle.
  if (outcome.kind === 'refused' && outcome.errno !== 'ENOENT')
    throw new Error(`${what} was not deleted. ${errnoWords(outcome.errno)}`);
  if (outcome.kind === 'changed' && outcome.contents !== null) {
    throw new Error(`${what} was not deleted, because someone else just changed it. Review it and try again.`);
  }
}

const remove = (): Promise<boolean> =>
  deleting.run(async () => {
    if (loss.value === null) return;
    for (const file of loss.value.files) check(await backend.removeFile(hostId, file.path, file.seen), file.path);
    for (const folder of loss.value.folders.toReversed()) {
      check(await backend.removeFile(hostId, folder, null), folder);
    }
    emit('done');
  });
</script>

<template>
  <Dialog :title="`Delete ${name}?`" :width="520" data-testid="file-delete-dialog" @close="emit('close')">
    <Banner v-if="looking.error.value !== null" tone="bad">{{ looking.error.value }}</Banner>
    <Loading v-else-if="loss === null" text="Checking what will be deleted" />
    <div v-else class="stack-3">
      <p v-if="isEmpty">The folder is empty.</p>
      <template v-else>
        <p>
          {{
            isFolder ? `${count(loss.files.length, 'file')} in this folder:` : 'This file will be deleted on all nodes:'
          }}
        </p>
        <ul class="stack-1">
          <li v-for="file in loss.files.slice(0, SHOWN)" :key="file.path" class="file">
            <span class="mono truncate">{{ file.path }}</span>
            <span class="muted">{{ bytesWords(file.size) }}</span>
          </li>
        </ul>
        <p v-if="loss.files.length > SHOWN" class="muted">and {{ loss.files.length - SHOWN }} more</p>
        <Banner v-if="guests.length > 0" tone="warn">
          {{ guests.length === 1 ? 'Guest' : 'Guests' }} {{ guests.slice(0, SHOWN).join(', ') }}
          <template v-if="guests.length > SHOWN">and {{ guests.length - SHOWN }} more</template>
          cannot start without {{ guests.length === 1 ? 'its' : 'their' }} configuration. The disks are not deleted.
        </Banner>
        <p v-if="loss.noHistory === NO_HISTORY.proxmox" class="muted">
          {{ loss.noHistory }} A copy of each file is saved in /var/lib/pve-cluster/backup on the node that deletes it.
        </p>
        <Banner v-else-if="loss.noHistory !== null" tone="warn">{{ loss.noHistory }} This cannot be undone.</Banner>
        <Banner v-else-if="secrets.length > 0" tone="warn">
          {{ count(secrets.length, 'file') }} with keys or passwords cannot be restored, because no history is kept for
          such files.
        </Banner>
        <p v-else class="muted">You can restore {{ loss.files.length === 1 ? 'it' : 'them' }} from the file history.</p>
      </template>
    </div>
    <Banner v-if="deleting.error.value !== null" tone="bad" class="error">{{ deleting.error.value }}</Banner>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button
        variant="danger"
        :disabled="loss === null"
        :busy="deleting.busy.value"
        data-testid="file-delete-ok"
        @click="remove()"
      >
        Delete
      </Button>
    </template>
  </Dialog>
</template>

<style scoped>
.file {
  display: flex;
  justify-content: space-between;
  gap: var(--gap-3);
}

.error {
  margin-top: var(--gap-3);
}
</style>
