/**
 * Verifies a rollback that no command and no app waits for. Otherwise the baseline would stay, and a guest that is shut down half an
 * hour later would count as a loss of that rollback.
 */
import { messageOf } from '../../../core/result.ts';
import type { Look } from '../../../rollout/follower.ts';
import type { ConfPartPorts } from '../conf-ports.ts';
import { readApplyHealth } from './apply-health.ts';

/** The first check waits too, so that an app or a command that is watching gets to see the result. */
const EVERY_MS = 15_000;

/** Returns the function to call while no rollout is open. It does not wait for the check. */
export function watchRollback(ports: ConfPartPorts): (look: Look) => void {
  let due = { id: '', atMs: Infinity };
  return ({ now, ring, rollout, self, treeWritable }) => {
    if (rollout?.outcome?.kind !== 'reverted' || !treeWritable || self !== Math.min(...ring)) return;
    if (due.id !== rollout.id) due = { id: rollout.id, atMs: now + EVERY_MS };
    if (now < due.atMs) return;
    const present = due;
    present.atMs = now + EVERY_MS;
    readApplyHealth({ ...ports, onTrial: () => null }).then(
      (health) => {
        if (health === null || health.losses.length === 0) present.atMs = Infinity;
      },
      (error: unknown) => ports.log('warning', `the rollback cannot be verified: ${messageOf(error)}`),
    );
  };
}
