/** Connects the local document to the keyboard, the native menu, the window and the file on disk. */
import { onScopeDispose, watch } from 'vue';
import type { FileCommand } from '../../../electron/host/api.ts';
import { isDesktop, localFiles, onLocalFileEvents, servesLocalFiles } from '../../connection/local-files.ts';
import { goTo } from '../../routing/route.ts';
import { useToasts } from '../../stores/toasts.ts';
import { pressed } from '../../ui/shortcuts.ts';
import { useLocalConf } from '../local-file.ts';
import { loadRecentInBrowser } from './browser-files.ts';
import { needsConfirmation } from './document-state.ts';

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
    if (await local.close()) goTo({ screen: 'configuration', rest: '' });
  } else {
    commitFocusedField();
    if (local.editor === 'cluster') clusterCommands?.[command]();
    else if (local.editor === 'file') await (command === 'save' ? local.save() : local.saveAs());
  }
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
    open: ([first, ...others], source) => {
      if (first === undefined) return;
      void local.openFile(first, source === 'command-line' ? 'create' : 'fail');
      const skipped = others.map(({ name }) => name).join(', ');
      if (skipped !== '') useToasts().show('warn', 'Ringmaster edits one file at a time', `Not opened: ${skipped}`);
    },
    recentChanged: local.setRecent,
    settle: async (answer) => {
      local.question?.answer('cancel');
      if (answer === 'discard') local.discard();
      else await local.save();
      return !local.isModified;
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
        () => local.document?.name ?? null,
        () => local.document?.file?.handle ?? null,
        () => local.isModified,
        () => local.editor,
        servesLocalFiles,
      ],
      ([name, handle, isModified, editor, isServed]) => {
        if (isServed) localFiles.report({ name, handle, isModified, editor }).catch(() => undefined);
      },
    );
    return;
  }
  if (window.showOpenFilePicker !== undefined) void loadRecentInBrowser();
  window.addEventListener('beforeunload', (event) => {
    if (local.document !== null && needsConfirmation(local.document)) event.preventDefault();
  });
}
