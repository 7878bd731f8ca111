/** Restarts a pmxcfs that is stopped, hangs or is overdue while a file is on trial on this node. It then ends that trial as the cluster has. */
import type { Node } from '../../node/node.ts';
import { waitFor, whyNotWritable } from '../../node/wait-for.ts';
import { withinOr } from '../../os/wait.ts';
import { UNWATCHED } from '../../core/procedure.ts';
import { isOpen } from '../../core/rollout/record.ts';
import { lastRollout } from '../../rollout/store.ts';

const ANSWER_MS = 5_000;
/** A pmxcfs that works begins its rollback within a second. */
const DUE_MS = 10_000;
const RETURN_MS = 90_000;

async function isTimerStopped({ clock, onTrial, tree }: Node): Promise<boolean> {
  if (onTrial() === null) return false;
  const status = tree.status().catch(() => null);
  if ((await withinOr(status, ANSWER_MS, null)) === null) return true;
  for (const end = clock.monotonic() + DUE_MS; onTrial()?.leftMs === 0; await clock.sleep(250))
    if (clock.monotonic() >= end) return true;
  return false;
}

/** Resolves to a sentence when the restart has ended the trial. Null when the timer works, or the trial is still open. */
export async function restartStoppedTimer(node: Node, author: string): Promise<string | null> {
  if (!(await isTimerStopped(node))) return null;
  node.log('notice', `${author} restarts pmxcfs, because its rollback timer has stopped`);
  await node.services.restart('pmxcfs');
  const restarted = `pmxcfs was restarted on ${node.hostname}.`;
  const what = 'pmxcfs was restarted, but the change has not ended';
  return waitFor(node, UNWATCHED.signal, RETURN_MS, what, async () => {
    const obstacle = await whyNotWritable(node).catch(() => 'pmxcfs is starting');
    const rollout = obstacle === null ? await lastRollout(node.tree).catch(() => null) : null;
    if (isOpen(rollout)) return { found: null };
    const trial = node.onTrial();
    // The bundled engine announces the old version until its countdown ends, so a cluster that has kept the file does not let it in.
    if (trial !== null && node.engine.status()?.state.kind === 'outdated')
      return {
        found: `${restarted} The node rejoins the cluster in about ${Math.ceil(trial.leftMs / 1000)} s, when its countdown ends.`,
      };
    if (trial !== null) return { missing: obstacle ?? 'the file is still on trial' };
    const result =
      rollout === null
        ? 'The node has rolled back, and gets the file of the cluster when it rejoins.'
        : `The change is ${rollout.outcome?.kind === 'confirmed' ? 'kept' : 'rolled back'}.`;
    return { found: `${restarted} ${result}` };
  });
}
