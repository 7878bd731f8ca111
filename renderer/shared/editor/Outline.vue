<script setup lang="ts">
import { computed } from 'vue';
import type { OutlineItem } from '../../../agent/core/conf/index.ts';

/** The sections of the file. A click moves the cursor there. */
const { items } = defineProps<{ items: readonly OutlineItem[] }>();
const emit = defineEmits<{ reveal: [line: number] }>();

const rows = computed(() => {
  const flat = (of: readonly OutlineItem[], depth: number): { item: OutlineItem; depth: number }[] =>
    of.flatMap((item) => [{ item, depth }, ...flat(item.children, depth + 1)]);
  return flat(items, 0);
});
</script>

<template>
  <ul class="stack-0" data-testid="conf-outline">
    <li v-for="{ item, depth } in rows" :key="`${item.line} ${item.name}`">
      <button
        type="button"
        class="row"
        :style="{ paddingLeft: `${8 + depth * 14}px` }"
        @click="emit('reveal', item.line)"
      >
        <span :class="{ strong: item.kind === 'section' && depth === 0 }">{{ item.name }}</span>
        <span class="faint truncate small-text">{{ item.detail }}</span>
      </button>
    </li>
    <li v-if="rows.length === 0" class="faint truncate small-text">No sections.</li>
  </ul>
</template>

<style scoped>
.row {
  display: flex;
  align-items: baseline;
  justify-content: space-between;
  gap: var(--gap-3);
  width: 100%;
  padding: 3px 8px;
  border: 0;
  border-radius: var(--radius-1);
  background: transparent;
  color: inherit;
  font: inherit;
  text-align: left;
  cursor: pointer;
}

.row:hover {
  background: var(--surface-hover);
}

.strong {
  font-weight: 600;
}
</style>
