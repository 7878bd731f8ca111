/** The native menu. On Linux and Windows it appears with the Alt key; its shortcuts always work. */
import type { ContextMenuParams, MenuItemConstructorOptions } from 'electron';
import { MANUAL } from '../agent/core/conf/manual.ts';
import type { DocumentStatus, FileCommand, LocalFile } from './host/api.ts';

interface FileMenu {
  readonly status: Pick<DocumentStatus, 'editor'>;
  readonly recent: readonly LocalFile[];
  readonly run: (command: FileCommand) => void;
  readonly openRecent: (file: LocalFile) => void;
  readonly clearRecent: () => void;
  readonly closeWindow: () => void;
}

export interface MenuActions {
  readonly files: FileMenu;
  /** Opens a page of the app, such as `hosts`. */
  readonly goTo: (page: string) => void;
  readonly openManual: (url: string) => void;
  readonly showAbout: () => void;
}

const PAGE_LABELS = {
  topology: 'Topology',
  configuration: 'Configuration',
  network: 'Network',
  files: 'Files',
  timeline: 'Timeline',
  'timeline/activity': 'Activity',
  hosts: 'Hosts',
};

const line = { type: 'separator' } as const;
const troubleshootingItem: MenuItemConstructorOptions = {
  label: 'Troubleshooting',
  submenu: [{ role: 'reload' }, { role: 'toggleDevTools' }],
};
const closeWindowItem = { role: 'close', label: 'Close Window', accelerator: 'CommandOrControl+Shift+W' } as const;

/** A single & in a label marks the next letter as its shortcut. */
export const escapeLabel = (text: string): string => text.replaceAll('&', '&&');

function fileItemsOf({
  clearRecent,
  closeWindow,
  openRecent,
  recent,
  run,
  status,
}: FileMenu): MenuItemConstructorOptions[] {
  const item = (label: string, key: string, command: FileCommand, enabled = true): MenuItemConstructorOptions => ({
    label,
    accelerator: `CommandOrControl+${key}`,
    enabled,
    click: () => run(command),
  });
  return [
    item('&New…', 'N', 'new'),
    item('&Open…', 'O', 'open'),
    {
      label: 'Open &Recent',
      enabled: recent.length > 0,
      submenu: [
        ...recent.map((file) => ({ label: escapeLabel(file.path), click: () => openRecent(file) })),
        line,
        { label: 'Clear Recent Files', click: clearRecent },
      ],
    },
    line,
    item('&Save', 'S', 'save', status.editor !== null),
    item('Save &As…', 'Shift+S', 'save-as', status.editor !== null),
    line,
    // As in other editors, the shortcut closes the window when no file is shown.
    { ...item('&Close', 'W', 'close'), ...(status.editor !== 'file' && { click: closeWindow }) },
  ];
}

export function menuOf(
  platform: NodeJS.Platform,
  { files, goTo, openManual, showAbout }: MenuActions,
): MenuItemConstructorOptions[] {
  const isMac = platform === 'darwin';
  const about = { label: 'About Ringmaster', click: showAbout };
  // The usual items of the role appMenu, whose own About has no notices.
  const ofMac: MenuItemConstructorOptions[] = [
    about,
    line,
    { role: 'services' },
    line,
    { role: 'hide' },
    { role: 'hideOthers' },
    { role: 'unhide' },
    line,
    { role: 'quit' },
  ];
  const manual = Object.values(MANUAL).map(({ title, url }) => ({ label: title, click: () => openManual(url) }));
  return [
    ...(isMac ? [{ role: 'appMenu' as const, submenu: ofMac }] : []),
    { label: '&File', submenu: [...fileItemsOf(files), isMac ? closeWindowItem : { role: 'quit' }] },
    // Without these roles the shortcuts for copy and paste do nothing on a Mac.
    { role: 'editMenu' },
    {
      label: '&View',
      submenu: [
        ...Object.entries(PAGE_LABELS).map(([page, label], index) => ({
          label,
          accelerator: `CommandOrControl+${index + 1}`,
          click: () => goTo(page),
        })),
        { type: 'separator' },
        { role: 'resetZoom' },
        { role: 'zoomIn' },
        // `+` needs Shift on many keyboards, so people press the key without it.
        { role: 'zoomIn', accelerator: 'CommandOrControl+=', visible: false, acceleratorWorksWhenHidden: true },
        { role: 'zoomOut' },
        { type: 'separator' },
        { role: 'togglefullscreen' },
      ],
    },
    { role: 'windowMenu', ...(!isMac && { submenu: [{ role: 'minimize' }, closeWindowItem] }) },
    {
      role: 'help',
      submenu: [...manual, line, troubleshootingItem, ...(isMac ? [] : [about])],
    },
  ];
}

/** The menu of a right click on text, for instance in a console. The page has its own menus elsewhere. */
export function editItemsOf({
  isEditable,
  selectionText,
}: Pick<ContextMenuParams, 'isEditable' | 'selectionText'>): MenuItemConstructorOptions[] {
  const copy: MenuItemConstructorOptions[] = selectionText === '' ? [] : [{ role: 'copy' }];
  return isEditable ? [...copy, { role: 'paste' }, { role: 'selectAll' }] : copy;
}
