<script setup lang="ts">
import { FileUp } from '@lucide/vue';
import { onScopeDispose, ref } from 'vue';
import { route } from '../routing/route.ts';
import { takeDrop } from './dropped-logs.ts';

/** Takes log files that are dropped anywhere on the window. */
const over = ref(false);

/** Two pages and some dialogs take files for themselves. */
const isMine = ({ dataTransfer }: DragEvent): boolean =>
  dataTransfer?.types.includes('Files') === true &&
  !['configuration', 'files'].includes(route.value.screen) &&
  document.querySelector('[role="dialog"][data-state="open"]') === null;

function drag(event: DragEvent): void {
  over.value = isMine(event);
  if (over.value) event.preventDefault();
}

function drop(event: DragEvent): void {
  over.value = false;
  if (!isMine(event) || event.dataTransfer === null) return;
  event.preventDefault();
  takeDrop(event.dataTransfer);
}

const listening = new AbortController();
const options = { signal: listening.signal };
window.addEventListener('dragenter', drag, options);
window.addEventListener('dragover', drag, options);
window.addEventListener('dragleave', ({ relatedTarget }) => (over.value &&= relatedTarget !== null), options);
window.addEventListener('drop', drop, options);
onScopeDispose(() => listening.abort());
</script>

<template>
  <p v-if="over" class="hint title-l" data-testid="log-drop">
    <FileUp class="icon" aria-hidden="true" />Drop log files, a folder or a report to have them explained
  </p>
</template>

<style scoped>
.hint {
  position: fixed;
  inset: var(--gap-3);
  z-index: 40;
  display: flex;
  align-items: center;
  justify-content: center;
  gap: var(--gap-3);
  border: 1.5px dashed var(--accent);
  border-radius: var(--radius-4);
  background: color-mix(in oklab, var(--ground) 92%, transparent);
  color: var(--accent);
  pointer-events: none;
}
</style>
