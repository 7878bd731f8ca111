/**
 * The record of each removed node in the tree. With it the cluster tells the node when it returns, removes its traces, and
 * never gives its id to another node.
 */
import * as z from 'zod/mini';
import { listedNodes } from '../../core/engine/settings.ts';
import type { TreeAccess } from '../../node/node.ts';
import { FOLDER } from '../../core/tree/file-calls.ts';
import { FACTS, type Rollout } from '../../core/rollout/record.ts';
import { makeFolder, namesIn, readOrNull, removeAll, toBase64 } from '../../node/tree/tree-files.ts';

const record = z.object({
  nodeId: z.number(),
  name: z.string(),
  addresses: z.array(z.string()),
  /** The person who removed it, and when by the clock of the node that wrote this. */
  by: z.string(),
  atMs: z.number(),
  /** Digest of the cluster's key at that time: the node still has it. Null without a key. */
  key: z.nullable(z.string()),
  /** It took no guest along, so the status offers to recover those in the archive. Missing in the records of older agents. */
  wasOffline: z.optional(z.boolean()),
  /** A sentence for each trace that was removed; null until then. */
  traces: z.nullable(z.array(z.string())),
});

export type RemovedNode = z.infer<typeof record>;

export const REMOVED = `${FOLDER}/removed`;
/** Has the former folder of each removed node, under its name. */
export const ARCHIVE = 'priv/ringmaster/removed';
const fileOf = (nodeId: number): string => `${REMOVED}/${nodeId}.json`;

export async function writeRemoved(tree: TreeAccess, node: RemovedNode): Promise<void> {
  for (const folder of [FOLDER, REMOVED]) await makeFolder(tree, folder);
  await tree.write(fileOf(node.nodeId), toBase64(`${JSON.stringify(node)}\n`));
}

export const forgetRemoved = (tree: TreeAccess, nodeId: number): Promise<void> => removeAll(tree, fileOf(nodeId));

export async function readRemoved(tree: Pick<TreeAccess, 'read'>, nodeId: number): Promise<RemovedNode | null> {
  const text = await readOrNull(tree, fileOf(nodeId));
  try {
    return text === null ? null : record.parse(JSON.parse(text));
  } catch {
    return null;
  }
}

/** The change that took a node out of corosync.conf, for one that was removed without a record of its own. Pure. */
export function removalAmong(ended: readonly Rollout[], nodeId: number): Pick<RemovedNode, 'by' | 'atMs'> | null {
  const lists = (text: string): boolean => listedNodes(text).nodes.some((node) => node.nodeId === nodeId);
  for (const { author: by, change, outcome } of ended) {
    if (change.kind !== 'conf' || outcome?.kind !== 'confirmed') continue;
    if (lists(change.before) && !lists(change.after)) return { by, atMs: outcome.atMs };
  }
  return null;
}

/** Can a node return that the cluster no longer lists? Each node that was ever here has written its facts. */
export async function mayReturn(
  tree: TreeAccess,
  listed: readonly { readonly nodeId: number | null }[],
): Promise<boolean> {
  if ((await namesIn(tree, REMOVED)).length > 0) return true;
  const ids = (await namesIn(tree, FACTS)).map((name) => Number.parseInt(name, 10));
  return ids.some((id) => !listed.some(({ nodeId }) => nodeId === id));
}

/** In the order of their ids. */
export async function removedNodes(tree: TreeAccess): Promise<RemovedNode[]> {
  const ids = (await namesIn(tree, REMOVED)).map((name) => Number.parseInt(name, 10)).sort((a, b) => a - b);
  const found = await Promise.all(ids.map((nodeId) => readRemoved(tree, nodeId)));
  return found.filter((one) => one !== null);
}
