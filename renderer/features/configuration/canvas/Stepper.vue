<script setup lang="ts">
import { Minus, Plus } from '@lucide/vue';
import { ref, watch } from 'vue';
import { wholeNumber } from '../../../../agent/core/conf/model.ts';
import TextInput from '../../../shared/ui/TextInput.vue';

/** A whole number that is typed, or counted up and down by its buttons and the arrow keys. */
const {
  value,
  standard,
  max = Number.MAX_SAFE_INTEGER,
} = defineProps<{
  /** As the file has it; '' without the line. */
  value: string;
  /** The value without the line. */
  standard: number;
  max?: number;
  label: string;
}>();
const emit = defineEmits<{ set: [value: string]; done: [] }>();

/** The file keeps its line while the field is empty. */
const entered = ref(value);
watch(
  () => value,
  (now) => {
    if (now !== entered.value.trim()) entered.value = now;
  },
);

function type(text: string): void {
  entered.value = text;
  if (text.trim() !== '') emit('set', text);
}

function leave(): void {
  if (entered.value.trim() === '' && value !== '') emit('set', '');
}

const step = (by: number): void =>
  emit('set', String(Math.min(max, Math.max(0, (wholeNumber(value) ?? standard) + by))));
</script>

<template>
  <span class="row-1">
    <button type="button" class="step" tabindex="-1" :aria-label="`${label}: one less`" @click="step(-1)">
      <Minus class="icon-14" aria-hidden="true" />
    </button>
    <TextInput
      class="number"
      mono
      inputmode="numeric"
      :model-value="entered"
      :placeholder="String(standard)"
      :aria-label="label"
      @update:model-value="type"
      @blur="leave()"
      @keydown.enter.prevent="emit('done')"
      @keydown.up.prevent="step(1)"
      @keydown.down.prevent="step(-1)"
    />
    <button type="button" class="step" tabindex="-1" :aria-label="`${label}: one more`" @click="step(1)">
      <Plus class="icon-14" aria-hidden="true" />
    </button>
  </span>
</template>

<style scoped>
.row-1 > .number {
  width: 44px;
  height: 26px;
  padding: 0 2px;
  text-align: center;
}

.step {
  display: grid;
  place-items: center;
  width: 26px;
  height: 26px;
  padding: 0;
  border: 1px solid var(--line-strong);
  border-radius: var(--radius-2);
  background: var(--surface);
  color: var(--text-muted);
  cursor: pointer;
}

.step:hover {
  background: var(--surface-hover);
  color: var(--text);
}
</style>
