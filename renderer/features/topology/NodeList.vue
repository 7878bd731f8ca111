<script setup lang="ts">
import { SearchX } from '@lucide/vue';
import { computed, ref } from 'vue';
import Button from '../../shared/ui/Button.vue';
import EmptyState from '../../shared/ui/EmptyState.vue';
import SearchField from '../../shared/ui/SearchField.vue';
import SortableHead, { type Column, type Order } from '../../shared/ui/SortableHead.vue';
import NodeRow from './NodeRow.vue';
import { matching, sorted, type NodeFacts, type SortKey } from '../diagram/node-facts.ts';

const { nodes, selected, failing } = defineProps<{
  nodes: readonly NodeFacts[];
  selected: number | null;
  failing: readonly number[];
}>();
const emit = defineEmits<{ select: [nodeId: number, event: MouseEvent]; more: [event: MouseEvent] }>();

const NUMBER = { className: 'number', fromLargest: true } as const;
const COLUMNS: readonly Column<SortKey>[] = [
  { key: 'name', text: 'Node' },
  { key: 'state', text: 'State' },
  { key: null, text: '' },
  { key: 'latencyUs', text: 'Latency', ...NUMBER },
  { key: 'cpu', text: 'CPU', ...NUMBER },
  { key: 'memory', text: 'Memory', ...NUMBER },
  { key: 'guests', text: 'Guests', ...NUMBER },
  { key: null, text: '' },
];

/** In CSS pixels. The column of names is as wide as the longest one, up to this. */
const WIDEST_NAME = 320;
const CHARACTER = 9;
const nameWidth = computed(
  () => `${Math.min(WIDEST_NAME, Math.max(...nodes.map(({ name }) => name.length), 0) * CHARACTER)}px`,
);

const search = ref('');
const order = ref<Order<SortKey>>({ key: 'state', descending: false });
const shown = computed(() => sorted(matching(nodes, search.value), order.value.key, order.value.descending));
</script>

<template>
  <div class="list" :style="{ '--name': nameWidth }">
    <SearchField
      v-model="search"
      class="search"
      label="Search nodes"
      placeholder="Name, address, state…"
      :found="shown.length"
      :all="nodes.length"
      input-test-id="search-nodes"
    />
    <slot />
    <div class="table" role="table" aria-label="Nodes" :aria-rowcount="shown.length + 1" data-testid="node-list">
      <SortableHead v-model="order" :columns="COLUMNS" />
      <NodeRow
        v-for="node in shown"
        :key="node.nodeId"
        :node="node"
        :selected="selected === node.nodeId"
        :failing="failing.includes(node.nodeId)"
        @select="emit('select', node.nodeId, $event)"
        @more="emit('more', $event)"
      />
    </div>
    <EmptyState v-if="shown.length === 0" :icon="SearchX" title="No matching nodes">
      No name, address or state contains “{{ search }}”.
      <template #action><Button @click="search = ''">Clear search</Button></template>
    </EmptyState>
  </div>
</template>

<style scoped>
.list {
  --columns: minmax(110px, var(--name)) 90px minmax(60px, 1fr) 64px 52px 64px 56px 24px;

  height: 100%;
  padding: 0 var(--gap-6) var(--gap-4);
  overflow-y: auto;
}

/* The words stand below the state. */
@media (max-width: 1150px) {
  .list {
    --columns: minmax(110px, var(--name)) minmax(110px, 1fr) 64px 52px 64px 56px 24px;
  }

  .list :deep([role='row'] > [role='columnheader']:nth-child(3)) {
    display: none;
  }
}

/* The details of a node have the words. */
@media (max-width: 760px) {
  .list {
    --columns: minmax(110px, 1fr) 90px 64px 44px 60px 50px 24px;

    height: auto;
    padding-inline: var(--gap-4);
  }

  .list :deep([role='row'] > :nth-child(3)) {
    display: none;
  }
}

.search {
  max-width: 340px;
  padding-top: var(--gap-4);
}
</style>
