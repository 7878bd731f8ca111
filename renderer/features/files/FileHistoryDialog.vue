<script setup lang="ts">
import { History } from '@lucide/vue';
import { computed, ref, shallowRef, watch } from 'vue';
import type { FileHistory, HistoryEntry, TreeEntry } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { asError, useCall } from '../../shared/connection/call.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import Loading from '../../shared/ui/Loading.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import { moment } from '../../shared/words/time.ts';
import { digestOf } from '../../shared/connection/decode.ts';
import { endWords, errnoWords, historyRows, lineWords, NO_HISTORY } from '../../shared/words/file-words.ts';
import type { HistoryRow } from '../../shared/words/file-words.ts';
import FileComparison from './FileComparison.vue';
import { readPresent } from './read-present.ts';

/** Former versions of a file, or of the files in a folder ('' is all of them). */
const { hostId, path, entry, writer, readOnly } = defineProps<{
  hostId: string;
  path: string;
  /** Null when there is no such file now. */
  entry: TreeEntry | null;
  writer: string | null;
  readOnly: string | null;
}>();
const emit = defineEmits<{ close: []; restored: [path: string] }>();

const toasts = useToasts();
const history = shallowRef<FileHistory | null>(null);
const chosen = shallowRef<HistoryEntry | null>(null);
/** Contents in base64; null: there is no such file. */
const compared = shallowRef<{
  readonly version: string;
  readonly now: string | null;
  readonly next: string | null;
} | null>(null);
const against = ref<'now' | 'next'>('now');
const loading = useCall();
/** Why the chosen version cannot be shown; null when it can. */
const unreadable = shallowRef<string | null>(null);
const restoring = useCall();

const isFolder = computed(() => path === '' || entry?.kind === 'directory');
const versions = computed(() => history.value?.versions ?? []);
/** In the list of a folder each version says by itself how it ended: the next line belongs to another file. */
const rows = computed((): HistoryRow[] =>
  isFolder.value
    ? versions.value.map((version) => ({ kind: 'version', version, changes: '' }))
    : historyRows(versions.value),
);
const noHistory = computed(() => (history.value === null ? null : NO_HISTORY[history.value.rule]));
const title = computed(() => (path === '' ? 'File history' : `History of ${path}`));

const load = (): void =>
  void loading.run(async () => {
    history.value = await backend.fileHistory(hostId, path);
    chosen.value = versions.value[0] ?? null;
  });
load();

/** The version that followed the chosen one; undefined when that is the present one, or unknown. */
const following = computed(() => {
  const index = versions.value.findIndex((one) => one.id === chosen.value?.id);
  const next = isFolder.value || index < 1 ? undefined : versions.value[index - 1];
  return chosen.value?.end === 'changed' ? next : undefined;
});

watch(chosen, async (version) => {
  compared.value = null;
  unreadable.value = null;
  if (version === null) return;
  const next = following.value;
  try {
    const [own, now, after] = await Promise.all([
      backend.fileVersion(hostId, version.id),
      readPresent(hostId, isFolder.value ? version.path : path),
      next === undefined ? null : backend.fileVersion(hostId, next.id),
    ]);
    if (chosen.value !== version) return;
    compared.value = { version: own.contents, now, next: after?.contents ?? null };
  } catch (error) {
    if (chosen.value === version) unreadable.value = asError(error).message;
  }
});

const comparison = computed(() => (following.value === undefined ? 'now' : against.value));
const right = computed(() => (comparison.value === 'now' ? compared.value?.now : compared.value?.next) ?? '');
const options = computed(() => [
  { value: 'now' as const, text: compared.value?.now === null ? 'Current (deleted)' : 'Current' },
  ...(following.value === undefined ? [] : [{ value: 'next' as const, text: 'Next version' }]),
]);
const isPresent = computed(() => compared.value !== null && compared.value.now === compared.value.version);

async function restore(): Promise<void> {
  const version = chosen.value;
  const read = compared.value;
  if (version === null || read === null) return;
  const to = isFolder.value ? version.path : path;
  await restoring.run(async () => {
    const seen = read.now === null ? null : await digestOf(Uint8Array.fromBase64(read.now));
    const outcome = await backend.writeFile(hostId, to, read.version, seen);
    if (outcome.kind === 'refused') throw new Error(errnoWords(outcome.errno));
    if (outcome.kind === 'changed') {
      compared.value = { ...read, now: outcome.contents };
      throw new Error('Someone else just changed the file. Review the differences again.');
    }
    toasts.show('good', `${to} restored`, `Restored the version from ${moment(version.writtenMs)}.`);
    emit('restored', to);
  });
}
</script>

<template>
  <Dialog
    :title="title"
    :description="
      history === null || history.rule === 'proxmox'
        ? ''
        : 'Each node keeps the versions it has received. Restoring a version is a new change, which you can also undo here.'
    "
    :width="1120"
    data-testid="file-history"
    @close="emit('close')"
  >
    <Loading v-if="history === null && loading.error.value === null" text="Loading the history" />
    <Banner v-else-if="loading.error.value !== null" tone="bad">
      {{ loading.error.value }}
      <template #action><Button size="s" @click="load()">Try again</Button></template>
    </Banner>
    <EmptyState v-else-if="versions.length === 0" :icon="History" title="No previous versions">
      {{ noHistory ?? 'When a file is changed or deleted, its previous versions are listed here.' }}
    </EmptyState>
    <div v-else class="history">
      <ol class="rows" :aria-label="title">
        <li v-if="entry !== null && !isFolder" class="row now">
          <span class="when">Current</span>
          <span class="who">
            {{ moment(entry.mtimeMs) }}<template v-if="writer !== null"> · {{ writer }}</template>
          </span>
          <span class="lines mono">{{ versions[0]?.end === 'changed' ? lineWords(versions[0]) : '' }}</span>
        </li>
        <template v-for="(row, index) in rows" :key="index">
          <li v-if="row.kind === 'note'" class="note">{{ row.text }}</li>
          <li v-else>
            <button
              type="button"
              class="row version"
              :aria-pressed="chosen?.id === row.version.id"
              data-testid="file-version"
              @click="chosen = row.version"
            >
              <span v-if="isFolder" class="when truncate">{{ row.version.path }}</span>
              <span v-else class="when">{{ moment(row.version.writtenMs) }}</span>
              <span v-if="isFolder" class="who truncate">{{ endWords(row.version) }}</span>
              <span v-else class="who truncate">
                {{ row.version.writer
                }}<template v-if="row.version.path !== path"> · as {{ row.version.path }}</template>
              </span>
              <span class="lines mono">{{ row.changes }}</span>
            </button>
          </li>
        </template>
      </ol>
      <section v-if="chosen !== null" class="version-text" aria-label="Selected version">
        <div class="row-2 spread">
          <span>{{ moment(chosen.writtenMs) }}</span>
          <label class="row-2">
            <span class="muted">Compare with</span>
            <SelectInput v-model="against" :options="options" />
          </label>
        </div>
        <Banner v-if="unreadable !== null" tone="bad">{{ unreadable }}</Banner>
        <Loading v-else-if="compared === null" />
        <FileComparison v-else :path="chosen.path" :before="compared.version" :after="right" />
      </section>
    </div>
    <Banner v-if="restoring.error.value !== null" tone="bad" class="error">{{ restoring.error.value }}</Banner>
    <template #actions>
      <span v-if="readOnly !== null" class="why muted">{{ readOnly }}</span>
      <Button @click="emit('close')">Close</Button>
      <Button
        v-if="chosen !== null"
        variant="primary"
        :disabled="readOnly !== null || compared === null || isPresent"
        :busy="restoring.busy.value"
        data-testid="file-restore"
        @click="restore()"
      >
        {{ isPresent ? 'Same as current' : 'Restore this version' }}
      </Button>
    </template>
  </Dialog>
</template>

<style scoped src="./version-list.css"></style>
