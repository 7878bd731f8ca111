<script setup lang="ts">
import { FileUp } from '@lucide/vue';
import { useEventListener } from '@vueuse/core';
import { ref } from 'vue';
import { MAX_CONF_BYTES } from '../../../agent/core/conf/index.ts';
import { recognizeText } from '../../../agent/core/intake/recognize.ts';
import { claimDropped } from '../configuration/document/file-access.ts';
import { LOCAL_FILE, useLocalConf } from '../configuration/local-file.ts';
import { route } from '../../shared/routing/route.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { handIn, pasting, type Purpose } from '../../shared/stores/intake.ts';
import { isDialogOpen } from '../../shared/ui/shortcuts.ts';
import IntakeDialog from './IntakeDialog.vue';
import { isFolder } from './list-input.ts';
import { intake } from './open-input.ts';
import PasteDialog from './PasteDialog.vue';

/** Takes the files that are dropped anywhere on the window, and the text that is pasted outside a field. */
const fleet = useFleet();
const dialogs = useDialogs();
const localConf = useLocalConf();
const over = ref(false);

/** Other dialogs have their own fields for files, or work that must not be interrupted. */
const isBlocked = (): boolean => isDialogOpen() && dialogs.current?.kind !== 'capture' && intake.value === null;

/** The Files page uploads what is dropped on it. */
const isMine = ({ dataTransfer }: DragEvent): boolean =>
  dataTransfer?.types.includes('Files') === true &&
  (route.value.screen !== 'files' || fleet.capture !== null) &&
  !isBlocked();

function findPurpose(): Purpose {
  const { screen } = route.value;
  if (dialogs.current?.kind === 'capture') return { wanted: 'capture' };
  if (screen === 'timeline') return { wanted: 'logs' };
  return screen === 'configuration' ? { wanted: 'conf' } : {};
}

function drag(event: DragEvent): void {
  over.value = isMine(event);
  if (over.value) event.preventDefault();
}

function drop(event: DragEvent): void {
  over.value = false;
  if (!isMine(event) || event.dataTransfer === null) return;
  // The editor would insert the name of the file.
  event.preventDefault();
  event.stopPropagation();
  // The browser clears dataTransfer when this handler returns, so its contents are copied now.
  const files = [...event.dataTransfer.files];
  const entries = [...event.dataTransfer.items].flatMap((item) => item.webkitGetAsEntry() ?? []);
  const [only] = files.length === 1 ? files : [];
  void handIn(
    entries.some(isFolder)
      ? { kind: 'folders', entries }
      : { kind: 'files', files, ...(only && { claimed: claimDropped(only, event.dataTransfer) }) },
    findPurpose(),
  );
}

function paste({ clipboardData, target }: ClipboardEvent): void {
  const text = clipboardData?.getData('text/plain') ?? '';
  const isField = target instanceof Element && target.closest('input, textarea, .monaco-editor') !== null;
  if (isField || isBlocked() || text.trim() === '') return;
  const { rest, screen } = route.value;
  const { kind } = recognizeText(text.slice(0, MAX_CONF_BYTES));
  const purpose = findPurpose();
  const isForFile = fleet.cluster === null || (screen === 'configuration' && rest === LOCAL_FILE);
  // A stray Ctrl+V opens nothing. The Timeline and the empty editor take any text, and say what is wrong with it.
  const isAwaited = purpose.wanted === 'conf' ? isForFile && localConf.document === null : purpose.wanted !== undefined;
  if (kind === 'conf' && !isForFile && fleet.capture?.partial?.hasConf === false)
    void handIn({ kind: 'text', text }, { addTo: fleet.capture.id });
  else if (isAwaited || (kind === 'conf' ? isForFile : kind !== null)) void handIn({ kind: 'text', text }, purpose);
}

const options = { capture: true };
useEventListener(['dragenter', 'dragover'], drag, options);
useEventListener('dragleave', ({ relatedTarget }) => (over.value &&= relatedTarget !== null), options);
useEventListener('drop', drop, options);
useEventListener('paste', paste);
</script>

<template>
  <!-- Browsers send no pointermove during a drag. If one arrives, the drag was cancelled and the hint must close. -->
  <div v-if="over" class="target" data-testid="log-drop" @pointermove="over = false">
    <p class="hint title-l">
      <FileUp class="icon" aria-hidden="true" />Drop a corosync.conf, captures, reports, logs or an archive
    </p>
  </div>
  <PasteDialog v-if="pasting !== null" :purpose="pasting" @close="pasting = null" />
  <IntakeDialog v-if="intake !== null" :state="intake" />
</template>

<style scoped>
/*
 * Covers the window during a drag, so that the file is always dropped on this element. Otherwise the target could be a line of
 * the editor, and the browser loses the drop if Monaco replaces that line at the same moment.
 */
.target {
  position: fixed;
  inset: 0;
  z-index: 40;
}

.hint {
  position: absolute;
  inset: var(--gap-3);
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
