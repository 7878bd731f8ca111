/**
 * The control socket of pmxcfs: reads and changes the tree without the mount, and tells clients of changes
 * (control.ts).
 */
import { chmodSync, mkdirSync, rmSync, utimesSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { dirname } from 'node:path';
import { createBirpc } from 'birpc';
import { NO_ENGINE, type EngineInPmxcfs } from '../os/engine-in-pmxcfs.ts';
import { jsonLines, WrittenResult } from '../os/json-lines.ts';
import { regularly } from '../os/regularly.ts';
import { type Appearance, followLinks, list, present, type VirtualFile } from '../core/tree/presentation.ts';
import type { Tree } from '../core/tree/tree.ts';
import type { AnyOperation, Condition, Errno, Operation } from '../core/tree/types.ts';
import type { CheckedErrno } from './checked-tree.ts';
import { listAsJson, OpenLists, wholeList } from './directory-parts.ts';
import type {
  CopyControl,
  ExpectedFile,
  FormerContents,
  FileSystemControl,
  FileSystemEvents,
  FileSystemStatus,
  LinkControl,
  MembershipControl,
  TreeEntry,
} from '../core/pmxcfs/control.ts';

export interface ControlPort {
  readonly hostname: string;
  /** Seconds since 1970: the date of links and virtual files, which are not stored. */
  readonly startTimeS: number;
  tree(): Tree;
  status(): FileSystemStatus;
  /** The contents of a virtual file; null when it does not exist. */
  virtual(name: VirtualFile): Uint8Array | null;
  /** With the checks of CheckedTree. */
  submit(operation: AnyOperation, done: (errno: CheckedErrno | null) => void): void;
  /** Without them: for `changeIf` only. */
  submitUnchecked(operation: AnyOperation, done: (errno: Errno | null) => void): void;
}

// --- the calls ---

const bytesOf = (base64: string): Uint8Array => new Uint8Array(Buffer.from(base64, 'base64'));

export type TreeCalls = Omit<FileSystemControl, 'watch' | 'listPart'> & {
  /** The entries of a directory, each made when it is asked for. */
  entriesOf(path: string): Iterable<TreeEntry>;
};

export function treeCalls(port: ControlPort): TreeCalls {
  const { hostname, startTimeS, status, tree, virtual } = port;
  const viewer = () => ({ hostname, writable: status().writability.kind === 'writable' });
  const at = (path: string): string => followLinks(path, hostname);
  const find = (path: string): Appearance => {
    const found = present(tree(), path, viewer());
    if (!found.ok) throw failure(found.error, path);
    if (found.value.virtual !== null && virtual(found.value.virtual) === null) throw failure('ENOENT', path);
    return found.value;
  };
  const entryOf = (appearance: Appearance): TreeEntry => {
    const { name, kind, mode, node, target } = appearance;
    const size = appearance.virtual === null ? appearance.size : (virtual(appearance.virtual)?.length ?? 0);
    const entry = { name, kind, size, mtimeMs: (node?.mtimeS ?? startTimeS) * 1000, mode };
    return { ...entry, ...(target !== null && { target }), ...(node !== null && { writer: node.writer }) };
  };
  const change = async (operation: AnyOperation, path: string): Promise<void> => {
    const errno = await new Promise<CheckedErrno | null>((resolve) => port.submit(operation, resolve));
    if (errno !== null) throw failure(errno, path);
  };
  const writeTo = (path: string, base64: string): Operation => {
    return { kind: 'write', target: at(path), data: bytesOf(base64), create: true };
  };
  const only = (path: string, former: FormerContents | null | undefined, operation: Operation): AnyOperation =>
    former === null || former === undefined
      ? operation
      : { kind: 'conditional', conditions: [condition({ path, contents: former.contents })], operation };
  const condition = ({ path, contents }: ExpectedFile): Condition => ({
    path: at(path),
    contents: contents === null ? null : bytesOf(contents),
  });
  const entriesOf = (path: string): Iterable<TreeEntry> => {
    const found = list(tree(), at(path), viewer());
    if (!found.ok) throw failure(found.error, path);
    return existing(found.value);
  };
  function* existing(appearances: Iterable<Appearance>): Generator<TreeEntry, void> {
    for (const one of appearances) if (one.virtual === null || virtual(one.virtual) !== null) yield entryOf(one);
  }
  return {
    status,
    entriesOf,
    list: async (path) => wholeList(entriesOf(path)),
    stat: (path) => entryOf(find(path)),
    read: (path) => {
      const { node, virtual: name, kind } = find(at(path));
      if (kind === 'directory') throw failure('EISDIR', path);
      const data = name === null ? node?.data : virtual(name);
      return Buffer.from(data ?? new Uint8Array()).toString('base64');
    },
    write: (path, base64, former) => change(only(path, former, writeTo(path, base64)), path),
    changeIf: async (expected, { path, contents }) => {
      const conditions = expected.map(condition);
      const operation: Operation = contents === null ? { kind: 'unlink', path: at(path) } : writeTo(path, contents);
      const errno = await new Promise<Errno | null>((resolve) =>
        port.submitUnchecked({ kind: 'conditional', conditions, operation }, resolve),
      );
      if (errno !== null && errno !== 'ESTALE') throw failure(errno, path);
      return errno === null;
    },
    rename: (from, to, noReplace) =>
      change({ kind: 'rename', from: at(from), to: at(to), noReplace: noReplace === true }, from),
    remove: (path, former) => {
      const isDirectory = find(at(path)).kind === 'directory';
      return change(only(path, former, { kind: isDirectory ? 'rmdir' : 'unlink', path: at(path) }), path);
    },
    makeDirectory: (path) => change({ kind: 'mkdir', path: at(path) }, path),
  };
}

const ERRNO_TEXT: Readonly<Record<CheckedErrno, string>> = {
  EACCES: '/etc/pve is read-only: there is no quorum, too few nodes can store writes, or this entry cannot be changed',
  EEXIST: 'it already exists',
  EFBIG: 'the maximum file size is 1 MiB',
  EINVAL: 'the operation is invalid',
  EIO: 'the outcome is unknown; check whether the operation took effect before you try again',
  EISDIR: 'it is a directory',
  ENAMETOOLONG: 'the maximum name length is 255 bytes',
  ENOENT: 'there is no such file or directory',
  ENOSPC: 'the cluster file system is full',
  ENOTDIR: 'it is not a directory',
  ENOTEMPTY: 'the directory is not empty',
  EPERM: 'this corosync.conf would be rejected by all nodes; run "pvecm status" for the reason',
  ESTALE: 'the file was changed concurrently',
};

const failure = (errno: CheckedErrno, path: string): Error => new Error(`${errno}: ${path}: ${ERRNO_TEXT[errno]}`);

// --- the socket ---

/**
 * Changes are collected for this time and reported together: waking a client for each write of a busy node costs more
 * than the write.
 */
const COLLECT_MS = 100;
/** When more paths change in this time, the clients only hear that there were many. */
const MAX_PATHS = 1_000;
/** A client with so many unread bytes hears of no changes until it has read them. */
const MAX_UNREAD = 1024 * 1024;
/** How often the socket's file gets the present time. */
const TURN_MS = 1_000;

interface Watcher {
  readonly socket: Socket;
  readonly events: FileSystemEvents;
  /** The client reads too slowly, and has missed changes. */
  isBehind: boolean;
}

/** The path that stands for all. */
const ALL_PATHS = '';

function tellChanges(watcher: Watcher, paths: readonly string[]): void {
  const { events, socket } = watcher;
  if (watcher.isBehind) return;
  if (socket.writableLength < MAX_UNREAD) return paths.forEach((path) => events.changed(path));
  watcher.isBehind = true;
  socket.once('drain', () => {
    watcher.isBehind = false;
    events.changed(ALL_PATHS);
  });
}

type EngineCalls = EngineInPmxcfs & MembershipControl & Partial<LinkControl & CopyControl>;

export class ControlServer {
  readonly #port: ControlPort;
  readonly #engine: EngineCalls;
  readonly #path: string;
  readonly #clients = new Set<Socket>();
  readonly #watchers = new Set<Watcher>();
  /** Changed paths that the watchers were not told of yet. */
  readonly #changedPaths = new Set<string>();
  #timer: NodeJS.Timeout | null = null;
  readonly #server: Server;
  #endTurns: () => void = () => undefined;

  constructor(path: string, port: ControlPort, engine: EngineCalls = { ...NO_ENGINE, membership: () => null }) {
    this.#path = path;
    this.#engine = engine;
    this.#port = port;
    this.#server = createServer((socket) => this.#accept(socket));
  }

  async listen(): Promise<void> {
    mkdirSync(dirname(this.#path), { recursive: true });
    // This process holds the store's lock, so no other process serves this socket.
    rmSync(this.#path, { force: true });
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen(this.#path, resolve);
    });
    chmodSync(this.#path, 0o600);
    // Other processes read from this time how long pmxcfs has been silent (lastTurnOfPmxcfs).
    this.#endTurns = regularly(TURN_MS, () => {
      const nowS = Date.now() / 1000;
      try {
        // The socket is in /run, so that this waits for no disk.
        utimesSync(this.#path, nowS, nowS);
      } catch {
        // Somebody has removed the socket.
      }
    });
  }

  changed(path: string): void {
    if (this.#watchers.size === 0) return;
    this.#changedPaths.add(path);
    this.#timer ??= setTimeout(() => {
      this.#timer = null;
      const paths = this.#changedPaths.size > MAX_PATHS ? [ALL_PATHS] : [...this.#changedPaths];
      this.#changedPaths.clear();
      for (const watcher of this.#watchers) tellChanges(watcher, paths);
    }, COLLECT_MS);
  }
  statusChanged(status: FileSystemStatus): void {
    for (const { events } of this.#watchers) events.statusChanged(status);
  }

  close(): void {
    clearTimeout(this.#timer ?? undefined);
    this.#endTurns();
    this.#server.close();
    for (const socket of this.#clients) socket.destroy();
  }

  #accept(socket: Socket): void {
    this.#clients.add(socket);
    let watcher: Watcher | null = null;
    const channel = jsonLines(socket, socket, () => {
      if (watcher !== null) this.#watchers.delete(watcher);
      rpc.$close();
      socket.destroy();
    });
    const watch = (): void => {
      if (watcher !== null || socket.destroyed) return;
      // A broken connection must not stop the file system.
      const broken = (): void => void socket.destroy();
      const events: FileSystemEvents = {
        changed: (path) => void rpc.changed.asEvent(path).catch(broken),
        statusChanged: (status) => void rpc.statusChanged.asEvent(status).catch(broken),
      };
      watcher = { socket, events, isBehind: false };
      this.#watchers.add(watcher);
    };
    const { changeEngine, engineState, linkReading, membership, pollStores, unwrittenLinkRows } = this.#engine;
    const { preferCopy, reportCopy } = this.#engine;
    const { entriesOf, ...calls } = treeCalls(this.#port);
    const lists = new OpenLists();
    const control = {
      ...calls,
      list: async (path: string) => new WrittenResult(await listAsJson(entriesOf(path))),
      listPart: (path: string, next?: number) =>
        typeof next === 'number' ? lists.next(next) : lists.begin(entriesOf(path)),
      watch,
      changeEngine,
      engineState,
      membership,
      pollStores,
      linkReading,
      unwrittenLinkRows,
      reportCopy,
      preferCopy,
    };
    const rpc = createBirpc<FileSystemEvents, typeof control>(control, channel);
    socket.once('close', () => {
      this.#clients.delete(socket);
      if (watcher !== null) this.#watchers.delete(watcher);
    });
  }
}
