<script setup lang="ts">
import { Camera } from '@lucide/vue';
import { computed, onScopeDispose, ref } from 'vue';
import { listed } from '../../agent/core/conf/named-node.ts';
import { backend } from '../connection/backend.ts';
import { useDrafts } from '../drafts/store.ts';
import { captureOf } from '../routing/address.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { useFleet } from '../stores/fleet.ts';
import { useToasts } from '../stores/toasts.ts';
import Button from '../ui/Button.vue';
import Dialog from '../ui/Dialog.vue';
import { saveFile } from '../ui/save-file.ts';
import { duration, moment } from '../words/time.ts';
import { chooseCaptureFiles, openCaptureFiles } from '../captures/captures.ts';

/** Marks the shown cluster as a capture. It also takes the `.capture` files that are dropped on any screen or dialog. */
const fleet = useFleet();
const toasts = useToasts();

/** The script takes some seconds on each node, and people run it on one after the other. */
const SAME_TIME_MS = 120_000;

const missing = computed(
  () => fleet.cluster?.members.flatMap(({ hostId, name }) => (hostId === null ? name : [])) ?? [],
);
const remarks = computed(() => {
  const spreadMs = fleet.capture === null ? 0 : fleet.capture.lastMs - fleet.capture.firstMs;
  return [
    'Not live, and nothing can be changed.',
    ...(missing.value.length > 0 ? [`Not captured: ${listed(missing.value)}.`] : []),
    ...(spreadMs > SAME_TIME_MS ? [`The nodes were captured ${duration(spreadMs)} apart, so they may disagree.`] : []),
  ].join(' ');
});

/** A capture gets a new id each time that it is opened, so its drafts end with it. */
const drafts = useDrafts();
const edits = computed(() => drafts.all.filter(({ cluster }) => captureOf(cluster) === fleet.capture?.id));
const isAsking = ref(false);

async function close(id: string): Promise<void> {
  const keys = edits.value.map(({ key }) => key);
  isAsking.value = false;
  if (await toasts.attempt('Could not close the capture', () => backend.closeCapture(id)))
    for (const key of keys) drafts.remove(key);
}

/** The capture stays open, because the user can still cancel the download. */
function saveEdits(): void {
  for (const { text } of edits.value) saveFile('corosync.conf', new Blob([text]));
}

function drop(event: DragEvent): void {
  const files = [...(event.dataTransfer?.files ?? [])];
  if (!files.some(({ name }) => name.endsWith('.capture')) && !isAwaited()) return;
  event.preventDefault();
  event.stopPropagation();
  // The other drop targets hide their hints at this event.
  event.target?.dispatchEvent(new DragEvent('dragleave', { bubbles: true }));
  void openCaptureFiles(files);
}

const isAwaited = (): boolean => useDialogs().current?.kind === 'capture';

const listening = new AbortController();
const options = { signal: listening.signal, capture: true };
window.addEventListener('dragover', (event) => isAwaited() && event.preventDefault(), options);
window.addEventListener('drop', drop, options);
onScopeDispose(() => listening.abort());
</script>

<template>
  <div
    v-if="fleet.capture !== null"
    class="bar row-2"
    :class="{ altered: fleet.capture.alteration !== null }"
    role="status"
    data-testid="capture-bar"
  >
    <Camera class="icon icon-14" aria-hidden="true" />
    <p class="fills">
      <strong>Capture of {{ moment(fleet.capture.lastMs) }}.</strong>{{ ' ' }}
      <span v-if="fleet.capture.alteration !== null">{{ fleet.capture.alteration }}</span>
      <span v-else class="muted">{{ remarks }}</span>
    </p>
    <Button v-if="missing.length > 0" size="s" @click="chooseCaptureFiles()">Add files…</Button>
    <Button size="s" data-testid="close-capture" @click="edits.length > 0 ? (isAsking = true) : close(fleet.capture.id)"
      >Close capture</Button
    >
    <Dialog v-if="isAsking" title="Close the capture?" data-testid="close-capture-dialog" @close="isAsking = false">
      <p>Your edit of corosync.conf is discarded with the capture. Save it as a file if you still need it.</p>
      <template #actions>
        <Button variant="ghost" @click="saveEdits()">Save as file…</Button>
        <span class="fills"></span>
        <Button @click="isAsking = false">Cancel</Button>
        <Button variant="danger" @click="close(fleet.capture.id)">Discard and close</Button>
      </template>
    </Dialog>
  </div>
</template>

<style scoped>
.bar {
  flex: none;
  min-height: 40px;
  padding: 6px var(--gap-6);
  border-bottom: 1px solid var(--accent-line);
  background: var(--accent-soft);
}

.altered {
  border-bottom-color: var(--warn-line);
  background: var(--warn-soft);
}
</style>
