<script setup lang="ts">
import { Download, Pencil, Plus, RefreshCw, ServerCrash, Trash2 } from '@lucide/vue';
import { computed, shallowRef } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { PAGE_ASKS_AGAIN } from '../../shared/connection/freshness.ts';
import { onAsked } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import ActionDialog from '../../shared/ui/ActionDialog.vue';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import Loading from '../../shared/ui/Loading.vue';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import ScreenFrame from '../../shared/ui/ScreenFrame.vue';
import { whyNotNow } from '../../shared/stores/guard.ts';
import { disabledBecause } from '../../shared/ui/guarded-entry.ts';
import GuardedButton from '../../shared/ui/GuardedButton.vue';
import ImageDialog from './ImageDialog.vue';
import StorageCard from './StorageCard.vue';
import StorageDialog from './StorageDialog.vue';
import { placesOf, type ShownStorage } from './storage-facts.ts';
import { changeStorage, useStorages } from './storages.ts';

const { cluster } = defineProps<{ cluster: ClusterView }>();
const fleet = useFleet();
const isOurs = computed(() => cluster.capabilities.editStorages);
const mayWrite = computed(() => whyNotNow('write-storage', cluster.id) === null);
const { error, known, proofs, prove, refresh, storages, version } = useStorages(cluster.id, () => mayWrite.value);
const nodes = computed(() => cluster.members.map(({ name }) => name));
const answering = computed(() => known.value?.nodes.map(({ node }) => node) ?? []);
const whyNoChange = computed(() => whyNotNow('edit-storage', cluster.id));
const mayChange = computed(() => whyNoChange.value === null && answering.value.length > 0);
const places = (storage: ShownStorage) => placesOf(storage, proofs.get(storage.id) ?? null, nodes.value.length);
const targets = computed(() =>
  storages.value.flatMap((storage) =>
    places(storage).flatMap((place) => (place.state === 'active' ? [{ storage, place }] : [])),
  ),
);
const downloads = computed(() =>
  fleet.operations.filter(
    ({ clusterId, kind, state }) => kind === 'download-image' && state === 'running' && clusterId === cluster.id,
  ),
);

type Asked =
  | { readonly kind: 'image' }
  | { readonly kind: 'edit'; readonly storage: ShownStorage | null }
  | { readonly kind: 'remove'; readonly id: string };
const asked = shallowRef<Asked | null>(null);
const ask = (next: Asked): void => void (asked.value = next);
onAsked(
  'add-storage',
  () => ask({ kind: 'edit', storage: null }),
  () => mayChange.value,
);
onAsked(
  'add-image',
  () => ask({ kind: 'image' }),
  () => mayWrite.value && targets.value.length > 0,
);
const remove = (id: string): Promise<void> =>
  changeStorage(cluster.id, answering.value[0] ?? '', { kind: 'remove', id });

function menuOf(storage: ShownStorage): MenuEntry[] {
  const { id, isShared, kind } = storage;
  if (!isOurs.value || kind === 'unsupported') return [];
  const item = { kind: 'item', disabled: !mayChange.value, ...disabledBecause(whyNoChange.value) } as const;
  const entries: (MenuEntry | false)[] = [
    { ...item, text: 'Edit…', icon: Pencil, run: () => ask({ kind: 'edit', storage }) },
    isShared &&
      kind === 'usable' && {
        ...item,
        text: 'Verify shared access',
        icon: RefreshCw,
        run: () => void prove(storage),
      },
    id !== 'local' && {
      ...item,
      text: 'Remove…',
      icon: Trash2,
      danger: true,
      run: () => ask({ kind: 'remove', id }),
    },
  ];
  return entries.filter((entry) => entry !== false);
}
</script>

<template>
  <ScreenFrame title="Storage" :subtitle="isOurs ? '' : 'Proxmox VE manages this storage. This page is read-only.'">
    <template v-if="isOurs" #actions>
      <GuardedButton
        :icon="Plus"
        :disabled="!mayChange"
        :why="whyNoChange"
        @click="ask({ kind: 'edit', storage: null })"
        >Add storage…</GuardedButton
      >
      <GuardedButton
        v-if="cluster.capabilities.realMachines"
        :icon="Download"
        variant="primary"
        :disabled="targets.length === 0"
        :why="whyNotNow('write-storage', cluster.id)"
        @click="ask({ kind: 'image' })"
      >
        Add an image…
      </GuardedButton>
    </template>
    <Loading v-if="known === null && error === null" text="Loading the storage list" />
    <EmptyState
      v-else-if="storages.length === 0"
      :icon="ServerCrash"
      title="Could not load the storage list"
      tone="bad"
    >
      <p v-for="sentence in error === null ? known?.notes.slice(0, 3) : [error]" :key="sentence">{{ sentence }}</p>
      <p>{{ PAGE_ASKS_AGAIN }}</p>
    </EmptyState>
    <div v-else class="page full-height" tabindex="0" role="group" aria-label="Storage">
      <div class="stack">
        <Banner v-if="error !== null" tone="warn">This list is outdated: {{ error }}</Banner>
        <Banner v-for="sentence in known?.notes" :key="sentence" tone="warn">{{ sentence }}</Banner>
        <Banner v-for="{ id, steps, title } in downloads" :key="id" tone="accent" data-testid="download">
          <strong>{{ title }}</strong>
          <p class="muted">{{ steps.at(-1)?.output.at(-1) }}</p>
          <template #action>
            <Button size="s" @click="backend.cancel(id)">Cancel</Button>
          </template>
        </Banner>
        <StorageCard
          v-for="storage in storages"
          :key="storage.id"
          :cluster-id="cluster.id"
          :storage="storage"
          :places="places(storage)"
          :proof="proofs.has(storage.id) ? (proofs.get(storage.id) ?? 'proving') : null"
          :menu="menuOf(storage)"
          :version="version"
        />
      </div>
    </div>
    <ImageDialog
      v-if="asked?.kind === 'image'"
      :cluster-id="cluster.id"
      :targets="targets"
      :available="known?.available ?? []"
      @uploaded="refresh()"
      @close="asked = null"
    />
    <StorageDialog
      v-else-if="asked?.kind === 'edit'"
      :cluster-id="cluster.id"
      :storage="asked.storage"
      :nodes="nodes"
      :answering="answering"
      @close="asked = null"
    />
    <ActionDialog
      v-else-if="asked?.kind === 'remove'"
      :title="`Remove ${asked.id}?`"
      action="Remove"
      variant="danger"
      :act="remove.bind(null, asked.id)"
      @close="asked = null"
    >
      <p>
        The nodes will stop using this storage, but its files are not deleted. A storage cannot be removed while a guest
        is using it.
      </p>
    </ActionDialog>
  </ScreenFrame>
</template>

<style scoped>
.page {
  padding: var(--gap-5) var(--gap-6);
  overflow-y: auto;
  outline-offset: -2px;
}
</style>
