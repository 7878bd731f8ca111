<script setup lang="ts">
import { FileInput, FileText, FolderOpen } from '@lucide/vue';
import { computed, useTemplateRef } from 'vue';
import { TEMPLATES } from '../../agent/conf/index.ts';
import { useToasts } from '../stores/toasts.ts';
import Button from '../ui/Button.vue';
import Menu, { type MenuEntry } from '../ui/Menu.vue';
import { readConf } from './draft.ts';

/** Loads a local file or an example into the editor. Nothing is written until it is applied. */
const emit = defineEmits<{ take: [text: string] }>();
const toasts = useToasts();
const chooser = useTemplateRef<HTMLInputElement>('chooser');

const entries = computed<readonly MenuEntry[]>(() => [
  {
    kind: 'item',
    text: 'Open local file…',
    icon: FolderOpen,
    testId: 'open-file',
    run: () => chooser.value?.click(),
  },
  { kind: 'line' },
  { kind: 'label', text: 'Examples' },
  ...TEMPLATES.map(({ id, title, text }): MenuEntry => ({
    kind: 'item',
    text: title,
    icon: FileText,
    testId: `template-${id}`,
    run: () => emit('take', text),
  })),
]);

async function chosen(event: Event): Promise<void> {
  const input = event.target;
  if (!(input instanceof HTMLInputElement)) return;
  const [file] = input.files ?? [];
  if (file !== undefined) {
    await toasts.attempt('Could not open the file', async () => emit('take', await readConf(file)));
  }
  // Otherwise choosing the same file again fires no event.
  input.value = '';
}
</script>

<template>
  <Menu :entries="entries">
    <Button variant="ghost" :icon="FileInput" data-testid="open-menu">Open</Button>
  </Menu>
  <input
    ref="chooser"
    type="file"
    class="chooser"
    tabindex="-1"
    aria-hidden="true"
    data-testid="file-chooser"
    @change="chosen"
  />
</template>

<style scoped>
.chooser {
  display: none;
}
</style>
