/** Keeps in the tree which nodes are in standby, so that every administrator's app knows it. */
import * as z from 'zod/mini';
import { FOLDER } from '../core/tree/file-calls.ts';
import type { TreeAccess } from './node.ts';
import { makeFoldersAbove, namesIn, readOrNull, removeAll, toBase64 } from './tree/tree-files.ts';

export interface Standby {
  readonly nodeId: number;
  /** Milliseconds since 1970. Proxmox VE and Pacemaker keep neither the time nor the person. */
  readonly sinceMs: number | null;
  readonly by: string | null;
  /** An administrator has set it in Pacemaker, so the app does not end it. */
  readonly isForeign?: boolean;
}

const STANDBY = `${FOLDER}/standby`;
/** Each node has a file of its own, so that two administrators never overwrite each other. */
const fileOf = (nodeId: number): string => `${STANDBY}/${nodeId}.json`;

const stored = z.object({ format: z.literal(1), nodeId: z.number(), sinceMs: z.number(), by: z.string() });

/** Passes over a file that is damaged or has a newer format. */
export async function readStandby(tree: TreeAccess): Promise<Standby[]> {
  const found: Standby[] = [];
  for (const name of await namesIn(tree, STANDBY)) {
    try {
      const { by, nodeId, sinceMs } = stored.parse(JSON.parse((await readOrNull(tree, `${STANDBY}/${name}`)) ?? ''));
      found.push({ nodeId, sinceMs, by });
    } catch {
      // The other nodes' files still count.
    }
  }
  return found;
}

/** A standby that has begun already keeps its time and its person. */
export async function beginStandby(tree: TreeAccess, nodeId: number, by: string, sinceMs: number): Promise<void> {
  if ((await readStandby(tree)).some((one) => one.nodeId === nodeId)) return;
  await makeFoldersAbove(tree, fileOf(nodeId));
  await tree.write(fileOf(nodeId), toBase64(`${JSON.stringify({ format: 1, nodeId, sinceMs, by })}\n`));
}

export const endStandby = (tree: TreeAccess, nodeId: number): Promise<void> => removeAll(tree, fileOf(nodeId));
