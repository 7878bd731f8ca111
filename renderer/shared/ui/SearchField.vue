<script setup lang="ts">
import { useTemplateRef } from 'vue';

/** Filters the list of a page. `/` goes to the first search field of any page. Escape empties it, then leaves it. */
defineProps<{
  label: string;
  placeholder: string;
  /** How many of all entries match. */
  found: number;
  all: number;
  inputTestId: string;
}>();
const search = defineModel<string>({ required: true });

const input = useTemplateRef<HTMLInputElement>('input');

function leave(): void {
  if (search.value === '') input.value?.blur();
  search.value = '';
}
</script>

<template>
  <label class="search">
    <input
      ref="input"
      v-model="search"
      type="search"
      :placeholder="placeholder"
      :aria-label="label"
      :data-testid="inputTestId"
      @keydown.esc.stop="leave()"
    />
    <kbd v-if="search === ''" aria-hidden="true">/</kbd>
    <span v-else class="found">{{ found }} of {{ all }}</span>
  </label>
</template>

<style scoped>
.search {
  position: relative;
  display: block;
}

input {
  width: 100%;
  height: 32px;
  padding: 0 76px 0 10px;
  border: 1px solid var(--line-control);
  border-radius: var(--radius-2);
  background: var(--surface);
}

input::-webkit-search-cancel-button {
  display: none;
}

kbd,
.found {
  position: absolute;
  right: var(--gap-2);
  bottom: 7px;
  padding: 0 5px;
  color: var(--text-faint);
  font: var(--type-xs);
}

kbd {
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-1);
}
</style>
