/** Reads the firewall files that count now: those of a change on trial, or else those in the tree. */
import { CLUSTER_FILE, guestFile, guestOfFile, hostFile } from '../../core/firewall/conf/index.ts';
import type { GuestTexts } from '../../core/firewall/guests/plan.ts';
import { isOpen } from '../../core/rollout/record.ts';
import { lastRollout } from '../../rollout/store.ts';
import type { TreeAccess } from '../../node/node.ts';
import { namesIn, readOrNull } from '../../node/tree/tree-files.ts';
import { isHeld } from './held-files.ts';

/** Null stands for a file that is removed. */
interface NewText {
  readonly path: string;
  readonly text: string | null;
}

export interface FirewallFiles {
  /** '' where there is no such file. */
  readonly textOf: (path: string) => Promise<string>;
  /** A file that is held counts as missing. */
  ofGuest(vmid: number, node: string): Promise<GuestTexts>;
  /** The guest's file is from before an upgrade, and nobody has applied or changed it since. */
  isHeld(vmid: number): Promise<boolean>;
  /** False while the file is only edited or on trial. */
  readonly isInTree: (path: string) => boolean;
  /** The numbers of the guests that have a file, sorted. */
  guests(): Promise<number[]>;
}

/** `edited`: texts that are not applied yet, and count before all others. Each file is read once. */
export async function firewallFiles(tree: TreeAccess, edited: readonly NewText[] = []): Promise<FirewallFiles> {
  const newer = [...edited, ...(await textsOnTrial(tree))];
  const known = new Map(newer.toReversed().map(({ path, text }) => [path, text ?? '']));
  const textOf = async (path: string): Promise<string> => {
    const text = known.get(path) ?? (await readOrNull(tree, path)) ?? '';
    known.set(path, text);
    return text;
  };
  const isInTree = (path: string): boolean => !newer.some((one) => one.path === path);
  const isHeldNow = async (vmid: number): Promise<boolean> => isInTree(guestFile(vmid)) && (await isHeld(tree, vmid));
  return {
    textOf,
    isInTree,
    isHeld: isHeldNow,
    ofGuest: async (vmid, node) => ({
      cluster: await textOf(CLUSTER_FILE),
      host: await textOf(hostFile(node)),
      guest: (await isHeldNow(vmid)) ? '' : await textOf(guestFile(vmid)),
    }),
    guests: async () => {
      const paths = (await namesIn(tree, 'firewall')).map((name) => `firewall/${name}`);
      const numbers = [...paths, ...newer.map(({ path }) => path)].flatMap((path) => guestOfFile(path) ?? []);
      return [...new Set(numbers)].sort((a, b) => a - b);
    },
  };
}

/** The texts of an open change, which get into the tree only when they are confirmed. */
async function textsOnTrial(tree: TreeAccess): Promise<NewText[]> {
  const rollout = await lastRollout(tree);
  if (rollout?.change.kind !== 'firewall' || !isOpen(rollout) || rollout.stage === 0 || rollout.undo !== null)
    return [];
  return rollout.change.files.map(({ after, path }) => ({ path, text: after }));
}
