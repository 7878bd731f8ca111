/**
 * Tells the cluster what this node's set-aside databases hold. It works from the files alone, so it also covers a crash right after a
 * merge, and the databases that an older release has left.
 */
import { existsSync } from 'node:fs';
import { describePaths } from '../../core/health/set-aside.ts';
import type { TreeAccess } from '../../node/node.ts';
import { makeFoldersAbove, readOrNull, removeAll, toBase64 } from '../../node/tree/tree-files.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { regularly } from '../../os/regularly.ts';
import { setAsideDatabases } from '../../pmxcfs/store/replaced-databases.ts';
import { messageOf } from '../../core/result.ts';
import { examineCopy, type CopyComparison } from './examine-copy.ts';
import { isReleased, notedDatabases, readNote, removeNote, setReleased, writeNote } from './local-notes.ts';
import {
  dismissalFile,
  hasNewerFormat,
  mergeRecords,
  parseStored,
  recordFile,
  RECORDS,
  storedRecord,
  summarize,
  type SetAsideRecord,
} from './record.ts';

export interface PublisherPort extends Pick<CopyComparison, 'self' | 'present'> {
  /** The folder of the database. */
  readonly directory: string;
  readonly tree: TreeAccess;
  log(severity: 'notice' | 'warning', message: string): void;
}

export class CopyPublisher {
  readonly #port: PublisherPort;
  /** The databases that this process has set aside, and whether they may hold an acknowledged write. */
  readonly #fresh = new Map<string, boolean>();
  readonly #unreadable = new Set<string>();

  constructor(port: PublisherPort) {
    this.#port = port;
  }

  noteSetAside(file: string, hasAcknowledged: boolean): void {
    this.#fresh.set(file, hasAcknowledged);
  }

  /** Resolves to false while /etc/pve is not writable. It may then be outdated, so nothing is compared with it. */
  async publish(): Promise<boolean> {
    const { directory, tree } = this.#port;
    const databases = [...new Set([...setAsideDatabases(directory), ...notedDatabases(directory)])];
    for (const file of databases) {
      if ((await tree.status())?.writability.kind !== 'writable') return false;
      const note = readNote(file) ?? (await this.#examine(file));
      if (note !== null) await this.#publishNote(file, note);
    }
    return true;
  }

  async #examine(file: string): Promise<SetAsideRecord | null> {
    if (isReleased(file) || this.#unreadable.has(file)) return null;
    const { log, present, self } = this.#port;
    const fresh = this.#fresh.get(file);
    let record: SetAsideRecord | null;
    try {
      // The writer of an unacknowledged change got an error, or has sent it again.
      record = fresh === false ? null : await examineCopy({ file, self, present, isFresh: fresh === true });
    } catch (error) {
      this.#unreadable.add(file);
      log('warning', `${file} may hold lost changes, but cannot be read: ${messageOf(error)}`);
      return null;
    }
    if (record === null) {
      setReleased(file, true);
      log('notice', `no files were lost when ${file} was set aside`);
      return null;
    }
    writeNote(file, record);
    const what = `changes to ${describePaths(summarize(record))} were set aside`;
    log('warning', `${what} in ${file}; see "pvecm set-aside list ${record.id}"`);
    return record;
  }

  async #publishNote(file: string, note: SetAsideRecord): Promise<void> {
    const { log, self, tree } = this.#port;
    const isGone = !existsSync(file);
    const own = { ...note, copies: [{ nodeId: self.nodeId, node: self.name, file, isGone }] };
    const path = recordFile(note.id);
    const text = await readOrNull(tree, path);
    const published = parseStored(storedRecord, text);
    if (text === null && isReleased(file)) return removeNote(file);
    if (hasNewerFormat(text)) return;
    const { record, hasNews } = published === null ? { record: own, hasNews: true } : mergeRecords(published, own);
    // A node that returns later may bring changes that the administrator has not seen.
    if (hasNews) await removeAll(tree, dismissalFile(note.id));
    const next = `${JSON.stringify(record)}\n`;
    if (next !== text) {
      await makeFoldersAbove(tree, path);
      const former = { path, contents: text === null ? null : toBase64(text) };
      // The other nodes of the partition publish at the same moment.
      if (!(await tree.changeIf([former], { path, contents: toBase64(next) }))) return this.#publishNote(file, note);
    }
    const isDismissed = (await readOrNull(tree, dismissalFile(note.id))) !== null;
    if (!isGone) return setReleased(file, isDismissed);
    if (!isDismissed) log('warning', `${file} was deleted before its changes were reviewed`);
    else if (record.copies.every((copy) => copy.isGone))
      for (const each of [path, dismissalFile(note.id)]) await removeAll(tree, each);
    setReleased(file, false);
    removeNote(file);
  }
}

/** The databases of a standalone host stem from a cluster that it has left, and must not be reported to its next one. */
export async function releaseAllCopies({ treeState }: Pick<NodeLayout, 'treeState'>): Promise<void> {
  for (const file of setAsideDatabases(treeState)) setReleased(file, true);
  for (const file of notedDatabases(treeState)) removeNote(file);
}

const RETRY_MS = 2_000;
/** Nothing tells when somebody deletes a database. */
const CHECK_MS = 60_000;

export interface CopyFollower extends Pick<CopyPublisher, 'noteSetAside'> {
  /** '' stands for the whole tree. */
  treeChanged(path: string): void;
  close(): void;
}

/** Runs the publisher inside pmxcfs. */
export function followCopies(port: PublisherPort): CopyFollower {
  const publisher = new CopyPublisher(port);
  let state: 'idle' | 'running' | 'closed' = 'idle';
  let isDue = true;
  let lastError = '';

  async function run(): Promise<void> {
    if (!isDue || state !== 'idle') return;
    [state, isDue] = ['running', false];
    const isDone = await publisher.publish().catch((error: unknown) => {
      const message = `the set-aside changes of this node could not be reported to the cluster: ${messageOf(error)}`;
      if (message !== lastError && state === 'running') port.log('warning', message);
      lastError = message;
      return false;
    });
    isDue ||= !isDone;
    if (state === 'running') state = 'idle';
  }

  const ends = [regularly(RETRY_MS, () => void run()), regularly(CHECK_MS, () => (isDue = true))];
  return {
    noteSetAside: (file, hasAcknowledged) => {
      publisher.noteSetAside(file, hasAcknowledged);
      isDue = true;
      setImmediate(() => void run());
    },
    treeChanged: (path) => {
      isDue ||= path === '' || path.startsWith(RECORDS);
    },
    close: () => {
      state = 'closed';
      for (const end of ends) end();
    },
  };
}
