/** Lets an administrator list, read and dismiss the changes that were set aside. The commands and the app share it. */
import { existsSync } from 'node:fs';
import { guestOfPath } from '../../core/conf/guest-numbers.ts';
import type { SetAsideFile } from '../../core/health/set-aside.ts';
import type { Node, TreeAccess } from '../../node/node.ts';
import { namesIn, toBase64, unless } from '../../node/tree/tree-files.ts';
import { errnoOf } from '../../core/tree/file-calls.ts';
import { readCopy, sha256 } from './examine-copy.ts';
import { notedDatabases, readNote } from './local-notes.ts';
import { withoutGuestLock } from './lost-changes.ts';
import { dismissalFile, readDismissal, readRecord, readRecords, SET_ASIDE_FORMAT } from './record.ts';
import type { Dismissal, LostFile, SetAsideRecord } from './record.ts';

export interface SetAsideChanges extends Pick<SetAsideRecord, 'id' | 'atMs' | 'isCertain' | 'copies' | 'omitted'> {
  readonly files: readonly SetAsideFile[];
  readonly dismissed: Pick<Dismissal, 'by' | 'atMs'> | null;
}

export interface SetAsideApi {
  /** The merges that discarded changes, the newest first, also dismissed ones. */
  setAsideChanges(): Promise<SetAsideChanges[]>;
  /** The discarded contents in base64, without a guest's lock. Null when this node does not have them. */
  setAsideFile(id: string, path: string): Promise<string | null>;
  /** Ends the finding on all nodes. Deletes nothing. */
  dismissSetAside(id: string, author: string): Promise<void>;
}

type Reviewer = Pick<Node, 'tree' | 'clock'> & { readonly paths: Pick<Node['paths'], 'tree'> };

export const setAsideCalls = (node: Reviewer): SetAsideApi => ({
  setAsideChanges: async () => {
    const records = await readRecords(node.tree, 'all');
    return Promise.all(records.map((record) => describeRecord(node.tree, record)));
  },
  setAsideFile: async (id, path) => readOwnContents(node, await findRecord(node.tree, id), path),
  dismissSetAside: (id, author) => dismiss(node, id, author),
});

export const dismissalTask = (id: string): { kind: string; title: string } => ({
  kind: 'dismiss-set-aside',
  title: `Dismiss the set-aside changes ${id}`,
});

export async function findRecord(tree: TreeAccess, id: string): Promise<SetAsideRecord> {
  const record = /^[0-9a-f]+$/.test(id) ? await readRecord(tree, id) : null;
  if (record === null) throw new Error(`There are no set-aside changes with the ID ${id}. See "pvecm set-aside list".`);
  return record;
}

export async function describeRecord(tree: TreeAccess, record: SetAsideRecord): Promise<SetAsideChanges> {
  const { atMs, copies, id, isCertain, omitted } = record;
  const guests = record.files.some(({ path }) => guestOfPath(path) !== null) ? await listGuestFiles(tree) : null;
  const files: SetAsideFile[] = [];
  for (const file of record.files) {
    const { kind, path, writtenMs } = file;
    const owner = guests?.get(guestOfPath(path) ?? 0) ?? path;
    files.push({ path, kind, writtenMs, now: await compare(tree, file), guestPath: owner === path ? null : owner });
  }
  const dismissal = await readDismissal(tree, id);
  const dismissed = dismissal && { by: dismissal.by, atMs: dismissal.atMs };
  return { id, atMs, isCertain, copies, omitted, files, dismissed };
}

async function compare(tree: TreeAccess, { digest, kind, path }: LostFile): Promise<SetAsideFile['now']> {
  try {
    const isFolder = (await tree.stat(path)).kind === 'directory';
    if (kind === 'removed') return isFolder ? 'same' : 'differs';
    if (isFolder !== (kind === 'folder')) return 'blocked';
    if (isFolder) return 'same';
    const present = withoutGuestLock(path, Buffer.from(await tree.read(path), 'base64'));
    return sha256(present) === digest ? 'same' : 'differs';
  } catch (error) {
    const errno = errnoOf(error);
    if (errno !== 'ENOENT' && errno !== 'ENOTDIR') throw error;
    if (kind === 'removed') return 'same';
    return errno === 'ENOENT' ? 'missing' : 'blocked';
  }
}

/** The path of each guest's configuration, by VMID. */
export async function listGuestFiles(tree: TreeAccess): Promise<Map<number, string>> {
  const namesOrNone = (folder: string): Promise<string[]> => unless('ENOTDIR', [], () => namesIn(tree, folder));
  const paths = new Map<number, string>();
  for (const node of await namesOrNone('nodes'))
    for (const folder of ['qemu-server', 'lxc', 'openvz'].map((type) => `nodes/${node}/${type}`))
      for (const name of await namesOrNone(folder)) {
        const vmid = guestOfPath(`${folder}/${name}`);
        if (vmid !== null) paths.set(vmid, `${folder}/${name}`);
      }
  return paths;
}

/** Base64; null when no database of this node has the contents that the record names. */
export async function readOwnContents(
  { paths }: Pick<Reviewer, 'paths'>,
  record: SetAsideRecord,
  path: string,
): Promise<string | null> {
  const digest = record.files.find((file) => file.path === path)?.digest;
  for (const database of notedDatabases(paths.tree)) {
    if (readNote(database)?.id !== record.id || !existsSync(database)) continue;
    const found = (await readCopy(database)).tree.find(path);
    if (!found.ok || found.value.kind !== 'file') continue;
    const data = withoutGuestLock(path, found.value.data);
    // A node that lagged behind the others of its partition has older contents.
    if (digest === undefined || sha256(data) === digest) return Buffer.from(data).toString('base64');
  }
  return null;
}

async function dismiss({ clock, tree }: Reviewer, id: string, by: string): Promise<void> {
  await findRecord(tree, id);
  if ((await readDismissal(tree, id)) !== null) return;
  const dismissal: Dismissal = { format: SET_ASIDE_FORMAT, by, atMs: clock.now() };
  try {
    await tree.write(dismissalFile(id), toBase64(`${JSON.stringify(dismissal)}\n`));
  } catch (error) {
    if (errnoOf(error) !== 'EACCES') throw error;
    throw new Error('The finding was not dismissed, because /etc/pve is read-only on this node.', { cause: error });
  }
}
