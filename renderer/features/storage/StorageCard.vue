<script setup lang="ts">
import { computed, ref } from 'vue';
import type { SharedProof } from '../../../electron/host/api.ts';
import Badge from '../../shared/ui/Badge.vue';
import Banner from '../../shared/ui/Banner.vue';
import FoldMark from '../../shared/ui/FoldMark.vue';
import Menu, { type MenuEntry } from '../../shared/ui/Menu.vue';
import RowMenuButton from '../../shared/ui/RowMenuButton.vue';
import { bytes } from '../../shared/words/time.ts';
import StorageContent from './StorageContent.vue';
import { asSentence, summaryOf, type StorageLocation, type ShownStorage } from './storage-facts.ts';

const { proof } = defineProps<{
  clusterId: string;
  storage: ShownStorage;
  places: readonly StorageLocation[];
  /** Null when none was asked for. */
  proof: SharedProof | 'proving' | null;
  menu: readonly MenuEntry[];
  version: number;
}>();
const TONES = { proven: 'good', open: 'warn', refuted: 'bad' } as const;
const result = computed(() => (proof === 'proving' ? null : proof));
/** The node whose content is shown. */
const opened = ref<string | null>(null);

/** As df(1) counts: the blocks that are reserved for root are not free. */
const shareOf = ({ free, used }: StorageLocation): number => (used + free === 0 ? 0 : used / (used + free));
const toneOf = (place: StorageLocation): string =>
  shareOf(place) >= 0.98 ? 'bad' : shareOf(place) >= 0.9 ? 'warn' : '';

const SHARING_WORDS = { proven: 'Shared, verified', refuted: 'Not shared', open: 'Shared, not verified' };
</script>

<template>
  <article class="card" :aria-label="storage.id" :data-testid="`storage-${storage.id}`">
    <header class="head row-3">
      <div class="fills">
        <div class="row-2 wraps">
          <h2 class="title-m breaks">{{ storage.id }}</h2>
          <Badge v-if="storage.kind !== 'usable'">{{
            storage.kind === 'disabled' ? 'Disabled' : 'Not supported'
          }}</Badge>
          <Badge v-else-if="result !== null" :tone="TONES[result.verdict]" :title="asSentence(result.sentence)">{{
            SHARING_WORDS[result.verdict]
          }}</Badge>
          <Badge v-else-if="storage.isShared">{{ proof === null ? 'Shared' : 'Shared, verifying' }}</Badge>
        </div>
        <p class="muted small-text breaks">{{ summaryOf(storage) }}</p>
        <p v-if="storage.kind === 'unsupported'" class="muted small-text">
          Only directory and NFS storage is supported. This entry is kept in storage.cfg.
        </p>
        <p v-else-if="storage.kind === 'usable' && places.length === 0" class="muted small-text">
          None of the nodes on which this storage is configured is responding.
        </p>
      </div>
      <Menu v-if="menu.length > 0" :entries="menu"><RowMenuButton :label="`Actions for ${storage.id}`" /></Menu>
    </header>
    <div v-if="result !== null && result.verdict !== 'proven'" class="verdict">
      <Banner :tone="TONES[result.verdict]">
        {{ asSentence(result.sentence) }}
        {{ result.verdict === 'refuted' ? 'Guests with disks on this storage cannot be migrated or added to HA.' : '' }}
      </Banner>
    </div>
    <template v-for="place in places" :key="place.node">
      <div v-if="place.state !== 'active'" class="place">
        <span></span>
        <span class="truncate" :title="place.label">{{ place.label }}</span>
        <span class="why breaks">{{ asSentence(place.why ?? '') }}</span>
      </div>
      <template v-else>
        <button
          type="button"
          class="place"
          :aria-expanded="opened === place.node"
          @click="opened = opened === place.node ? null : place.node"
        >
          <FoldMark :open="opened === place.node" />
          <span class="truncate" :title="place.label">{{ place.label }}</span>
          <span class="meter" aria-hidden="true">
            <i :class="toneOf(place)" :style="{ width: `${100 * shareOf(place)}%` }"></i>
          </span>
          <span class="space muted">{{ bytes(place.free) }} free of {{ bytes(place.total) }}</span>
        </button>
        <StorageContent
          v-if="opened === place.node"
          :id="storage.id"
          :cluster-id="clusterId"
          :node="place.node"
          :version="version"
        />
      </template>
    </template>
  </article>
</template>

<style scoped>
.card {
  overflow: hidden;
  border: 1px solid var(--line);
  border-radius: var(--radius-2);
  background: var(--surface);
}

.head {
  padding: var(--gap-3) var(--gap-4);
}

.verdict {
  padding: 0 var(--gap-4) var(--gap-3);
}

.place {
  display: grid;
  grid-template-columns: 16px minmax(60px, 1fr) minmax(40px, 2fr) minmax(120px, 1.2fr);
  align-items: center;
  gap: var(--gap-3);
  width: 100%;
  padding: var(--gap-2) var(--gap-4);
  border: 0;
  border-top: 1px solid var(--line);
  background: none;
  color: inherit;
  font: inherit;
  text-align: left;
  outline-offset: -2px;
}

button.place:hover {
  background: var(--surface-hover);
  cursor: pointer;
}

.why {
  grid-column: span 2;
  color: var(--bad);
}

.meter {
  height: 6px;
  overflow: hidden;
  border-radius: 3px;
  background: var(--line-strong);
}

.meter i {
  display: block;
  height: 100%;
  background: var(--accent-fill);
}

.meter .warn {
  background: var(--warn);
}

.meter .bad {
  background: var(--bad);
}

.space {
  font-variant-numeric: tabular-nums;
  text-align: right;
}
</style>
