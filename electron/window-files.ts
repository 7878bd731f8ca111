/** Keeps the native menu and the window's title bar in step with the file that the page edits. */
import { Menu, type BrowserWindow } from 'electron';
import { fileWindowOf } from './file-dialogs.ts';
import { LocalFiles } from './host/local-files/local-files.ts';
import { menuOf, type MenuActions } from './menu.ts';

export function attachFiles(
  window: BrowserWindow,
  settingsDirectory: string,
  actions: Omit<MenuActions, 'files'>,
): LocalFiles {
  const files = new LocalFiles(settingsDirectory, fileWindowOf(window, update));
  let shownMenu = '';

  function update(): void {
    if (window.isDestroyed()) return;
    const { handles, status } = files;
    if (process.platform === 'darwin') {
      window.setDocumentEdited(status.isModified);
      window.setRepresentedFilename((status.editor === 'file' ? handles.find(status.handle)?.path : null) ?? '');
    }
    // A new menu would close the one that the user has open.
    const menu = JSON.stringify([status.editor, handles.recent]);
    if (menu === shownMenu) return;
    shownMenu = menu;
    const template = menuOf(process.platform, {
      ...actions,
      files: {
        status,
        recent: handles.recent,
        run: (command) => files.page?.run(command),
        openRecent: (file) => files.page?.open([file], 'recent'),
        clearRecent: () => files.clearRecent(),
        closeWindow: () => window.close(),
      },
    });
    Menu.setApplicationMenu(Menu.buildFromTemplate(template));
  }

  update();
  return files;
}
