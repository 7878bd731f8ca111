<script setup lang="ts">
import { useId } from 'vue';

const {
  label,
  hint = '',
  error = null,
} = defineProps<{
  label: string;
  hint?: string;
  /** The validation error as a sentence; null when the value is valid. */
  error?: string | null;
}>();
const id = useId();
</script>

<template>
  <div class="field" :class="{ wrong: error !== null }">
    <label class="label" :for="id">{{ label }}</label>
    <slot :id="id" :described-by="error !== null || hint !== '' ? `${id}-note` : undefined" :invalid="error !== null" />
    <p v-if="error !== null" :id="`${id}-note`" class="error faint small-text">{{ error }}</p>
    <p v-else-if="hint !== ''" :id="`${id}-note`" class="faint small-text">{{ hint }}</p>
  </div>
</template>

<style scoped>
.field {
  display: flex;
  flex-direction: column;
  gap: var(--gap-1);
  min-width: 0;
}

.label {
  font: var(--type-s);
  font-weight: 500;
}

.error {
  color: var(--bad);
}
</style>
