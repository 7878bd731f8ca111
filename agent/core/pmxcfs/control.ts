/** The calls and events of pmxcfs's control socket (birpc over JSON lines). Types only. */
import type { EngineStatus } from '../engine/engine.ts';
import type { LinkReading } from '../health/link-history/reading.ts';
import type { Row } from '../health/link-history/row.ts';
import type { StoreHealth } from '../health/node/store-fault.ts';
import type { EmptiedTree } from '../health/observation/observation.ts';
import type { CopyReport } from '../replica/copy-report.ts';

export interface TreeEntry {
  readonly name: string;
  readonly kind: 'file' | 'directory' | 'link';
  readonly size: number;
  /** Milliseconds since 1970; whole seconds. */
  readonly mtimeMs: number;
  /** Permission bits, for instance 0o640. */
  readonly mode: number;
  /** Only for links. */
  readonly target?: string;
  /** The node that last changed it; absent for links and virtual files. */
  readonly writer?: number;
}

type Writability =
  | { readonly kind: 'writable' }
  /** `reason` is one plain sentence for a person. */
  | { readonly kind: 'read-only'; readonly reason: string };

export interface FileSystemStatus {
  /** `local`: this node belongs to no cluster. */
  readonly mode: 'local' | 'cluster';
  readonly pid: number;
  readonly mount:
    | {
        readonly kind: 'mounted';
        readonly at: string;
        /** The format in which it leaves its mount to the next pmxcfs (fuse/handover.ts). The installer of 0.5.0 reads it. */
        readonly handover?: number;
      }
    | { readonly kind: 'none'; readonly reason: string };
  readonly writability: Writability;
  /** Whether /etc/pve takes writes. They may wait while the nodes agree on the latest state. */
  readonly accepting?: boolean;
  /** This replica has the state of the quorate lineage. */
  readonly synced: boolean;
  /** The members that cannot store writes. Missing in local mode. */
  readonly stores?: StoreHealth;
  /** Set while the tree has lost its files (emptied-watch.ts). Nothing on the node may follow the tree meanwhile. */
  readonly emptied?: EmptiedTree;
  /** The administrator has chosen this copy for the next merge, and the membership has not changed since. */
  readonly isPreferred?: true;
  /** Why the last backup of the database failed. */
  readonly backupFailure?: string;
  /** The position in the replicated history. */
  readonly version: { readonly epoch: number; readonly index: number };
  readonly entries: number;
  readonly bytes: number;
  readonly limits: { readonly entries: number; readonly bytes: number };
  /** The last change of corosync.conf that this node refused since pmxcfs was started. */
  readonly confRefused?: { readonly reason: string; readonly timeMs: number };
}

/** The required contents of a file, in base64; null: it must not exist. */
export interface FormerContents {
  readonly contents: string | null;
}
export interface ExpectedFile extends FormerContents {
  readonly path: string;
}

export interface ListedPart {
  readonly entries: readonly TreeEntry[];
  /** Pass this to `listPart` to get the next part. Null after the last one. */
  readonly next: number | null;
}

/**
 * Paths are relative to the mount, without a leading slash; '' is the root. A failed call rejects with an Error whose
 * message starts with the errno: `EACCES: no quorum`. Changes pass the same checks as those through the mount
 * (checked-tree.ts), except for `changeIf`.
 */
export interface FileSystemControl {
  status(): FileSystemStatus;
  /** The connection cannot carry the answer for more than about 70 000 entries: use `listPart` there. */
  list(path: string): Promise<TreeEntry[]>;
  /** The first part of a directory, or with `next` a further one, on the same connection. */
  listPart(path: string, next?: number): ListedPart;
  stat(path: string): TreeEntry;
  /** Returns the contents in base64. */
  read(path: string): string;
  /**
   * Creates or replaces the file; resolves when a majority has it. Contents in base64. Rejects with ESTALE if at that
   * point of the common order the file does not have the `former` contents.
   */
  write(path: string, base64: string, former?: FormerContents): Promise<void>;
  /**
   * Gives a file these contents, or removes it (null), if at that point of the common order all `expected` files are as
   * they say. Resolves to false, with nothing changed, when one is not. One atomic operation.
   *
   * NOT CHECKED: for procedures, which validate corosync.conf for all nodes themselves. They also write texts that the
   * checks refuse: the former version when a trial ends, and the file for the engine that the cluster changes to.
   */
  changeIf(expected: readonly ExpectedFile[], change: ExpectedFile): Promise<boolean>;
  /** `noReplace`: rejects with EEXIST when something has the new path. */
  rename(from: string, to: string, noReplace?: boolean): Promise<void>;
  /** `former`: as for `write`, for a file. */
  remove(path: string, former?: FormerContents): Promise<void>;
  makeDirectory(path: string): Promise<void>;
  /** From now on this connection gets events. */
  watch(): void;
}

/** One more call of the socket. */
export interface MembershipControl {
  /** Members and quorum as pmxcfs knows them, with either engine. Null in local mode. */
  membership(): EngineStatus | null;
  /** Asks the pmxcfs of all members for a sign of life. Resolves when `stores` of the status has the result. */
  pollStores?(): Promise<void>;
}

/** The calls that forecast and decide a merge. */
export interface CopyControl {
  reportCopy(): CopyReport;
  /** Lets this node's copy win against those with a lower choice. Resolves when that is stored. */
  preferCopy(choice: number): Promise<void>;
}

/** The calls for the history of links and the metrics. Missing in local mode. */
export interface LinkControl {
  /** The last reading of the links; null while the engine is down. */
  linkReading(): LinkReading | null;
  /** The newest rows of the history, which are not on disk yet. */
  unwrittenLinkRows(): Row[];
}

export interface FileSystemEvents {
  /** Any node has created, changed or removed this path. '' stands for all paths: many have changed, or this client reads too slowly. */
  changed(path: string): void;
  statusChanged(status: FileSystemStatus): void;
}
