/** Connects the local documents to the keyboard, the native menu, the window and the file on disk. */
import { onScopeDispose, watch } from 'vue';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import type { FileCommand } from '../../../../electron/host/api.ts';
import { isDesktop, localFiles, onLocalFileEvents, servesLocalFiles } from '../../../shared/connection/local-files.ts';
import { goTo, route } from '../../../shared/routing/route.ts';
import { handIn } from '../../../shared/stores/intake.ts';
import { pressed } from '../../../shared/ui/shortcuts.ts';
import { useLocalConf } from '../local-file.ts';
import { loadRecentInBrowser } from './browser-files.ts';
import { isModified, needsConfirmation } from './document-state.ts';

/** Polling also works on network shares, and across editors that replace the file. */
const CHECK_DISK_EVERY_MS = 1000;

/** Browsers keep Ctrl+N and Ctrl+W for themselves. */
const COMMAND_KEYS: Readonly<Record<string, FileCommand>> = {
  'Mod+O': 'open',
  'Mod+S': 'save',
  'Shift+Mod+S': 'save-as',
  ...(isDesktop && { 'Mod+N': 'new', 'Mod+W': 'close' }),
};

type ClusterCommands = Readonly<Record<'save' | 'save-as', () => void>>;
let clusterCommands: ClusterCommands | null = null;

/** Defines Save and Save As for a cluster's editor. Call it in `setup`. */
export function useClusterFileCommands(commands: ClusterCommands): void {
  clusterCommands = commands;
  onScopeDispose(() => clusterCommands === commands && (clusterCommands = null));
}

export async function runFileCommand(command: FileCommand): Promise<void> {
  const local = useLocalConf();
  if (command === 'new') local.isCreating = true;
  else if (command === 'open') await local.chooseAndOpen();
  else if (command === 'close') {
    if (local.editor === 'file') await closeDocument();
  } else {
    commitFocusedField();
    if (local.editor === 'cluster') clusterCommands?.[command]();
    else if (local.editor === 'file') await (command === 'save' ? local.save() : local.saveAs());
  }
}

/** The cluster's editor returns when the last file is closed. */
export async function closeDocument(id?: string): Promise<void> {
  const local = useLocalConf();
  if ((await local.close(id)) && local.documents.length === 0 && route.value.screen !== 'topology')
    goTo({ screen: 'configuration', rest: '' });
}

/** Some form fields hand over their value only when they lose the focus. */
function commitFocusedField(): void {
  const field = document.activeElement;
  if (!(field instanceof HTMLInputElement)) return;
  field.blur();
  field.focus();
}

/** The popovers of the diagram have the role of a dialog too, and Ctrl+S must work in them. */
const isModalOpen = (): boolean => document.querySelector('.dialog[data-state="open"]') !== null;

/** Call once, before the page connects. */
export function startFileCommands(): void {
  const local = useLocalConf();
  const runUnlessModal = (command: FileCommand): void => void (isModalOpen() || runFileCommand(command));

  onLocalFileEvents({
    run: runUnlessModal,
    open: (files, source) =>
      void handIn({ kind: 'local', files, ifMissing: source === 'command-line' ? 'create' : 'fail' }),
    recentChanged: local.setRecent,
    settle: async (answer) => {
      local.question?.answer('cancel');
      if (answer === 'discard') local.discardAll();
      else await local.saveAll();
      return !local.documents.some(isModified);
    },
  });

  window.addEventListener('keydown', (event) => {
    const command = COMMAND_KEYS[`${event.shiftKey ? 'Shift+' : ''}${pressed(event)}`];
    // Consoles and the editors of other screens have handled their own keys by now.
    if (command === undefined || event.defaultPrevented) return;
    if (command === 'close' ? local.editor !== 'file' : command.startsWith('save') && local.editor === null) return;
    event.preventDefault();
    if (!event.repeat) runUnlessModal(command);
  });

  const checkDisk = async (): Promise<void> => {
    await local.checkDisk();
    setTimeout(() => void checkDisk(), CHECK_DISK_EVERY_MS);
  };
  void checkDisk();

  if (isDesktop) {
    watch(
      [
        // The window names the unsaved files when it asks before closing.
        () =>
          listed(local.documents.filter(isModified).map(local.labelOf)).slice(0, 1000) ||
          (local.document?.name ?? null),
        () => local.document?.file?.handle ?? null,
        () => local.documents.some(isModified),
        () => local.editor,
        servesLocalFiles,
      ],
      ([name, handle, hasUnsaved, editor, isServed]) => {
        if (isServed) localFiles.report({ name, handle, isModified: hasUnsaved, editor }).catch(() => undefined);
      },
    );
    return;
  }
  if (window.showOpenFilePicker !== undefined) void loadRecentInBrowser();
  window.addEventListener('beforeunload', (event) => {
    if (local.documents.some(needsConfirmation)) event.preventDefault();
  });
}
