/** A client of pmxcfs's control socket. Reconnects after each loss, and reports changes of the tree. */
import type {
  FileSystemControl,
  FileSystemEvents,
  FileSystemStatus,
  ListedPart,
  TreeEntry,
} from '../../core/pmxcfs/control.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { errnoOf } from '../../core/tree/file-calls.ts';
import type { TreeAccess } from '../node.ts';
import { connectSocket, type SocketClient } from '../../os/socket-client.ts';

const RETRY_MS = 250;

export class TreeClient implements TreeAccess {
  readonly #path: string;
  #client: Promise<SocketClient<FileSystemControl>> | null = null;
  #watching: { events: FileSystemEvents; onLost: () => void; retry: NodeJS.Timeout | null } | null = null;
  /** Number of status messages that pmxcfs has sent by itself. */
  #told = 0;

  constructor(layout: NodeLayout) {
    this.#path = layout.fileSystemSocket;
  }

  async status(): Promise<FileSystemStatus | null> {
    let client;
    try {
      client = await this.#connect();
    } catch {
      return null;
    }
    try {
      return await client.remote.status();
    } catch {
      return null;
    }
  }

  list: TreeAccess['list'] = async (path) => {
    const remote = await this.#remote();
    const entries: TreeEntry[] = [];
    try {
      for (let next: number | null | undefined; next !== null;) {
        const part: ListedPart = await remote.listPart(path, ...(next === undefined ? [] : [next]));
        for (const entry of part.entries) entries.push(entry);
        next = part.next;
      }
      return entries;
    } catch (error) {
      // An answer of the tree has an errno. Without one, this may be a pmxcfs from before the update, which lacks the call.
      if (entries.length === 0 && errnoOf(error) === null) return remote.list(path);
      throw error;
    }
  };
  stat: TreeAccess['stat'] = async (path) => (await this.#remote()).stat(path);
  read: TreeAccess['read'] = async (path) => (await this.#remote()).read(path);
  write: TreeAccess['write'] = async (...args) => (await this.#remote()).write(...args);
  changeIf: TreeAccess['changeIf'] = async (held, change) => (await this.#remote()).changeIf(held, change);
  rename: TreeAccess['rename'] = async (...args) => (await this.#remote()).rename(...args);
  remove: TreeAccess['remove'] = async (...args) => (await this.#remote()).remove(...args);
  makeDirectory: TreeAccess['makeDirectory'] = async (path) => (await this.#remote()).makeDirectory(path);

  /** Calls `events` from now on, also after a reconnection, and `onLost` when pmxcfs ends. */
  watch(events: FileSystemEvents, onLost: () => void): void {
    this.#watching = { events, onLost, retry: null };
    void this.#keepWatching();
  }

  close(): void {
    clearTimeout(this.#watching?.retry ?? undefined);
    this.#watching = null;
    void this.#client?.then(
      (client) => client.close(),
      () => undefined,
    );
    this.#client = null;
  }

  async #remote(): Promise<SocketClient<FileSystemControl>['remote']> {
    try {
      return (await this.#connect()).remote;
    } catch {
      throw new Error('pmxcfs is not running on this node');
    }
  }

  #connect(): Promise<SocketClient<FileSystemControl>> {
    this.#client ??= this.#open();
    return this.#client;
  }

  async #open(): Promise<SocketClient<FileSystemControl>> {
    const local: FileSystemEvents = {
      changed: (path) => this.#watching?.events.changed(path),
      statusChanged: (status) => {
        this.#told += 1;
        this.#watching?.events.statusChanged(status);
      },
    };
    try {
      const client = await connectSocket<FileSystemControl>(this.#path, local);
      void client.closed.then(() => {
        this.#client = null;
        if (this.#watching === null) return;
        this.#watching.onLost();
        this.#retry();
      });
      if (this.#watching !== null) await client.remote.watch();
      return client;
    } catch (error) {
      this.#client = null;
      throw error;
    }
  }

  async #keepWatching(): Promise<void> {
    try {
      const client = await this.#connect();
      // The connection may be older than the watch. Asking twice is harmless.
      await client.remote.watch();
      const told = this.#told;
      const status = await client.remote.status();
      // A status message that arrived meanwhile may be newer than this answer.
      if (this.#told === told) this.#watching?.events.statusChanged(status);
    } catch {
      this.#retry();
    }
  }

  #retry(): void {
    if (this.#watching === null || this.#watching.retry !== null) return;
    this.#watching.retry = setTimeout(() => {
      if (this.#watching !== null) this.#watching.retry = null;
      void this.#keepWatching();
    }, RETRY_MS);
  }
}
