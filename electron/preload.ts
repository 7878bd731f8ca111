/** The only interface the page gets from Electron: messages to and from the back end, each a JSON document. */
import { contextBridge, ipcRenderer, webUtils } from 'electron';
import { CHANNEL, NEW_PAGE, type DropMessage } from './window-settings.ts';

interface DropEvent {
  readonly isTrusted: boolean;
  readonly dataTransfer: { readonly files: ArrayLike<File> } | null;
}
/** This folder is compiled without the DOM types. */
declare function addEventListener(type: 'drop', listener: (event: DropEvent) => void, capture: true): void;

// Only a real drop by the user makes a file writable. A script cannot create a trusted event.
addEventListener(
  'drop',
  ({ dataTransfer, isTrusted }) => {
    const file = isTrusted ? dataTransfer?.files[0] : undefined;
    const droppedPath = file === undefined ? '' : webUtils.getPathForFile(file);
    if (droppedPath !== '') ipcRenderer.send(CHANNEL, { droppedPath } satisfies DropMessage);
  },
  true,
);

ipcRenderer.send(CHANNEL, NEW_PAGE);
contextBridge.exposeInMainWorld('ringmaster', {
  post: (line: string): void => ipcRenderer.send(CHANNEL, String(line)),
  on: (receive: (line: string) => void): void => {
    ipcRenderer.on(CHANNEL, (_event, line: unknown) => receive(String(line)));
  },
});
