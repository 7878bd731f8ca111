/**
 * Keeps the baseline of an apply in /etc/pve, so that every node can confirm it. It is a file of its own, because older agents drop
 * unknown fields when they rewrite the record of a rollout. The file is removed when nothing is left to compare.
 * It is compressed: the links of a hundred nodes would exceed the size limit of a file.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import { clusterSnapshot, type ClusterSnapshot } from '../../../core/health/baseline/snapshot.ts';
import type { TreeAccess } from '../../../node/node.ts';
import { makeFolder, namesIn, unless } from '../../../node/tree/tree-files.ts';
import type { Rollout } from '../../../core/rollout/record.ts';
import { FOLDER } from '../../../core/tree/file-calls.ts';
import { encodeDocument, parseDocument } from '../tree-questions.ts';

export const BASELINES = `${FOLDER}/baselines`;
/** Applies that begin at the same moment have all stored a baseline before one of them gets the record. */
const MAX_OTHERS = 3;

type Apply = Pick<Rollout, 'id' | 'startedMs'>;

const pathOf = ({ id, startedMs }: Apply): string => `${BASELINES}/${startedMs}-${id}.json.gz`;

export async function storeBaseline(tree: TreeAccess, apply: Apply, baseline: ClusterSnapshot): Promise<void> {
  for (const folder of [FOLDER, BASELINES]) await makeFolder(tree, folder);
  for (const name of (await namesIn(tree, BASELINES)).slice(0, -MAX_OTHERS))
    await tree.remove(`${BASELINES}/${name}`).catch(() => undefined);
  await tree.write(pathOf(apply), gzipSync(Buffer.from(encodeDocument(baseline), 'base64')).toString('base64'));
}

/** Null for a rollout that is no apply, or that an older agent has begun. */
export async function readBaseline(tree: TreeAccess, apply: Apply): Promise<ClusterSnapshot | null> {
  const stored = await unless<string | null>('ENOENT', null, () => tree.read(pathOf(apply)));
  try {
    return stored === null
      ? null
      : parseDocument(clusterSnapshot, gunzipSync(Buffer.from(stored, 'base64')).toString());
  } catch {
    // A damaged file must not keep anybody from rolling back.
    return null;
  }
}

export const removeBaseline = (tree: TreeAccess, apply: Apply): Promise<void> =>
  tree.remove(pathOf(apply)).catch(() => undefined);
