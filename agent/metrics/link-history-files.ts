/**
 * The history of this node's links on its own disk: a line for each row, in two files. When the newer one holds a day, it takes the
 * place of the older one. Nothing is synced, and the caller's thread never waits for the disk.
 */
import { appendFile, open, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { HISTORY_MS, readRows, type Row } from '../core/health/link-history/row.ts';
import { isMissing } from '../os/durable-file.ts';
import type { NodeLayout } from '../os/layout.ts';
import { seriesOf, type NodeSeries, type SeriesQuery } from '../core/health/link-history/series.ts';
import { askPmxcfs } from './ask-pmxcfs.ts';

type Home = Pick<NodeLayout, 'home'>;

export const MAX_FILE_BYTES = 1024 * 1024;

const newerFile = ({ home }: Home): string => join(home, 'link-history.jsonl');
const olderFile = ({ home }: Home): string => join(home, 'link-history.old.jsonl');

/** Reads no more than this agent writes, whatever has happened to the file. */
async function contentsOf(file: string): Promise<{ text: string; bytes: number }> {
  await using handle = await open(file).catch((error: unknown) => (isMissing(error) ? null : Promise.reject(error)));
  if (handle === null) return { text: '', bytes: 0 };
  const { size } = await handle.stat();
  const buffer = Buffer.alloc(Math.min(size, 2 * MAX_FILE_BYTES));
  await handle.read(buffer, 0, buffer.length, size - buffer.length);
  return { text: buffer.toString('utf8'), bytes: size };
}

/** The oldest row comes first. */
export async function storedRows(layout: Home): Promise<Row[]> {
  // The newer file is read first: if it is renamed in between, its rows come twice and none is missed.
  const newer = await contentsOf(newerFile(layout));
  const older = await contentsOf(olderFile(layout));
  return readRows(`${older.text}\n${newer.text}`);
}

/** For a node that has left its cluster: in the next one, the same ids mean other nodes. */
export async function forgetLinkHistory(layout: Home): Promise<void> {
  for (const file of [newerFile(layout), olderFile(layout)]) await rm(file, { force: true });
}

const timeIn = (rows: readonly Row[]): number => rows.reduce((sum, { ms }) => sum + ms, 0);

/** Returns the function that adds rows. Only one call may run at a time. */
export function rowWriter(layout: Home): (rows: readonly Row[]) => Promise<void> {
  /** What the newer file holds; null when that is not known. Its age is counted in rows, because the clock may jump. */
  let filled: { ms: number; bytes: number } | null = null;
  const measure = async (): Promise<{ ms: number; bytes: number }> => {
    const { bytes, text } = await contentsOf(newerFile(layout));
    return { bytes, ms: timeIn(readRows(text)) };
  };
  return async (rows) => {
    let before = filled ?? (await measure());
    filled = null;
    // Each row begins its own line, also after one that a crash or a full disk has cut short.
    const text = rows.map((row) => `\n${JSON.stringify(row)}`).join('');
    if (before.bytes > 0 && (before.ms >= HISTORY_MS || before.bytes + text.length > MAX_FILE_BYTES)) {
      await rename(newerFile(layout), olderFile(layout));
      before = { ms: 0, bytes: 0 };
    }
    await appendFile(newerFile(layout), text, { mode: 0o600 });
    filled = { ms: before.ms + timeIn(rows), bytes: before.bytes + text.length };
  };
}

/** Answers the app's question for the history of this node's links. It runs outside of pmxcfs, so that the ring does not wait for it. */
export async function readLinkHistory(layout: NodeLayout, query: SeriesQuery): Promise<NodeSeries> {
  const askedMs = Date.now();
  const unwritten = await askPmxcfs(layout, (pmxcfs) => pmxcfs.unwrittenLinkRows());
  return seriesOf([...(await storedRows(layout)), ...(unwritten ?? [])], query, askedMs);
}
