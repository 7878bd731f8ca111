/**
 * The record of one merge that discarded changes. It lives in /etc/pve, so every node knows it. It
 * names the files only: their contents stay in the databases of the nodes that lost.
 */
import * as z from 'zod/mini';
import type { SetAsideSummary } from '../../core/health/set-aside.ts';
import type { TreeAccess } from '../../node/node.ts';
import { namesIn, readOrNull } from '../../node/tree/tree-files.ts';
import { FOLDER } from '../../core/tree/file-calls.ts';

/** Only root reads it, because it has the digests of secret files. */
export const RECORDS = `priv/${FOLDER}/set-aside`;
export const recordFile = (id: string): string => `${RECORDS}/${id}.json`;
/** A file of its own, so that a listing tells which records are open. */
export const dismissalFile = (id: string): string => `${RECORDS}/${id}.dismissed`;

/** Raised when an older agent would misread a record. */
export const SET_ASIDE_FORMAT = 1;

const lostFile = z.object({
  path: z.string(),
  kind: z.enum(['written', 'removed', 'folder']),
  /** SHA-256 of the contents; null unless the file was written. */
  digest: z.nullable(z.string()),
  /** Milliseconds since 1970; null for a removed file. */
  writtenMs: z.nullable(z.number()),
  /** Epoch and index of the change. They tell which of two nodes has the later contents. */
  version: z.tuple([z.number(), z.number()]),
});

export const storedRecord = z.object({
  format: z.literal(SET_ASIDE_FORMAT),
  id: z.string().check(z.regex(/^[0-9a-f]{8}$/)),
  /** The time of the merge, in milliseconds since 1970. */
  atMs: z.number(),
  /** See LostChanges. */
  isCertain: z.boolean(),
  /** The databases of the nodes that lost. `isGone`: the file has been deleted. */
  copies: z.array(z.object({ nodeId: z.number(), node: z.string(), file: z.string(), isGone: z.boolean() })),
  files: z.array(lostFile),
  /** The number of further files, for which the record has no room. */
  omitted: z.number(),
});

export type SetAsideRecord = z.infer<typeof storedRecord>;
export type LostFile = z.infer<typeof lostFile>;

const dismissal = z.object({ format: z.literal(SET_ASIDE_FORMAT), by: z.string(), atMs: z.number() });
export type Dismissal = z.infer<typeof dismissal>;

/** Null for a text that is damaged or has a newer format. */
export function parseStored<T>(schema: z.ZodMiniType<T>, text: string | null): T | null {
  try {
    return schema.parse(JSON.parse(text ?? ''));
  } catch {
    return null;
  }
}

export const hasNewerFormat = (text: string | null): boolean =>
  (parseStored(z.object({ format: z.number() }), text)?.format ?? 0) > SET_ASIDE_FORMAT;

export const readRecord = async (tree: TreeAccess, id: string): Promise<SetAsideRecord | null> =>
  parseStored(storedRecord, await readOrNull(tree, recordFile(id)));

export const readDismissal = async (tree: TreeAccess, id: string): Promise<Dismissal | null> =>
  parseStored(dismissal, await readOrNull(tree, dismissalFile(id)));

/** The newest first. */
export async function readRecords(tree: TreeAccess, which: 'open' | 'all'): Promise<SetAsideRecord[]> {
  const names = await namesIn(tree, RECORDS);
  const ids = names.flatMap((name) => /^(.+)\.json$/.exec(name)?.[1] ?? []);
  const wanted = which === 'all' ? ids : ids.filter((id) => !names.includes(`${id}.dismissed`));
  const records = await Promise.all(wanted.map((id) => readRecord(tree, id)));
  return records.flatMap((record) => record ?? []).sort((left, right) => right.atMs - left.atMs);
}

const NAMED_PATHS = 5;
/** A report with more would be refused by the app. */
const MAX_SUMMARIES = 50;

export const summarize = ({ copies, files, id, isCertain, omitted }: SetAsideRecord): SetAsideSummary => ({
  id,
  isCertain,
  copies: copies.map(({ file, isGone, node }) => ({ node, file, isGone })),
  paths: files.slice(0, NAMED_PATHS).map(({ path }) => path.slice(0, 200)),
  count: files.length + omitted,
});

export const readOpenSummaries = async (tree: TreeAccess): Promise<SetAsideSummary[]> =>
  (await readRecords(tree, 'open')).slice(0, MAX_SUMMARIES).map(summarize);

/** A file of /etc/pve holds 1 MiB. */
const MAX_LIST_BYTES = 900 * 1024;

/** The files that fit into a record, and the number of the others. */
export function fitFiles(all: readonly LostFile[]): Pick<SetAsideRecord, 'files' | 'omitted'> {
  let bytes = 0;
  const end = all.findIndex((file) => (bytes += Buffer.byteLength(JSON.stringify(file)) + 1) > MAX_LIST_BYTES);
  return end === -1 ? { files: [...all], omitted: 0 } : { files: all.slice(0, end), omitted: all.length - end };
}

const isLater = ({ version: [epoch, index] }: LostFile, { version: than }: LostFile): boolean =>
  epoch === than[0] ? index > than[1] : epoch > than[0];

/** Adds what one node knows to the published record. `hasNews`: the result lists contents that the published record lacked. */
export function mergeRecords(
  published: SetAsideRecord,
  own: SetAsideRecord,
): { readonly record: SetAsideRecord; readonly hasNews: boolean } {
  const byPath = new Map(published.files.map((file) => [file.path, file]));
  const known = new Set(published.files.map(({ digest, path }) => `${digest} ${path}`));
  for (const file of own.files) {
    const other = byPath.get(file.path);
    if (other === undefined ? published.omitted === 0 : isLater(file, other)) byPath.set(file.path, file);
  }
  const { files, omitted } = fitFiles([...byPath.values()].sort((left, right) => (left.path < right.path ? -1 : 1)));
  const others = published.copies.filter((copy) =>
    own.copies.every(({ file, nodeId }) => nodeId !== copy.nodeId || file !== copy.file),
  );
  const copies = [...others, ...own.copies].sort((a, b) => a.nodeId - b.nodeId || (a.file < b.file ? -1 : 1));
  return {
    record: { ...published, copies, files, omitted: Math.max(omitted, published.omitted, own.omitted) },
    hasNews: files.some(({ digest, path }) => !known.has(`${digest} ${path}`)),
  };
}
