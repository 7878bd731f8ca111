/**
 * The files of an invented cluster: a real tree in memory, with a real history, behind the calls that the page makes for
 * files.
 */
import { treeCalls } from '../../agent/pmxcfs/control-server.ts';
import type { FileSystemStatus } from '../../agent/core/pmxcfs/control.ts';
import { HistoryArchive, historyFolder } from '../../agent/pmxcfs/history/archive.ts';
import { HistoryRecorder } from '../../agent/pmxcfs/history/recorder.ts';
import { FolderPages } from '../../agent/changes/edit-files/folder-pages.ts';
import { makeNewFolder, removeFile, renameFile, writeFile } from '../../agent/changes/edit-files/edit-files.ts';
import { fileHistory, fileVersion } from '../../agent/changes/edit-files/file-history.ts';
import type { TreeAccess } from '../../agent/node/node.ts';
import { applyOperation } from '../../agent/core/tree/apply.ts';
import { Tree } from '../../agent/core/tree/tree.ts';
import type { AnyOperation, Errno } from '../../agent/core/tree/types.ts';
import type { BackendApi } from '../../electron/host/api.ts';

type FileCalls = Pick<
  BackendApi,
  'listPage' | 'readFile' | 'writeFile' | 'removeFile' | 'renameFile' | 'makeFolder' | 'fileHistory' | 'fileVersion'
>;

export interface InventedFiles extends FileCalls {
  /** A change by another node. */
  write(path: string, text: string): void;
  /** The errno with which every write of the page is refused; null when writes succeed. */
  refusal: string | null;
  /** Resolves when the history is written, so that its folder may be removed. */
  historyWritten(): Promise<void>;
}

/** Node 2 writes what the page writes, node 1 the rest. */
export function inventedFiles(home: string, files: Readonly<Record<string, string>>): InventedFiles {
  const tree = new Tree();
  const archive = new HistoryArchive(historyFolder(home));
  let nowMs = Date.now() - 7 * 3_600_000;
  const recorder = new HistoryRecorder(tree, {
    append: (versions) => archive.append(versions, Date.now()),
    nameOf: (node) => `pve${node}`,
    now: () => nowMs,
    warn: (text) => {
      throw new Error(text);
    },
  });
  const pages = new FolderPages({
    list: async (path) => access.list(path),
    stat: async (path) => access.stat(path),
  });
  let index = 0;
  const apply = (operation: AnyOperation, writer: number): Errno | null => {
    index += 1;
    nowMs = Math.min(Date.now(), nowMs + 1_260_000);
    const version = { epoch: 1, index };
    const stamp = { inode: tree.nextInode, mtimeS: Math.floor(nowMs / 1000), writer, version };
    const outcome = applyOperation(tree, operation, stamp);
    if (!outcome.ok) return outcome.error;
    recorder.changed(outcome.value, writer);
    for (const path of outcome.value.paths) pages.changed(path);
    return null;
  };
  const write = (path: string, text: string): void => {
    const names = path.split('/');
    for (let depth = 1; depth < names.length; depth += 1)
      apply({ kind: 'mkdir', path: names.slice(0, depth).join('/') }, 1);
    apply({ kind: 'write', target: path, data: Buffer.from(text), create: true }, 1);
  };
  for (const [path, text] of Object.entries(files)) write(path, text);
  const control = treeCalls({
    hostname: 'pve1',
    startTimeS: Math.floor(Date.now() / 1000) - 90_000,
    tree: () => tree,
    status: () => ({ writability: { kind: 'writable' } }) as FileSystemStatus, // nothing else is looked at
    virtual: (name) => (name === '.version' ? Buffer.from('{\n"starttime": 1700000000\n}\n') : null),
    submit: (operation, done) => done(apply(operation, 2)),
    submitUnchecked: (operation, done) => done(apply(operation, 2)),
  });
  const access: TreeAccess = {
    status: async () => control.status(),
    list: async (path) => control.list(path),
    stat: async (path) => control.stat(path),
    read: async (path) => control.read(path),
    write: control.write,
    changeIf: control.changeIf,
    rename: control.rename,
    remove: async (path, former) => control.remove(path, former),
    makeDirectory: control.makeDirectory,
  };
  const node = { tree: access, paths: { tree: home } };
  const invented: InventedFiles = {
    write,
    refusal: null,
    historyWritten: () => recorder.close(),
    listPage: (_, path, query) => pages.page(path, query, true),
    readFile: (_, path) => access.read(path),
    writeFile: async (_, path, contents, seen) =>
      invented.refusal === null
        ? writeFile({ hostname: 'pve1', tree: access }, path, contents, seen)
        : { kind: 'refused', errno: invented.refusal },
    removeFile: (_, path, seen) => removeFile({ hostname: 'pve1', tree: access }, path, seen),
    renameFile: (_, from, to) => renameFile({ hostname: 'pve1', tree: access }, from, to),
    makeFolder: (_, path) => makeNewFolder(access, path),
    fileHistory: (_, path) => fileHistory(node, path),
    fileVersion: async (_, id) => {
      const version = await fileVersion(node, id);
      if (version === null) throw new Error('No reachable node still has this version.');
      return version;
    },
  };
  return invented;
}
