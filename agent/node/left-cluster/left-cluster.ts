/**
 * A note on this node's disk: it leaves its cluster, or was removed from it. As long as the file is there its engine does
 * not start (build/units, cli/installation/supervise.ts), so that the node neither votes nor writes.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';
import type { NodeLayout } from '../../os/layout.ts';

const note = z.object({
  /**
   * `leaving`: it was asked to leave, has stopped its engine, and waits until the others run without it. `removed`: it was
   * removed while it was away; a person decides what becomes of it. `separating`: it becomes a host of its own when pmxcfs
   * starts.
   */
  state: z.enum(['leaving', 'removed', 'separating']),
  clusterName: z.string(),
  /** The person who removed it. */
  by: z.string(),
  /** Milliseconds since 1970. */
  atMs: z.number(),
  /** The whole cluster is dissolved. */
  isDissolution: z.boolean(),
  /** It leaves without the cluster, which may go on using the shared storages for this node's guests. */
  isAlone: z.optional(z.boolean()),
});

export type LeftCluster = z.infer<typeof note>;

type Home = Pick<NodeLayout, 'home'>;

const file = ({ home }: Home): string => join(home, 'left-cluster.json');

export function readLeftCluster(layout: Home): LeftCluster | null {
  const text = readFileOrNull(file(layout))?.toString('utf8');
  try {
    return text === undefined ? null : note.parse(JSON.parse(text));
  } catch {
    return null;
  }
}
export const writeLeftCluster = (layout: Home, next: LeftCluster): void =>
  replaceFile(file(layout), `${JSON.stringify(next)}\n`);
export const forgetLeftCluster = (layout: Home): void => rmSync(file(layout), { force: true });

/** For a node that was removed while it was away. */
export const removedWords = ({ clusterName, by, atMs }: LeftCluster): string =>
  `this node was removed from the cluster ${clusterName} by ${by} on ${new Date(atMs).toISOString().slice(0, 10)}`;

export const WAYS_ON =
  'To use it again, run "pvecm leave" to make it standalone with its own files and guests, or "pvecm add ADDRESS" to join a cluster.';
