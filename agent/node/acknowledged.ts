/** Keeps the acknowledged events in the tree, so that `pvecm status` on every node and every administrator's app agree. */
import * as z from 'zod/mini';
import { MAX_ACKNOWLEDGED, RECENT_MS, type Acknowledgement } from '../core/health/past-events.ts';
import { FOLDER } from '../core/tree/file-calls.ts';
import type { TreeAccess } from './node.ts';
import { makeFolder, readOrNull, toBase64 } from './tree/tree-files.ts';

const FILE = `${FOLDER}/acknowledged.json`;

const stored = z.object({
  format: z.literal(1),
  events: z.array(z.object({ fault: z.string(), node: z.string(), atMs: z.number() })),
});

/** A damaged file counts as empty, which only brings some warnings back. */
export async function readAcknowledged(tree: TreeAccess): Promise<Acknowledgement[]> {
  const text = await readOrNull(tree, FILE);
  try {
    return text === null ? [] : stored.parse(JSON.parse(text)).events;
  } catch {
    return [];
  }
}

/** Drops the events that are too old to raise a warning. Rejects if /etc/pve is read-only. */
export async function acknowledge(tree: TreeAccess, added: readonly Acknowledgement[], nowMs: number): Promise<void> {
  const kept = (await readAcknowledged(tree)).filter(({ atMs }) => nowMs - atMs < 2 * RECENT_MS);
  const contents = stored.parse({ format: 1, events: [...kept, ...added].slice(-MAX_ACKNOWLEDGED) });
  await makeFolder(tree, FOLDER);
  await tree.write(FILE, toBase64(`${JSON.stringify(contents)}\n`));
}
