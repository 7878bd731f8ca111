/** The native menu. On Linux and Windows it appears with the Alt key; its shortcuts always work. */
import type { ContextMenuParams, MenuItemConstructorOptions } from 'electron';
import { MANUAL } from '../agent/conf/manual.ts';

interface MenuActions {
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
  'timeline/log': 'What people did',
  hosts: 'Hosts',
};

export function menuOf(
  platform: NodeJS.Platform,
  { goTo, openManual, showAbout }: MenuActions,
): MenuItemConstructorOptions[] {
  const isMac = platform === 'darwin';
  const about = { label: 'About Ringmaster', click: showAbout };
  const line = { type: 'separator' } as const;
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
    { label: '&File', submenu: [isMac ? { role: 'close' } : { role: 'quit' }] },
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
        { role: 'reload' },
        { role: 'toggleDevTools' },
      ],
    },
    { role: 'windowMenu' },
    {
      role: 'help',
      submenu: isMac ? manual : [...manual, line, about],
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
