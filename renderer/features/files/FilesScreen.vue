<script setup lang="ts">
import { ArchiveRestore, FilePlus, FileText, FolderPlus, FolderTree, History, RefreshCw, Upload } from '@lucide/vue';
import { computed, onBeforeUnmount, ref, shallowRef, useTemplateRef, watch } from 'vue';
import { useRegularLook } from '../../shared/design/environment.ts';
import { draftKey } from '../../shared/drafts/drafts.ts';
import { useDrafts } from '../../shared/drafts/store.ts';
import { goTo, onAsked, route } from '../../shared/routing/route.ts';
import { useFleet, onTreeChanged } from '../../shared/stores/fleet.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import NextStep from '../../shared/ui/NextStep.vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import IconButton from '../../shared/ui/IconButton.vue';
import Loading from '../../shared/ui/Loading.vue';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import SelectInput from '../../shared/ui/SelectInput.vue';
import { whyNotNow } from '../../shared/stores/guard.ts';
import DeleteDialog from './DeleteDialog.vue';
import { fileEntries, isStored, type FileDialog, type FileMenuContext } from './file-menu.ts';
import FileEditor from './FileEditor.vue';
import FileTree from './FileTree.vue';
import FileHistoryDialog from './FileHistoryDialog.vue';
import { servesFiles, useListings, type FileNode } from './listings.ts';
import NameDialog from './NameDialog.vue';
import SetAsideNotice from './SetAsideNotice.vue';
import UploadDialog from './UploadDialog.vue';
import { whyUnavailable } from '../../shared/words/procedure-words.ts';

const fleet = useFleet();
const drafts = useDrafts();
const toasts = useToasts();

/** Connected hosts that serve /etc/pve of this cluster, and those that are in none. Real files never show beside the demo's. */
const sources = computed(() =>
  fleet.hosts
    .filter((host) => servesFiles(host) && (host.clusterId === null || host.clusterId === fleet.cluster?.id))
    .filter((host) => fleet.cluster === null || host.simulated === fleet.cluster.simulated),
);
const chosen = ref('');
const source = computed(() => {
  const { cluster } = fleet;
  return (
    sources.value.find(({ id }) => id === chosen.value) ??
    sources.value.find(({ id }) => id === cluster?.reportedBy) ??
    sources.value.find(({ clusterId }) => clusterId !== null && clusterId === cluster?.id) ??
    sources.value[0] ??
    null
  );
});
const hostId = computed(() => source.value?.id ?? null);
const isOverSsh = computed(() => source.value?.filesOverSsh === true);
const shownId = computed({ get: () => hostId.value ?? '', set: (id) => (chosen.value = id) });
const options = computed(() =>
  sources.value.map(({ id, host, clusterId }) => {
    const name = fleet.clusters.find((cluster) => cluster.id === clusterId)?.name;
    return { value: id, text: name === undefined ? `${host.name} (standalone)` : `${host.name} (${name})` };
  }),
);
const cluster = computed(() => fleet.clusters.find(({ id }) => id === source.value?.clusterId) ?? null);
const subtitle = computed(() => {
  if (source.value === null) return '';
  return cluster.value === null
    ? `/etc/pve on the standalone host ${source.value.host.name}`
    : `/etc/pve in cluster ${cluster.value.name}, replicated to all nodes`;
});

/** One node can be read-only while the cluster is not. */
const nodeReadOnly = computed(() => {
  const writability = source.value?.report?.fileSystem?.writability;
  if (writability?.kind !== 'read-only') return null;
  return `/etc/pve is read-only on ${source.value?.host.name ?? ''}. ${writability.reason}`;
});
/** Why nothing can be changed now. */
const readOnly = computed(() => source.value && (whyNotNow('edit-files', source.value.id) ?? nodeReadOnly.value));
/** The top of every page tells of a cluster without quorum, and of read-only mode. */
const isToldAbove = computed(
  () => cluster.value !== null && (fleet.mark.readOnly || cluster.value.health.level === 'read-only'),
);

const files = useListings(hostId);
const open = ref<string | null>(null);
const change = ref(0);
const node = computed(() => (open.value === null ? null : files.find(open.value)));
/** The cluster, or a host that is in none. */
const owner = computed(() => source.value?.clusterId ?? hostId.value);
const place = computed(() =>
  open.value === null || hostId.value === null || owner.value === null
    ? null
    : { hostId: hostId.value, owner: owner.value, path: open.value },
);
const edited = computed(
  () => new Set(drafts.all.filter((draft) => draft.cluster === owner.value).map((draft) => draft.path)),
);

/** The file of the address. */
function openNamed(): void {
  const { screen, rest } = route.value;
  if (screen !== 'files' || rest === '') return;
  open.value = rest;
  files.reveal(rest);
}
watch(route, openNamed, { immediate: true });
// When the app starts, the cluster comes later than the address.
watch(
  () => fleet.cluster?.id,
  () => {
    open.value = null;
    openNamed();
  },
);

const stop = onTreeChanged((clusterId, path) => {
  if (clusterId !== source.value?.clusterId) return;
  files.changed(path);
  if (path === open.value || path === '') change.value += 1;
});
onBeforeUnmount(stop);

/** An entry has whole seconds: a second change within one does not show in it, so the file is read twice after each change. */
let readings = 0;
watch([hostId, open, () => node.value?.entry.mtimeMs, () => node.value?.entry.size], () => (readings = 2));
useRegularLook(async () => {
  if (!isOverSsh.value) return;
  await files.look(open.value);
  if (readings === 0) return;
  readings -= 1;
  change.value += 1;
});

function show(path: string): void {
  goTo({ screen: 'files', rest: path });
}

/** The target of a symbolic link is relative to the link's directory. */
async function follow(target: string): Promise<void> {
  const parts = (open.value ?? '').split('/').slice(0, -1);
  for (const part of target.split('/')) {
    if (part === '..') parts.pop();
    else if (part !== '.' && part !== '') parts.push(part);
  }
  const path = parts.join('/');
  const kind = await files.lookUp(path);
  if (kind === 'directory') files.reveal(`${path}/`);
  else if (kind === null)
    toasts.show('bad', `${path} does not exist yet`, 'Create the folder, or select another node.');
  else show(path);
}

// --- changes ---

const dialog = shallowRef<FileDialog | null>(null);
const dialogNode = computed(() => (dialog.value === null ? null : files.find(dialog.value.path)));
const picker = useTemplateRef<HTMLInputElement>('picker');
const setAside = useTemplateRef('setAside');
let uploadsTo = '';

const menu = computed((): FileMenuContext => ({
  hostId: hostId.value ?? '',
  readOnly: readOnly.value,
  open: (next) => (dialog.value = next),
  upload: (folder) => {
    uploadsTo = folder;
    picker.value?.click();
  },
}));
const entriesOf = (of: FileNode | null): readonly MenuEntry[] => fileEntries(of, menu.value);

function picked(): void {
  const chosenFiles = [...(picker.value?.files ?? [])];
  if (picker.value !== null) picker.value.value = '';
  if (chosenFiles.length > 0) dialog.value = { kind: 'upload', path: uploadsTo, files: chosenFiles };
}

function dropped(event: DragEvent): void {
  const dragged = [...(event.dataTransfer?.files ?? [])];
  if (dragged.length === 0) return;
  event.preventDefault();
  if (readOnly.value !== null) return toasts.show('bad', 'Nothing was uploaded', readOnly.value);
  const item = event.target instanceof Element ? event.target.closest<HTMLElement>('[data-path]') : null;
  const over = item?.dataset['path'] ?? '';
  const folder = files.find(over)?.entry.kind === 'directory' ? over : over.split('/').slice(0, -1).join('/');
  dialog.value = { kind: 'upload', path: folder, files: dragged };
}

/** The folder of the open file, where new ones belong. */
const here = computed(() => (open.value ?? '').split('/').slice(0, -1).join('/'));

const mayWrite = (): boolean => source.value !== null && readOnly.value === null;
for (const kind of ['new-file', 'new-folder'] as const)
  onAsked(kind, () => (dialog.value = { kind, path: here.value }), mayWrite);
onAsked(
  'upload',
  () => menu.value.upload(here.value),
  () => mayWrite() && picker.value !== null,
);
onAsked(
  'file-history',
  () => (dialog.value = { kind: 'history', path: '' }),
  () => source.value !== null,
);

/** Not every host tells of its changes: one in no cluster does not. */
function refresh(path: string): void {
  files.changed(path);
  if (path === open.value) change.value += 1;
}

/** Edits go with a renamed file, and with the files of a renamed folder. */
function moveDrafts(from: string, to: string): void {
  for (const { key, cluster: of, path, text, baseDigest } of drafts.all) {
    if (of !== owner.value || (path !== from && !path.startsWith(`${from}/`))) continue;
    const moved = draftKey(of, to + path.slice(from.length));
    // A deleted file of that name may have left a draft.
    drafts.discard(moved);
    drafts.save(moved, { text, baseDigest });
    drafts.remove(key);
  }
}

function named(path: string): void {
  const kind = dialog.value?.kind;
  const from = dialog.value?.path ?? '';
  dialog.value = null;
  if (kind === 'rename') moveDrafts(from, path);
  refresh(from);
  refresh(path);
  files.reveal(path);
  if (kind === 'new-file' || kind === 'history' || (kind === 'rename' && open.value === from)) show(path);
}

function deleted(path: string): void {
  dialog.value = null;
  refresh(path);
  toasts.show('good', `${path} deleted`);
}

/** Why the open file cannot be changed. */
const fileReadOnly = computed(() => {
  if (node.value !== null && !isStored(node.value)) return 'This file is generated by the node.';
  return open.value === 'corosync.conf' ? 'Edit corosync.conf on the Configuration page.' : readOnly.value;
});
const nameOf = (writer: number | undefined): string | null =>
  cluster.value?.members.find(({ nodeId }) => nodeId === writer)?.name ?? null;
</script>

<template>
  <ScreenFrame title="Files" :subtitle="subtitle">
    <template v-if="source !== null" #actions>
      <label class="row-2">
        <span class="muted">Node</span>
        <SelectInput v-model="shownId" :options="options" data-testid="files-source" />
      </label>
    </template>
    <EmptyState v-if="source === null" :icon="FolderTree" title="No files to show">
      <template v-if="fleet.cluster === null">
        The nodes of a cluster share the files in /etc/pve. Build a cluster, or add a host that belongs to one.
      </template>
      <template v-else-if="!fleet.cluster.capabilities.shareFiles">{{
        whyUnavailable(fleet.cluster, 'files')
      }}</template>
      <template v-else>No node of {{ fleet.cluster.name }} is reachable, so its files cannot be read.</template>
      <template #action><NextStep /></template>
    </EmptyState>
    <div v-else class="files" data-testid="files">
      <div class="side">
        <div class="tools" role="toolbar" aria-label="Files">
          <IconButton
            label="New file"
            :icon="FilePlus"
            :disabled="readOnly !== null"
            data-testid="new-file"
            @click="dialog = { kind: 'new-file', path: here }"
          />
          <IconButton
            label="New folder"
            :icon="FolderPlus"
            :disabled="readOnly !== null"
            data-testid="new-folder"
            @click="dialog = { kind: 'new-folder', path: here }"
          />
          <IconButton label="Upload" :icon="Upload" :disabled="readOnly !== null" @click="menu.upload(here)" />
          <span class="space"></span>
          <IconButton
            v-if="setAside?.hasAny"
            label="Set-aside changes"
            :icon="ArchiveRestore"
            @click="setAside.open()"
          />
          <IconButton
            label="File history and deleted files"
            :icon="History"
            data-testid="all-history"
            @click="dialog = { kind: 'history', path: '' }"
          />
          <IconButton label="Reload" :icon="RefreshCw" @click="files.reload()" />
          <input ref="picker" type="file" multiple hidden data-testid="file-picker" @change="picked()" />
        </div>
        <input
          v-model.trim="files.filter.value"
          type="search"
          class="filter"
          maxlength="255"
          placeholder="Filter files by name"
          aria-label="Filter files by name"
          data-testid="filter-files"
        />
        <div class="tree" @dragover.prevent @drop="dropped">
          <Loading v-if="files.loading.value" />
          <div v-else-if="files.failure.value !== null" class="failure">
            <Banner tone="bad">
              Could not list the files. {{ files.failure.value }}
              <template #action><Button size="s" @click="files.reload()">Try again</Button></template>
            </Banner>
          </div>
          <FileTree
            v-else
            v-model:expanded="files.expanded.value"
            :rows="files.rows.value"
            :filter="files.filter.value"
            :open="open"
            :edited="edited"
            :entries-of="entriesOf"
            @open="show"
            @show="files.show"
          />
        </div>
      </div>
      <div class="stack-0 fills">
        <div v-if="readOnly !== null && !isToldAbove" class="notice">
          <Banner tone="warn">{{ readOnly }}</Banner>
        </div>
        <SetAsideNotice
          v-if="cluster !== null && !isOverSsh"
          ref="setAside"
          :key="cluster.id"
          :cluster="cluster"
          :host-id="source.id"
          :read-only="readOnly"
        />
        <div class="fills-down">
          <FileEditor
            v-if="place !== null"
            :place="place"
            :entry="node?.entry ?? null"
            :writer="nameOf(node?.entry.writer)"
            :change="change"
            :read-only="fileReadOnly"
            :on-proxmox="isOverSsh"
            :entries="node === null ? [] : entriesOf(node)"
            @follow="follow"
            @saved="files.changed"
            @history="dialog = { kind: 'history', path: open ?? '' }"
          />
          <EmptyState v-else :icon="FileText" title="Select a file">Right-click a file to see its actions.</EmptyState>
        </div>
      </div>
    </div>
    <template v-if="dialog !== null && hostId !== null">
      <FileHistoryDialog
        v-if="dialog.kind === 'history'"
        :host-id="hostId"
        :path="dialog.path"
        :entry="dialogNode?.entry ?? null"
        :writer="nameOf(dialogNode?.entry.writer)"
        :read-only="readOnly"
        @close="dialog = null"
        @restored="named"
      />
      <DeleteDialog
        v-else-if="dialog.kind === 'delete'"
        :host-id="hostId"
        :path="dialog.path"
        :is-folder="dialog.isFolder"
        @close="dialog = null"
        @done="deleted(dialog.path)"
      />
      <UploadDialog
        v-else-if="dialog.kind === 'upload'"
        :host-id="hostId"
        :folder="dialog.path"
        :files="dialog.files"
        :on-proxmox="isOverSsh"
        @close="dialog = null"
        @done="refresh"
      />
      <NameDialog
        v-else
        :host-id="hostId"
        :kind="dialog.kind"
        :path="dialog.path"
        @close="dialog = null"
        @done="named"
      />
    </template>
  </ScreenFrame>
</template>

<style scoped>
.files {
  display: flex;
  height: 100%;
}

.side {
  display: flex;
  flex: none;
  flex-direction: column;
  width: 300px;
  border-right: 1px solid var(--line);
  background: var(--surface);
}

.tools {
  display: flex;
  flex: none;
  align-items: center;
  gap: 2px;
  padding: var(--gap-1) var(--gap-2);
  border-bottom: 1px solid var(--line);
}

.space {
  flex: 1;
}

.filter {
  flex: none;
  height: 28px;
  margin: var(--gap-2) var(--gap-2) 0;
  padding: 0 10px;
  border: 1px solid var(--line-control);
  border-radius: var(--radius-2);
  background: var(--ground);
}

.tree {
  flex: 1;
  min-height: 0;
}

.failure {
  padding: var(--gap-4);
}

.notice {
  flex: none;
  padding: var(--gap-3) var(--gap-4);
}
</style>
