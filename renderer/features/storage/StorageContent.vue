<script setup lang="ts">
import { ref, shallowRef, watch } from 'vue';
import type { StoredVolume } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import Banner from '../../shared/ui/Banner.vue';
import Button from '../../shared/ui/Button.vue';
import Loading from '../../shared/ui/Loading.vue';
import { bytes, shortDate } from '../../shared/words/time.ts';
import { asSentence, contentWords } from './storage-facts.ts';

/** What is on a storage of one node. It is read again when `version` changes. */
const { clusterId, id, node, version } = defineProps<{
  clusterId: string;
  node: string;
  id: string;
  version: number;
}>();
const volumes = shallowRef<readonly StoredVolume[] | null>(null);
const limit = ref(100);
const { error, runLatest } = useCall();
watch(
  () => version,
  () => runLatest(async () => void (volumes.value = await backend.storageContent(clusterId, node, id))),
  { immediate: true },
);

const COLUMNS = { name: 'Name', content: 'Content', guest: 'Guest', size: 'Size', changed: 'Modified' };
</script>

<template>
  <div class="volumes stack-2">
    <Banner v-if="error !== null" tone="bad">{{ asSentence(error) }}</Banner>
    <Loading v-else-if="volumes === null" />
    <p v-else-if="volumes.length === 0" class="muted">This storage is empty.</p>
    <template v-else>
      <table class="full-table" :aria-label="`Content of ${id}`">
        <thead>
          <tr class="faint small-text">
            <th v-for="(text, column) in COLUMNS" :key="column" scope="col" :class="column">{{ text }}</th>
          </tr>
        </thead>
        <tbody>
          <tr v-for="one in volumes.slice(0, limit)" :key="one.volume">
            <td class="mono breaks">{{ one.volume }}</td>
            <td class="muted">{{ contentWords(one.content) }}</td>
            <td class="muted">{{ one.vmid }}</td>
            <td class="size">{{ one.format === 'subvol' && one.size === 0 ? '' : bytes(one.size) }}</td>
            <td class="changed muted">{{ one.changedMs > 0 ? shortDate(one.changedMs) : '' }}</td>
          </tr>
        </tbody>
      </table>
      <div v-if="volumes.length > limit">
        <Button size="s" @click="limit = Infinity">Show all {{ volumes.length }}</Button>
      </div>
    </template>
  </div>
</template>

<style scoped>
.volumes {
  padding: 0 var(--gap-4) var(--gap-3) calc(var(--gap-4) + 16px + var(--gap-3));
}

th,
td {
  padding: var(--gap-1) var(--gap-3) var(--gap-1) 0;
  font-weight: 400;
  text-align: left;
}

.size,
.changed {
  font-variant-numeric: tabular-nums;
  text-align: right;
  white-space: nowrap;
}

.changed {
  padding-right: 0;
}
</style>
