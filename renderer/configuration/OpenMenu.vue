<script setup lang="ts">
import { Download, FileInput, FileSearch, FileText, FolderOpen } from '@lucide/vue';
import { computed, useTemplateRef } from 'vue';
import { TEMPLATES } from '../../agent/conf/index.ts';
import { goTo } from '../routing/route.ts';
import { useToasts } from '../stores/toasts.ts';
import Button from '../ui/Button.vue';
import Menu, { type MenuEntry } from '../ui/Menu.vue';
import { saveFile } from '../ui/save-file.ts';
import { DEFAULT_NAME, LOCAL_FILE, readConf } from './local-file.ts';

/** Loads a local file or an example into the editor. Nothing is written until it is applied. */
const { draft = null, isPrimary = false } = defineProps<{
  /** The text of a cluster's editor; null where a file without a cluster is edited. */
  draft?: string | null;
  isPrimary?: boolean;
}>();
const emit = defineEmits<{ take: [text: string, name: string] }>();
const toasts = useToasts();
const chooser = useTemplateRef<HTMLInputElement>('chooser');

const entries = computed<readonly MenuEntry[]>(() => [
  {
    kind: 'item',
    text: draft === null ? 'Open local file…' : 'Load local file as the edit…',
    icon: FolderOpen,
    testId: 'open-file',
    run: () => chooser.value?.click(),
  },
  ...(draft === null ? [] : besideCluster(draft)),
  { kind: 'line' },
  { kind: 'label', text: 'Examples' },
  ...TEMPLATES.map(({ id, title, text }): MenuEntry => ({
    kind: 'item',
    text: title,
    icon: FileText,
    testId: `template-${id}`,
    run: () => emit('take', text, DEFAULT_NAME),
  })),
]);

const besideCluster = (text: string): MenuEntry[] => [
  {
    kind: 'item',
    text: 'Save as…',
    icon: Download,
    testId: 'save-as',
    run: () => saveFile(DEFAULT_NAME, new Blob([text])),
  },
  {
    kind: 'item',
    text: 'Edit a file without this cluster',
    icon: FileSearch,
    testId: 'open-alone',
    run: () => goTo({ screen: 'configuration', rest: LOCAL_FILE }),
  },
];

async function chosen(event: Event): Promise<void> {
  const input = event.target;
  if (!(input instanceof HTMLInputElement)) return;
  const [file] = input.files ?? [];
  if (file !== undefined) {
    await toasts.attempt('Could not open the file', async () => emit('take', await readConf(file), file.name));
  }
  // Otherwise choosing the same file again fires no event.
  input.value = '';
}
</script>

<template>
  <Menu :entries="entries">
    <Button :variant="isPrimary ? 'primary' : 'ghost'" :icon="FileInput" data-testid="open-menu">{{
      isPrimary ? 'Open a file or an example' : 'File'
    }}</Button>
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
