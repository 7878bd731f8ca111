<script setup lang="ts">
import { Camera, ClipboardPaste, FileText } from '@lucide/vue';
import { computed, ref } from 'vue';
import { listed } from '../../agent/core/conf/named-node.ts';
import { backend } from '../shared/connection/backend.ts';
import { useDrafts } from '../shared/drafts/store.ts';
import { captureOf } from '../shared/routing/address.ts';
import { goTo, route } from '../shared/routing/route.ts';
import { chooseFiles, pasting } from '../shared/stores/intake.ts';
import { dropped } from '../features/timeline/dropped-logs.ts';
import { useDialogs } from '../shared/stores/dialogs.ts';
import Menu, { type MenuEntry } from '../shared/ui/Menu.vue';
import { useFleet } from '../shared/stores/fleet.ts';
import { useToasts } from '../shared/stores/toasts.ts';
import Button from '../shared/ui/Button.vue';
import Dialog from '../shared/ui/Dialog.vue';
import { saveFile } from '../shared/ui/save-file.ts';
import { duration, moment } from '../shared/words/time.ts';

/** Marks the shown cluster as a capture. */
const fleet = useFleet();
const toasts = useToasts();

/** The script takes some seconds on each node, and people run it on one after the other. */
const SAME_TIME_MS = 120_000;

const missing = computed(
  () => fleet.cluster?.members.flatMap(({ hostId, name }) => (hostId === null ? name : [])) ?? [],
);
const partial = computed(() => fleet.capture?.partial);
/** A pvereport has about fifty sections without a reader. */
const isBrief = computed(() => (partial.value?.notes.join(' ').length ?? 0) <= 160);
const showsNotes = ref(false);
const remarks = computed(() => {
  if (partial.value !== undefined) {
    const { date, hasConf, sources } = partial.value;
    return [
      `From ${listed(sources)}${date === null ? '' : ` of ${date}`}${hasConf ? '' : ', without corosync.conf'}.`,
      'What it lacks is unknown, and it offers no repair.',
      ...(isBrief.value ? partial.value.notes : []),
    ].join(' ');
  }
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

const listAdditions = (addTo: string): MenuEntry[] => [
  { kind: 'item', text: 'Files…', icon: FileText, run: () => chooseFiles({ wanted: 'capture', addTo }) },
  {
    kind: 'item',
    text: 'Pasted text…',
    icon: ClipboardPaste,
    run: () => (pasting.value = { wanted: 'capture', addTo }),
  },
  { kind: 'item', text: 'Get the capture script…', icon: Camera, run: () => useDialogs().open({ kind: 'capture' }) },
];
const hasLogs = computed(() => dropped.value?.captureId === fleet.capture?.id && route.value.rest !== 'files');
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
      <strong>{{ partial ? 'Partial capture.' : `Capture of ${moment(fleet.capture.lastMs)}.` }}</strong>{{ ' ' }}
      <span v-if="fleet.capture.alteration !== null">{{ fleet.capture.alteration }}</span>
      <span v-else class="muted">{{ remarks }}</span>
    </p>
    <Button v-if="hasLogs" size="s" @click="goTo({ screen: 'timeline', rest: 'files' })">Show its logs</Button>
    <Button v-if="!isBrief" size="s" @click="showsNotes = true">Unused parts…</Button>
    <Menu v-if="partial" :entries="() => listAdditions(fleet.capture?.id ?? '')">
      <Button size="s" data-testid="add-to-capture">Add…</Button>
    </Menu>
    <Button v-else-if="missing.length > 0" size="s" @click="chooseFiles({ wanted: 'capture' })">Add files…</Button>
    <Button size="s" data-testid="close-capture" @click="edits.length > 0 ? (isAsking = true) : close(fleet.capture.id)"
      >Close capture</Button
    >
    <Dialog v-if="showsNotes" title="Unused parts" :width="640" data-testid="capture-notes" @close="showsNotes = false">
      <p v-for="note in partial?.notes" :key="note" class="note">{{ note }}</p>
      <template #actions>
        <Button @click="showsNotes = false">Close</Button>
      </template>
    </Dialog>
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

.note + .note {
  margin-top: var(--gap-3);
}

.altered {
  border-bottom-color: var(--warn-line);
  background: var(--warn-soft);
}
</style>
