/** The actions for a file or folder of /etc/pve: its menu in the tree and above its contents. */
import { Copy, Download, FilePlus, FolderPlus, History, Pencil, Settings2, Trash2, Upload } from '@lucide/vue';
import { backend } from '../../shared/connection/backend.ts';
import { copyAddressEntry } from '../../shared/ui/copy-address.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { saveFile } from '../../shared/ui/save-file.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { disabledBecause } from '../../shared/ui/guarded-entry.ts';
import type { FileNode } from './listings.ts';

export type FileDialog =
  | { readonly kind: 'new-file' | 'new-folder' | 'rename' | 'history'; readonly path: string }
  | { readonly kind: 'delete'; readonly path: string; readonly isFolder: boolean }
  | { readonly kind: 'upload'; readonly path: string; readonly files: readonly File[] };

export interface FileMenuContext {
  readonly hostId: string;
  /** Why nothing can be changed now; null when it can. */
  readonly readOnly: string | null;
  open(dialog: FileDialog): void;
  /** Asks for local files to upload into the folder. */
  upload(folder: string): void;
}

const VIRTUAL = new Set(['.clusterlog', '.debug', '.members', '.rrd', '.version', '.vmlist']);

/** Links and virtual files follow from the node, and are not stored. */
export const isStored = ({ path, entry }: FileNode): boolean => entry.kind !== 'link' && !VIRTUAL.has(path);

/** `node`: null for /etc/pve itself. */
export function fileEntries(node: FileNode | null, context: FileMenuContext): MenuEntry[] {
  const { hostId, readOnly, open, upload } = context;
  const path = node?.path ?? '';
  const guarded = disabledBecause(readOnly);
  const copy: MenuEntry[] = [
    {
      kind: 'item',
      text: 'Copy path',
      icon: Copy,
      run: () =>
        void useToasts().attempt('Could not copy the path', () => navigator.clipboard.writeText(`/etc/pve/${path}`)),
    },
    copyAddressEntry({ screen: 'files', rest: path }),
  ];
  const history: MenuEntry = {
    kind: 'item',
    text: 'History…',
    icon: History,
    testId: 'menu-file-history',
    run: () => open({ kind: 'history', path }),
  };
  const change: MenuEntry[] = [
    { kind: 'line' },
    {
      kind: 'item',
      text: 'Rename or move…',
      icon: Pencil,
      ...guarded,
      testId: 'menu-file-rename',
      run: () => open({ kind: 'rename', path }),
    },
    {
      kind: 'item',
      text: 'Delete…',
      icon: Trash2,
      danger: true,
      ...guarded,
      testId: 'menu-file-delete',
      run: () => open({ kind: 'delete', path, isFolder: node?.entry.kind === 'directory' }),
    },
  ];
  if (node === null || node.entry.kind === 'directory') {
    return [
      {
        kind: 'item',
        text: 'New file…',
        icon: FilePlus,
        ...guarded,
        testId: 'menu-new-file',
        run: () => open({ kind: 'new-file', path }),
      },
      {
        kind: 'item',
        text: 'New folder…',
        icon: FolderPlus,
        ...guarded,
        testId: 'menu-new-folder',
        run: () => open({ kind: 'new-folder', path }),
      },
      { kind: 'item', text: 'Upload…', icon: Upload, ...guarded, run: () => upload(path) },
      { kind: 'line' },
      history,
      ...copy,
      ...(node === null ? [] : change),
    ];
  }
  if (node.entry.kind === 'link') return copy;
  const download: MenuEntry = {
    kind: 'item',
    text: 'Download',
    icon: Download,
    run: () => void useToasts().attempt('Could not download the file', () => downloadFile(hostId, path)),
  };
  if (path === 'corosync.conf') {
    const edit: MenuEntry = {
      kind: 'item',
      text: 'Open the editor',
      icon: Settings2,
      run: () => goTo({ screen: 'configuration', rest: '' }),
    };
    const applies: MenuEntry = {
      kind: 'item',
      text: 'History…',
      icon: History,
      run: () => goTo({ screen: 'configuration', rest: '', query: { history: 'yes' } }),
    };
    return [edit, applies, download, ...copy];
  }
  return isStored(node) ? [history, download, ...copy, ...change] : [download, ...copy];
}

async function downloadFile(hostId: string, path: string): Promise<void> {
  saveFile(path.split('/').at(-1) ?? 'file', new Blob([Uint8Array.fromBase64(await backend.readFile(hostId, path))]));
}
