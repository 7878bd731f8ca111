<script lang="ts">
export interface Column<Key extends string> {
  /** Null when the list cannot be sorted by it. */
  readonly key: Key | null;
  readonly text: string;
  readonly className?: string;
  /** Large numbers are what one looks for, so they come first. */
  readonly fromLargest?: true;
}
export interface Order<Key extends string> {
  readonly key: Key;
  readonly descending: boolean;
}
</script>

<script setup lang="ts" generic="Key extends string">
import { ArrowDown, ArrowUp } from '@lucide/vue';

/** The names of the columns. A click sorts by one, and a second click turns the order round. The slot is for a first cell. */
defineProps<{ columns: readonly Column<Key>[] }>();
const order = defineModel<Order<Key>>({ required: true });

function sortBy(key: Key, fromLargest = false): void {
  const isSame = order.value.key === key;
  order.value = { key, descending: isSame ? !order.value.descending : fromLargest };
}
const direction = (key: Key | null): 'ascending' | 'descending' | undefined =>
  key !== order.value.key ? undefined : order.value.descending ? 'descending' : 'ascending';
</script>

<template>
  <div class="head" role="row">
    <slot />
    <span
      v-for="({ key, text, className, fromLargest }, index) in columns"
      :key="index"
      role="columnheader"
      :aria-sort="direction(key)"
      :class="className"
    >
      <button v-if="key !== null" type="button" class="sort" @click="sortBy(key, fromLargest)">
        {{ text }}
        <ArrowUp v-if="direction(key) === 'ascending'" class="icon-12" aria-hidden="true" />
        <ArrowDown v-else-if="direction(key) === 'descending'" class="icon-12" aria-hidden="true" />
      </button>
    </span>
  </div>
</template>

<style scoped>
.head {
  position: sticky;
  top: 0;
  z-index: 1;
  display: grid;
  grid-template-columns: var(--columns);
  gap: 0 var(--gap-3);
  padding: var(--gap-3) var(--gap-2) var(--gap-1);
  border-bottom: 1px solid var(--line-strong);
  background: var(--ground);
  color: var(--text-muted);
  font: var(--type-s);
}

.sort {
  display: inline-flex;
  align-items: center;
  gap: 2px;
  padding: 0;
  border: 0;
  background: none;
  white-space: nowrap;
  cursor: pointer;
}

.sort:hover {
  color: var(--text);
}

.number {
  text-align: right;
}
</style>
