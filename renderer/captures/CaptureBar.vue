<script setup lang="ts">
import { Camera } from '@lucide/vue';
import { computed, onScopeDispose } from 'vue';
import { listed } from '../../agent/conf/named-node.ts';
import { backend } from '../connection/backend.ts';
import { useDialogs } from '../stores/dialogs.ts';
import { useFleet } from '../stores/fleet.ts';
import { useToasts } from '../stores/toasts.ts';
import Button from '../ui/Button.vue';
import { duration, moment } from '../words/time.ts';
import { chooseCaptureFiles, openCaptureFiles } from './captures.ts';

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

const close = (id: string): Promise<boolean> =>
  toasts.attempt('Could not close the capture', () => backend.closeCapture(id));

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
    <Button size="s" data-testid="close-capture" @click="close(fleet.capture.id)">Close capture</Button>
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
