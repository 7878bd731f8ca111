<script setup lang="ts">
import { FileUp } from '@lucide/vue';
import { onScopeDispose, ref } from 'vue';
import { isCapture } from '../captures/captures.ts';
import { claimDropped, readUpload } from '../configuration/document/file-access.ts';
import { asUnixText } from '../configuration/document/file-format.ts';
import { DEFAULT_NAME, LOCAL_FILE, looksLikeConf, useLocalConf } from '../configuration/local-file.ts';
import { route } from '../routing/route.ts';
import { useFleet } from '../stores/fleet.ts';
import { isPasting, openFiles, openText, takeDrop } from './dropped-logs.ts';
import PasteLogs from './PasteLogs.vue';
import { isDialogOpen } from '../ui/shortcuts.ts';

/** Takes log files that are dropped anywhere on the window, and text that is pasted on the Timeline. A corosync.conf goes to its editor. */
const fleet = useFleet();
const localConf = useLocalConf();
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
  const { files, items } = event.dataTransfer;
  const [file] = files;
  const isOneFile = file !== undefined && files.length === 1 && items[0]?.webkitGetAsEntry()?.isDirectory !== true;
  if (isOneFile) void takeFile(file, event.dataTransfer);
  else takeDrop(event.dataTransfer);
}

async function takeFile(file: File, transfer: DataTransfer): Promise<void> {
  const claimed = claimDropped(file, transfer);
  // A log may be too large for a corosync.conf, or packed.
  if (await isCapture(file)) return openFiles([file]);
  const isConf =
    /corosync.*\.conf$/i.test(file.name) || looksLikeConf((await readUpload(file).catch(() => null))?.text ?? '');
  if (isConf) await localConf.open(claimed);
  else openFiles([file]);
}

function paste({ clipboardData, target }: ClipboardEvent): void {
  const text = clipboardData?.getData('text/plain') ?? '';
  const isField = target instanceof Element && target.closest('input, textarea, .monaco-editor') !== null;
  if (isField || isDialogOpen() || text.trim() === '') return;
  const { rest, screen } = route.value;
  const isForFile = fleet.cluster === null || (screen === 'configuration' && rest === LOCAL_FILE);
  // The empty editor takes any text, and says what is wrong with it.
  const isAwaited = screen === 'configuration' && localConf.document === null;
  if (screen === 'timeline') openText(text);
  else if (isForFile && (isAwaited || looksLikeConf(text)))
    void localConf.openText({ name: DEFAULT_NAME, text: asUnixText(text) });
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
    <FileUp class="icon" aria-hidden="true" />Drop logs, a support bundle, a capture or a corosync.conf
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
