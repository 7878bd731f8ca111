<script setup lang="ts">
import { FileUp } from '@lucide/vue';
import { onScopeDispose, ref } from 'vue';
import { route } from '../routing/route.ts';
import { isPasting, openText, takeDrop } from './dropped-logs.ts';
import PasteLogs from './PasteLogs.vue';
import { isDialogOpen } from '../ui/shortcuts.ts';

/** Takes log files that are dropped anywhere on the window, and text that is pasted on the Timeline. */
const over = ref(false);

/** Two pages and some dialogs take files for themselves. */
const isMine = ({ dataTransfer }: DragEvent): boolean =>
  dataTransfer?.types.includes('Files') === true &&
  !['configuration', 'files'].includes(route.value.screen) &&
  !isDialogOpen();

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

function paste({ clipboardData, target }: ClipboardEvent): void {
  const text = clipboardData?.getData('text/plain') ?? '';
  const isField = target instanceof Element && target.closest('input, textarea') !== null;
  if (route.value.screen === 'timeline' && !isField && !isDialogOpen() && text.trim() !== '') openText(text);
}

const listening = new AbortController();
const options = { signal: listening.signal };
window.addEventListener('dragenter', drag, options);
window.addEventListener('dragover', drag, options);
window.addEventListener('dragleave', ({ relatedTarget }) => (over.value &&= relatedTarget !== null), options);
window.addEventListener('drop', drop, options);
window.addEventListener('paste', paste, options);
onScopeDispose(() => listening.abort());
</script>

<template>
  <p v-if="over" class="hint title-l" data-testid="log-drop">
    <FileUp class="icon" aria-hidden="true" />Drop log files, a folder or a report to have them explained
  </p>
  <PasteLogs v-if="isPasting" @close="isPasting = false" />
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
