/**
 * Notices that the /etc/pve of a cluster has become empty, for instance because config.db was deleted on all nodes.
 *
 * Every cluster has corosync.conf in its tree from its creation on. So the evidence is a synchronized tree that has no file except
 * those that the agents write by themselves, on a node that has been a member before. A node that is joining or has lost its database
 * is not synchronized before it has the files of the others. The finding is then stored in the tree: it reaches all nodes, and
 * outlasts restarts and new files.
 */
import { model, parse } from '../core/conf/index.ts';
import type { EmptiedTree, OfferedBackup } from '../core/health/observation/observation.ts';
import { EMPTIED_FILE, isAgentFile } from '../core/tree/own-files.ts';
import type { Tree } from '../core/tree/tree.ts';
import { ROOT_INODE, type AnyOperation } from '../core/tree/types.ts';
import type { UsefulBackup } from './store/make-backup.ts';

interface Ports {
  /** This node had the state of its cluster before this process started. */
  readonly wasMember: boolean;
  tree(): Tree;
  isSynced(): boolean;
  submit(operation: AnyOperation, done: () => void): void;
  /** The newest first. */
  listBackups(): Promise<readonly UsefulBackup[]>;
  /** This node's corosync.conf. */
  localConf(): string | null;
  log(message: string): void;
  changed(): void;
}

const hasFiles = (tree: Tree, folder = ROOT_INODE, prefix = ''): boolean =>
  tree.list(folder).some(({ inode, kind, name }) => {
    const path = `${prefix}${name}${kind === 'directory' ? '/' : ''}`;
    return !isAgentFile(path) && (kind === 'file' || hasFiles(tree, inode, path));
  });

const clusterNameOf = (conf: string | null): string | null =>
  conf === null ? null : model(parse(conf)).totem.clusterName;

export class EmptiedWatch {
  readonly #ports: Ports;
  /** This process has seen the synchronized tree with its files. */
  #hasSeenFiles = false;
  /** The tree was seen empty, and does not have the note on that yet. */
  #isUnrecorded = false;
  #isWriting = false;
  /** Undefined until the backups are read. */
  #backup: OfferedBackup | null | undefined;
  #wasEmptied = false;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Whoever acts on the tree asks this first, so it must follow the tree at once. */
  status(): EmptiedTree | null {
    const tree = this.#ports.tree();
    const isSynced = this.#ports.isSynced();
    const isRecorded = tree.find(EMPTIED_FILE).ok;
    const hasConf = tree.find('corosync.conf').ok;
    const isEmpty =
      !isRecorded && !hasConf && isSynced && (this.#ports.wasMember || this.#hasSeenFiles) && !hasFiles(tree);
    // A program may remove corosync.conf to write it again. A tree that was empty from the start is lost, whatever is written next.
    const hasReturned = hasConf && this.#hasSeenFiles;
    this.#isUnrecorded = isEmpty || (this.#isUnrecorded && !isRecorded && !hasReturned);
    if (hasConf && isSynced && !this.#isUnrecorded) this.#hasSeenFiles = true;
    const isEmptied = isRecorded || this.#isUnrecorded;
    // Write EMPTIED_FILE now. If somebody created a file and pmxcfs restarted before the next tick, the alarm would be lost.
    if (!this.#hasSeenFiles) this.#record();
    if (!isEmptied) return null;
    return this.#backup === undefined ? {} : { backup: this.#backup };
  }

  /** The tree of another node has taken the place of this one. */
  replaced(): void {
    this.#isUnrecorded = false;
  }

  /** Call this every second. */
  tick(): void {
    const isEmptied = this.status() !== null;
    this.#record();
    if (isEmptied === this.#wasEmptied) return;
    this.#wasEmptied = isEmptied;
    this.#backup = undefined;
    this.#ports.changed();
    if (!isEmptied) return;
    this.#ports.log('/etc/pve has lost all its files. Run "pvecm status" for the way to restore them.');
    void this.#findBackup();
  }

  /** A failed write is repeated with the next tick. */
  #record(): void {
    if (!this.#isUnrecorded || this.#isWriting) return;
    const { submit } = this.#ports;
    const data = Buffer.from(`${JSON.stringify({ format: 1, sinceMs: Date.now() })}\n`);
    const operation = { kind: 'write', target: EMPTIED_FILE, data, create: true } as const;
    const conditions = [{ path: EMPTIED_FILE, contents: null }];
    this.#isWriting = true;
    submit({ kind: 'mkdir', path: EMPTIED_FILE.replace(/\/.*/, '') }, () =>
      submit({ kind: 'conditional', conditions, operation }, () => {
        // Call status() while #isWriting is still set. Otherwise it would retry a failed write in an endless loop.
        this.status();
        this.#isWriting = false;
      }),
    );
  }

  /** A backup from before the join, or of a former cluster, is of no use. */
  async #findBackup(): Promise<void> {
    const { changed, listBackups, localConf } = this.#ports;
    try {
      const name = clusterNameOf(localConf());
      const found = (await listBackups()).find(({ conf }) => conf !== null && clusterNameOf(conf) === name);
      this.#backup =
        found === undefined
          ? null
          : { file: found.file, madeMs: found.madeMs, files: found.files, version: found.version };
    } catch {
      this.#backup = null;
    }
    changed();
  }
}
