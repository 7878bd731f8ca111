<script setup lang="ts">
import { computed, defineAsyncComponent } from 'vue';
import Button from '../../../shared/ui/Button.vue';
import Dialog from '../../../shared/ui/Dialog.vue';
import { DEFAULT_NAME, useLocalConf } from '../local-file.ts';
import type { FileAnswer, FileQuestion } from './file-actions.ts';

/** The dialogs of the File menu. They can open on any screen. */
const NewConfDialog = defineAsyncComponent(() => import('../NewConfDialog.vue'));
const local = useLocalConf();

interface Prompt {
  readonly title: string;
  readonly text: string;
  /** The last button is the default. */
  readonly buttons: readonly (readonly [
    label: string,
    answer: FileAnswer,
    variant: 'primary' | 'danger' | 'secondary',
  ])[];
}

function promptOf({ detail = '', kind, name }: FileQuestion): Prompt {
  switch (kind) {
    case 'unsaved':
      return {
        title: `Save the changes to ${name}?`,
        text: 'If you do not save them, you can get them back from the File menu only until you close the app.',
        buttons: [
          ['Don’t save', 'discard', 'secondary'],
          ['Save', 'save', 'primary'],
        ],
      };
    case 'downloaded':
      return {
        title: `Was ${name} downloaded?`,
        text: 'The browser does not report whether the download was saved. Check your downloads before you close the file.',
        buttons: [['Close the file', 'discard', 'danger']],
      };
    case 'overwrite':
      return {
        title: `Overwrite ${name}?`,
        text: 'Another program has changed the file on disk. Saving replaces those changes with yours.',
        buttons: [['Overwrite', 'save', 'danger']],
      };
    case 'invalid':
      return {
        title: `Save ${name} with errors?`,
        text: `A cluster would not work with this file. ${detail}`,
        buttons: [['Save anyway', 'save', 'danger']],
      };
    case 'replace-draft':
      return {
        title: 'Replace your draft?',
        text: `Your changes to the corosync.conf of ${name} have not been applied, and will be replaced. You can undo that.`,
        buttons: [['Replace draft', 'discard', 'danger']],
      };
  }
}
const prompt = computed(() => (local.question === null ? null : promptOf(local.question)));
const answer = (given: FileAnswer): void => local.question?.answer(given);

const TARGETS = { proxmox: 'proxmox', pacemaker: 'corosync3', agent: 'bundled' } as const;
async function create(text: string, target: keyof typeof TARGETS): Promise<void> {
  if (await local.openText({ name: DEFAULT_NAME, text, target: TARGETS[target], onlyCopy: 'new' }))
    local.isCreating = false;
}
</script>

<template>
  <NewConfDialog v-if="local.isCreating" @create="create" @close="local.isCreating = false" />
  <Dialog
    v-if="prompt !== null"
    :key="prompt.title"
    :title="prompt.title"
    data-testid="file-question"
    @close="answer('cancel')"
  >
    <p>{{ prompt.text }}</p>
    <template #actions>
      <Button data-testid="file-answer-cancel" @click="answer('cancel')">Cancel</Button>
      <Button
        v-for="[label, given, variant] in prompt.buttons"
        :key="given"
        :variant="variant"
        :data-testid="`file-answer-${given}`"
        @click="answer(given)"
        >{{ label }}</Button
      >
    </template>
  </Dialog>
</template>
