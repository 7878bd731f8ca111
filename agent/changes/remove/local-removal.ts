/**
 * Waits for the result of `pvecm leave` and `pvecm dissolve`. These cannot use `runRollout`: the local node stops its cluster engine
 * midway, and then no longer sees the progress that the other nodes record in /etc/pve.
 */
import type { Node } from '../../node/node.ts';
import { waitFor } from '../../node/wait-for.ts';
import { Cancelled, UNWATCHED, type Say } from '../../core/procedure.ts';
import { stageOf, type Rollout } from '../../core/rollout/record.ts';
import { cancelRollout, TOO_LATE_TO_CANCEL } from '../../rollout/run-rollout.ts';
import { findRollout } from '../../rollout/store.ts';

const STANDALONE_TIMEOUT_MS = 60_000;

/**
 * Waits until this node is standalone. The user can cancel only during the first stage, `check`, and the removal is then rolled back.
 * After that the node is already leaving, so this keeps waiting for the result.
 */
export async function followLocalRemoval(self: Node, rollout: Rollout, signal: AbortSignal, say: Say): Promise<void> {
  try {
    await waitUntilStandalone(self, rollout.id, signal);
  } catch (error) {
    if (!(error instanceof Cancelled)) throw error;
    const current = await findRollout(self.tree, rollout.id).catch(() => null);
    const isChecking = current !== null && stageOf(current).name === 'check';
    // Canceling writes to /etc/pve, which fails if the engine has just stopped. That counts as too late.
    if (isChecking && (await cancelRollout(self, rollout).catch(() => false))) throw error;
    say(TOO_LATE_TO_CANCEL);
    await waitUntilStandalone(self, rollout.id, UNWATCHED.signal);
  }
}

/** Waits until pmxcfs has restarted in local mode. Rejects when the rollout with this id is rolled back. */
export async function waitUntilStandalone(self: Node, rolloutId: string | null, signal: AbortSignal): Promise<void> {
  await waitFor(self, signal, STANDALONE_TIMEOUT_MS, 'this node did not become standalone', async () => {
    const tree = await self.tree.status();
    if (self.files.readConf() === null && tree?.mode === 'local' && self.leftCluster() === null) return { found: null };
    const rollout = rolloutId === null ? null : await findRollout(self.tree, rolloutId).catch(() => null);
    if (rollout?.undo) throw new Error(rollout.undo.reason);
    return { missing: tree === null ? 'pmxcfs is starting' : 'the other nodes have not completed the removal yet' };
  });
}
