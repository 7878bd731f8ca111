/** Waits for a state, with a deadline. Looks every tenth of a second. */
import type { EngineStatus } from '../engine/engine.ts';
import type { Node } from './node.ts';
import { Failure, throwIfCancelled, type Cause } from '../procedure.ts';

const POLL_MS = 100;

/** The awaited value, or the end of a sentence that says what is missing. */
export type Look<T> = { readonly found: T } | { readonly missing: string; readonly cause?: Cause };

/**
 * Calls `look` until it finds something. After `deadlineMs` it rejects with `${what} within N s: ${missing}`; when
 * cancelled it rejects at once.
 */
export async function waitFor<T>(
  node: Pick<Node, 'clock'>,
  signal: AbortSignal,
  deadlineMs: number,
  what: string,
  look: () => Promise<Look<T>> | Look<T>,
): Promise<T> {
  const end = node.clock.monotonic() + deadlineMs;
  for (;;) {
    const seen = await look();
    if ('found' in seen) return seen.found;
    throwIfCancelled(signal);
    if (node.clock.monotonic() >= end) {
      throw new Failure(`${what} within ${Math.round(deadlineMs / 1000)} s: ${seen.missing}`, seen.cause);
    }
    await node.clock.sleep(POLL_MS, signal);
  }
}

/** A running engine always answers sooner. */
const ANSWER_MS = 3_000;

/**
 * The engine's status. Waits for the first answer when the connection is new, for instance right after a cluster was created.
 */
export async function engineStatus(node: Pick<Node, 'engine' | 'clock'>): Promise<EngineStatus | null> {
  const end = node.clock.monotonic() + ANSWER_MS;
  for (;;) {
    const status = node.engine.status();
    if (status === null || status.state.kind !== 'down' || node.clock.monotonic() >= end) return status;
    await node.clock.sleep(POLL_MS);
  }
}

/** Why the tree cannot be written to on this node at the moment, or null. */
export async function whyNotWritable(node: Pick<Node, 'engine' | 'tree' | 'clock'>): Promise<string | null> {
  const status = await engineStatus(node);
  if (status === null) return 'this node belongs to no cluster';
  if (status.state.kind === 'down') return `the cluster engine does not answer (${status.state.reason})`;
  if (!status.quorum.quorate) {
    return `no quorum: ${status.quorum.totalVotes} of ${status.quorum.quorum} needed votes are present`;
  }
  const tree = await node.tree.status();
  if (tree === null) return 'pmxcfs does not run';
  if (tree.mode === 'local') return 'pmxcfs runs in local mode';
  if (!tree.synced) return 'the configuration tree is not in sync yet';
  return tree.writability.kind === 'writable' ? null : tree.writability.reason;
}
