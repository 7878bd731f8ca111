<script setup lang="ts">
import { computed, ref } from 'vue';
import type { FileOutcome } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useCall } from '../../shared/connection/call.ts';
import Button from '../../shared/ui/Button.vue';
import Dialog from '../../shared/ui/Dialog.vue';
import TextField from '../../shared/ui/TextField.vue';
import { errnoWords, nameFault } from '../../shared/words/file-words.ts';

/** Asks for the path of a new file or folder, or for the new path of one. */
const { hostId, kind, path } = defineProps<{
  hostId: string;
  kind: 'new-file' | 'new-folder' | 'rename';
  /** The entry that is renamed, or the folder of the new entry; '' is /etc/pve. */
  path: string;
}>();
const emit = defineEmits<{ close: []; done: [path: string] }>();

const WORDS = {
  'new-file': { title: 'New file', action: 'Create' },
  'new-folder': { title: 'New folder', action: 'Create' },
  rename: { title: 'Rename or move', action: 'Rename' },
} as const;

const typed = ref(kind === 'rename' || path === '' ? path : `${path}/`);
const asked = ref(false);
const saving = useCall();
const target = computed(() => typed.value.trim().replace(/^\/?etc\/pve\//, ''));
const fault = computed(() => {
  if (target.value === 'corosync.conf') return 'Edit corosync.conf on the Configuration page.';
  if (kind === 'rename' && target.value === path) return 'Enter a different name.';
  return nameFault(target.value);
});

function change(): Promise<FileOutcome> {
  if (kind === 'rename') return backend.renameFile(hostId, path, target.value);
  return kind === 'new-folder'
    ? backend.makeFolder(hostId, target.value)
    : backend.writeFile(hostId, target.value, '', null);
}

async function submit(): Promise<void> {
  asked.value = true;
  if (fault.value !== null) return;
  await saving.run(async () => {
    const outcome = await change();
    if (outcome.kind === 'refused') throw new Error(errnoWords(outcome.errno));
    // A file that was expected not to exist.
    if (outcome.kind === 'changed') throw new Error(errnoWords('EEXIST'));
    emit('done', target.value);
  });
}
</script>

<template>
  <Dialog :title="WORDS[kind].title" :width="520" data-testid="file-name-dialog" @close="emit('close')">
    <form id="file-name" @submit.prevent="submit()">
      <TextField
        v-model="typed"
        label="Path in /etc/pve"
        hint="For example, nodes/pve1/notes.cfg. Missing folders are created."
        :error="saving.error.value ?? (asked ? fault : null)"
        mono
        autofocus
        data-testid="file-name"
      />
    </form>
    <template #actions>
      <Button @click="emit('close')">Cancel</Button>
      <Button variant="primary" type="submit" form="file-name" :busy="saving.busy.value" data-testid="file-name-ok">
        {{ WORDS[kind].action }}
      </Button>
    </template>
  </Dialog>
</template>
