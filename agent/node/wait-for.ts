/** Waits for a state, with a deadline. Looks every tenth of a second. */
import type { EngineStatus } from '../core/engine/engine.ts';
import type { Node } from './node.ts';
import { Failure, throwIfCancelled, type Cause } from '../core/procedure.ts';

const POLL_MS = 100;

/** The awaited value, or the end of a sentence that says what is missing. */
export type Look<T> = { readonly found: T } | { readonly missing: string; readonly cause?: Cause };

/** However much progresses, a wait lasts no more than so many times its deadline. */
const MOST_DEADLINES = 4;

type Waiting = <T>(
  node: Pick<Node, 'clock'>,
  signal: AbortSignal,
  deadlineMs: number,
  what: string,
  look: () => Promise<Look<T>> | Look<T>,
) => Promise<T>;

const waiting =
  (isPatient: boolean): Waiting =>
  async ({ clock }, signal, deadlineMs, what, look) => {
    const begun = clock.monotonic();
    const known = new Set<string>();
    let before = begun;
    let pauseMs = 0;
    let allowedMs = deadlineMs;
    for (; ; await clock.sleep(POLL_MS, signal)) {
      const seen = await look();
      if ('found' in seen) return seen.found;
      throwIfCancelled(signal);
      const now = clock.monotonic();
      if (isPatient) pauseMs = Math.max(pauseMs, now - before - POLL_MS);
      before = now;
      const waitedMs = now - begun - pauseMs;
      if (isPatient && !known.has(seen.missing))
        allowedMs = Math.min(waitedMs + deadlineMs, MOST_DEADLINES * deadlineMs);
      known.add(seen.missing);
      if (waitedMs >= allowedMs)
        throw new Failure(`${what} within ${Math.round(allowedMs / 1000)} s: ${seen.missing}`, seen.cause);
    }
  };

/**
 * Calls `look` until it finds something. After `deadlineMs` without progress it rejects with `${what} within N s: ${missing}`; when
 * cancelled it rejects at once. A sentence in `missing` that it has not seen before is progress. The longest time between two looks does
 * not count, because this process may have stood still.
 */
export const waitFor = waiting(true);

/** Like `waitFor`, by a fixed clock: for a time that a rollback timer or a person has set. */
export const waitAtMost = waiting(false);

/** A running engine answers sooner. */
const ANSWER_MS = 3_000;

/**
 * The engine's status. Waits for the first answer when the connection is new, for instance right after a cluster was created.
 */
export async function engineStatus(node: Pick<Node, 'engine' | 'clock'>): Promise<EngineStatus | null> {
  // It counts looks and not time, because this process may stand still meanwhile.
  for (let left = ANSWER_MS / POLL_MS; ; left -= 1) {
    const status = node.engine.status();
    if (status === null || status.state.kind !== 'down' || left === 0) return status;
    await node.clock.sleep(POLL_MS);
  }
}

/** Why the tree cannot be written to on this node at the moment, or null. */
export async function whyNotWritable(node: Pick<Node, 'engine' | 'tree' | 'clock'>): Promise<string | null> {
  const status = await engineStatus(node);
  if (status === null) return 'this node is not in a cluster';
  if (status.state.kind === 'down') return `the cluster engine is not responding (${status.state.reason})`;
  if (!status.quorum.quorate) {
    return `no quorum: ${status.quorum.totalVotes} of ${status.quorum.quorum} needed votes are present`;
  }
  const tree = await node.tree.status();
  if (tree === null) return 'pmxcfs is not running';
  if (tree.mode === 'local') return 'pmxcfs is running in local mode';
  const hasStoreFaults = (tree.stores?.faults.length ?? 0) > 0;
  if (!tree.synced && hasStoreFaults && tree.writability.kind === 'read-only') return tree.writability.reason;
  if (!tree.synced) return 'the cluster file system is not in sync yet';
  return tree.writability.kind === 'writable' ? null : tree.writability.reason;
}
