/** Lets changes of the cluster that were asked for at the same time run one after the other. */
import type { Node } from '../node/node.ts';
import { knownHoldingRun } from '../node/rolling-run.ts';
import { throwIfCancelled, type Say } from '../core/procedure.ts';
import { ClusterLock, holderWords } from './cluster-lock.ts';
import { isOpen, joiningOf, stageOf, wordsOf, type Rollout } from '../core/rollout/record.ts';
import { inTurn, lastRollout } from './store.ts';

/** The longest wait for one other change. */
export const TURN_MS = 600_000;
/** `pvecm conf apply --yes` confirms its own trial within this time. A trial that lasts longer waits for a person. */
const CONFIRM_MS = 3_000;
/** A join or a restart of the engines takes quorum away for less than this. A longer loss is for the change itself to judge. */
const READ_ONLY_MS = 60_000;
const POLL_MS = 250;

type Ports = Pick<Node, 'clock' | 'hostname' | 'tree'>;

export interface Waiting {
  readonly signal: AbortSignal;
  readonly say: Say;
  /** The longest wait for one other change. */
  readonly withinMs: number;
}

/**
 * Runs a change that plans and begins a rollout. The record of rollouts is its lock, so that it holds nothing while it asks a person.
 * When another rollout has begun first and the change has failed without one of its own, it waits again and plans anew.
 */
export async function asNextRollout<T>(node: Ports, waiting: Waiting, change: () => Promise<T>): Promise<T> {
  for (;;) {
    const before = await untilFree(node, new ClusterLock(node), waiting);
    const turn = { after: before?.id ?? null, isBegun: false };
    try {
      return await inTurn(turn, change);
    } catch (error) {
      const last = await lastRollout(node.tree).catch(() => null);
      if (turn.isBegun || waiting.signal.aborted || last === null || last.id === turn.after) throw error;
      waiting.say(
        'Another cluster change started first. When it finishes, the plan for this change will be regenerated.',
      );
    }
  }
}

/** Runs a change while it has the lock of the cluster. `what` names it to those who wait. */
export async function withClusterLock<T>(
  node: Ports,
  { author, what, ...waiting }: Waiting & { readonly what: string; readonly author: string },
  change: () => Promise<T>,
): Promise<T> {
  const lock = new ClusterLock(node);
  do await untilFree(node, lock, waiting);
  // Without quorum nobody can take the lock. The change then gives its own refusal, or needs no quorum.
  while ((await isWritable(node)) && !(await lock.take(what, author)));
  try {
    return await change();
  } finally {
    await lock.release();
  }
}

const isWritable = async ({ tree }: Ports): Promise<boolean> => (await tree.status())?.writability.kind === 'writable';

const waitsForPerson = (open: Rollout): boolean =>
  open.undo === null && stageOf(open).name === 'confirm' && joiningOf(open).length === 0;

/**
 * Waits until no other change is under way, or until waiting has no use. Resolves to the last rollout. Rejects when one change takes
 * too long.
 */
async function untilFree(node: Ports, lock: ClusterLock, { say, signal, withinMs }: Waiting): Promise<Rollout | null> {
  const { clock, tree } = node;
  let awaited = { id: '', endMs: 0 };
  let writableMs = clock.monotonic();
  let workingMs = clock.monotonic();
  for (; ; await clock.sleep(POLL_MS, signal)) {
    throwIfCancelled(signal);
    // The tree does not answer on a host without pmxcfs, and for a moment during an upgrade.
    const last = await lastRollout(tree).catch(() => null);
    const holder = await lock.holder().catch(() => null);
    const other = isOpen(last)
      ? { id: last.id, words: wordsOf(last).underWay }
      : ((await knownHoldingRun(tree)) ?? (holder && { id: holder.id, words: holderWords(holder) }));
    if (other === null && awaited.id === '') return last;
    const canWrite = await isWritable(node);
    const now = clock.monotonic();
    if (canWrite) writableMs = now;
    if (!isOpen(last) || !waitsForPerson(last)) workingMs = now;
    if ((other === null && canWrite) || now - writableMs >= READ_ONLY_MS || now - workingMs >= CONFIRM_MS) return last;
    if (other === null) continue;
    const bound = `${Math.round(withinMs / 1000)} s`;
    if (other.id !== awaited.id) {
      awaited = { id: other.id, endMs: now + withinMs };
      say(`Waiting for another change to finish (timeout: ${bound}): ${other.words}.`);
    } else if (now >= awaited.endMs)
      throw new Error(`another change did not finish within ${bound}: ${other.words}. Try again when it has finished.`);
  }
}
