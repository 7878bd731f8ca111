<script setup lang="ts">
import { ref, useId, watch } from 'vue';
import type { Result } from '../../../agent/core/result.ts';
import TextInput from '../../ui/TextInput.vue';

/** A field that edits the text at each key. An invalid value stays in the field with its error, and leaves the text alone. */
const { text, value, edit } = defineProps<{
  text: string;
  value: string;
  label: string;
  edit: (text: string, typed: string) => Result<string, string>;
}>();
const emit = defineEmits<{ edit: [text: string] }>();
const id = useId();

const entered = ref(value);
const error = ref<string | null>(null);
/** Each key edits the text from before the first one, so that a half-typed value leaves no trace. */
let base = text;
let emitted = text;
watch(
  () => text,
  () => {
    if (text === emitted) return;
    base = text;
    emitted = text;
    entered.value = value;
    error.value = null;
  },
);

function type(typed: string): void {
  entered.value = typed;
  const edited = edit(base, typed.trim());
  error.value = edited.ok ? null : edited.error;
  emitted = edited.ok ? edited.value : base;
  if (emitted !== text) emit('edit', emitted);
}
</script>

<template>
  <div class="stack-1">
    <TextInput
      :model-value="entered"
      :aria-label="label"
      :aria-invalid="error !== null"
      :aria-describedby="error === null ? undefined : id"
      @update:model-value="type"
    />
    <p v-if="error !== null" :id="id" class="error small-text breaks" role="alert">{{ error }}</p>
  </div>
</template>

<style scoped>
.error {
  color: var(--bad);
}
</style>
