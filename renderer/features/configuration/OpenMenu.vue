<script setup lang="ts">
import { Download, FileClock, FileInput, FilePlus, FileSearch, FileText, FolderOpen, Import, Undo2 } from '@lucide/vue';
import { useTemplateRef } from 'vue';
import { TEMPLATES } from '../../../agent/core/conf/index.ts';
import { isDesktop } from '../../shared/connection/local-files.ts';
import { goTo } from '../../shared/routing/route.ts';
import { handIn } from '../../shared/stores/intake.ts';
import Button from '../../shared/ui/Button.vue';
import Menu, { type MenuEntry } from '../../shared/ui/Menu.vue';
import { keyCaps } from '../../shared/ui/shortcuts.ts';
import { runFileCommand } from './document/file-commands.ts';
import { DEFAULT_NAME, LOCAL_FILE, useLocalConf } from './local-file.ts';

/** The File menu inside the page. Only its Import entries change the draft of a cluster. */
const { isCluster = false, isPrimary = false } = defineProps<{ isCluster?: boolean; isPrimary?: boolean }>();
const emit = defineEmits<{ importText: [text: string]; importFile: [file: File] }>();
const local = useLocalConf();
const chooser = useTemplateRef<HTMLInputElement>('chooser');

const MAX_RECENT = 5;
type Item = Extract<MenuEntry, { kind: 'item' }>;
const item = (text: string, icon: NonNullable<Item['icon']>, testId: string, run: () => unknown, keys = ''): Item => ({
  kind: 'item',
  text,
  icon,
  testId,
  run: () => void run(),
  ...(keys !== '' && { note: keyCaps(keys).join('+') }),
});
const section = (text: string, items: readonly Item[]): MenuEntry[] =>
  items.length === 0 ? [] : [{ kind: 'line' }, { kind: 'label', text }, ...items];

/** Most files are named corosync.conf, so the end of the directory tells them apart. */
const directoryOf = (path: string): string => path.split(/[\\/]/).slice(0, -1).slice(-2).join('/');

function listEntries(): MenuEntry[] {
  const saveAs = (text: string): Item =>
    item(text, Download, 'save-as', () => runFileCommand('save-as'), 'Mod+Shift+S');
  const openers = [
    item('New…', FilePlus, 'new-file', () => runFileCommand('new'), isDesktop ? 'Mod+N' : ''),
    item('Open…', FolderOpen, 'open-local', () => runFileCommand('open'), 'Mod+O'),
  ];
  const recent = local.recent.slice(0, MAX_RECENT).map((file, index) => ({
    ...item(file.name, FileClock, `recent-${index}`, () => local.open(file)),
    note: directoryOf(file.path),
  }));
  const examples = TEMPLATES.map(({ id, title, text }) =>
    item(title, FileText, `template-${id}`, () => local.openText({ name: DEFAULT_NAME, text })),
  );
  const closed = section(
    'Closed without saving',
    local
      .listClosed()
      .map(({ id, name }, index) => item(`Reopen ${name}`, Undo2, `reopen-${index}`, () => local.reopen(id))),
  );
  if (!isCluster)
    return [
      ...openers,
      ...(local.document === null ? [] : [saveAs('Save as…')]),
      ...closed,
      ...section('Recent', recent),
      ...section('Examples', examples),
    ];
  return [
    item('Import into draft…', Import, 'open-file', () => chooser.value?.click()),
    ...local.documents.map((document, index) =>
      item(`Import ${local.labelOf(document)} into draft`, Import, `import-document-${index}`, () =>
        emit('importText', document.text),
      ),
    ),
    saveAs('Save a copy…'),
    ...section('Without this cluster', [
      ...openers,
      ...(local.document !== null
        ? []
        : [
            item('Edit a local file', FileSearch, 'open-alone', () =>
              goTo({ screen: 'configuration', rest: LOCAL_FILE }),
            ),
          ]),
    ]),
    ...closed,
    ...section('Examples', examples),
  ];
}

async function chosen({ target: input }: Event): Promise<void> {
  if (!(input instanceof HTMLInputElement)) return;
  const [file] = input.files ?? [];
  // Otherwise choosing the same file again fires no event.
  input.value = '';
  if (file === undefined) return;
  if (isCluster) emit('importFile', file);
  else await handIn({ kind: 'files', files: [file] }, { wanted: 'conf' });
}
</script>

<template>
  <Menu :entries="listEntries">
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
