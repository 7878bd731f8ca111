<script setup lang="ts">
import { ref } from 'vue';

/** Accepts a dropped file. `transfer` can be read only until the listener first awaits. */
defineProps<{ hint: string }>();
const emit = defineEmits<{ take: [file: File, transfer: DataTransfer] }>();
const over = ref(false);

const hasFiles = (event: DragEvent): boolean => event.dataTransfer?.types.includes('Files') === true;

function drag(event: DragEvent): void {
  if (!hasFiles(event)) return;
  event.preventDefault();
  over.value = true;
}

function drop(event: DragEvent): void {
  if (!hasFiles(event)) return;
  event.preventDefault();
  event.stopPropagation();
  over.value = false;
  const file = event.dataTransfer?.files[0];
  if (file !== undefined && event.dataTransfer !== null) emit('take', file, event.dataTransfer);
}
</script>

<template>
  <div
    class="area"
    data-testid="drop-area"
    @dragenter.capture="drag"
    @dragover.capture="drag"
    @dragleave="over = false"
    @drop.capture="drop"
  >
    <slot />
    <p v-if="over" class="hint">{{ hint }}</p>
  </div>
</template>

<style scoped>
.area {
  position: relative;
  display: flex;
  flex-direction: column;
  height: 100%;
}

.hint {
  position: absolute;
  inset: var(--gap-4);
  z-index: 20;
  display: grid;
  place-items: center;
  border: 2px dashed var(--accent-line);
  border-radius: var(--radius-3);
  background: color-mix(in srgb, var(--accent-soft) 92%, transparent);
  color: var(--accent);
  font: var(--type-l);
  pointer-events: none;
}
</style>
