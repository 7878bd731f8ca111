/**
 * Reads and writes the records of migrations in the tree, ringmaster/moves/ID.json. A record says which node has the guest in the
 * end.
 */
import * as z from 'zod/mini';
import type { TreeAccess } from '../../node/node.ts';
import { makeFolder, namesIn, readOrNull, toBase64, unless } from '../../node/tree/tree-files.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { FOLDER } from '../../core/tree/file-calls.ts';

/** Raised when an older agent would misread a record. */
const FORMAT = 1;

const record = z.object({
  format: z.literal(FORMAT),
  vmid: z.number(),
  source: z.string(),
  target: z.string(),
  state: z.enum(['open', 'kept', 'taken']),
});

export type MigrationRecord = z.infer<typeof record>;

const MIGRATIONS = `${FOLDER}/moves`;
const pathOf = (id: string): string => `${MIGRATIONS}/${id}.json`;

export async function readRecord(tree: TreeAccess, id: string): Promise<MigrationRecord | null> {
  const text = await readOrNull(tree, pathOf(id));
  // Throw for an unreadable record: if it counted as missing, a node would delete its copy of the guest.
  return text === null ? null : record.parse(JSON.parse(text));
}

/** By id. Records that only a newer agent reads are left to the nodes that have one. */
export async function allRecords(tree: TreeAccess): Promise<ReadonlyMap<string, MigrationRecord>> {
  const found = new Map<string, MigrationRecord>();
  for (const name of await namesIn(tree, MIGRATIONS)) {
    const id = name.replace(/\.json$/, '');
    const one = await readRecord(tree, id).catch(() => null);
    if (one !== null) found.set(id, one);
  }
  return found;
}

type FileAsRead = Pick<GuestFile, 'path' | 'text'>;

/** Resolves to false when the guest's file is gone, or is not the one that was seen. */
export async function openRecord(
  tree: TreeAccess,
  id: string,
  ends: Pick<MigrationRecord, 'vmid' | 'source' | 'target'>,
  guest: FileAsRead,
): Promise<boolean> {
  for (const folder of [FOLDER, MIGRATIONS]) await makeFolder(tree, folder);
  return change(tree, id, null, { format: FORMAT, ...ends, state: 'open' }, guest);
}

/**
 * Resolves to false, and changes nothing, when the guest's file has moved or changed, or when the other node has decided first.
 */
export async function decide(
  tree: TreeAccess,
  id: string,
  state: 'kept' | 'taken',
  ends: Pick<MigrationRecord, 'vmid' | 'source' | 'target'>,
  guest: FileAsRead,
): Promise<boolean> {
  const present = await readRecord(tree, id);
  if (present !== null && present.state !== 'open') return present.state === state;
  return change(tree, id, present, { format: FORMAT, ...ends, state }, guest);
}

function change(
  tree: TreeAccess,
  id: string,
  before: MigrationRecord | null,
  after: MigrationRecord,
  { path, text }: FileAsRead,
): Promise<boolean> {
  // Always the same text for one record, because it is compared byte by byte.
  const written = ({ source, state, target, vmid }: MigrationRecord): string =>
    toBase64(`${JSON.stringify({ format: FORMAT, vmid, source, target, state })}\n`);
  const held = [
    { path: pathOf(id), contents: before === null ? null : written(before) },
    { path, contents: toBase64(text) },
  ];
  return tree.changeIf(held, { path: pathOf(id), contents: written(after) });
}

export const removeRecord = (tree: TreeAccess, id: string): Promise<void> =>
  unless('ENOENT', undefined, () => tree.remove(pathOf(id)));
