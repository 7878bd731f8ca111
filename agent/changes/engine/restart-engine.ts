/** Restarts the engine of this node alone, and waits until it takes part again. */
import { messageOf } from '../../core/result.ts';
import { allowanceOf } from '../../core/engine/allowance.ts';
import type { Node } from '../../node/node.ts';
import { Procedure, type Watcher } from '../../core/procedure.ts';
import { engineStatus, waitFor } from '../../node/wait-for.ts';
import { consentOfDependents } from '../dependents/ask.ts';

/** A ring of Corosync with nine nodes forms in 8 s (measured). */
const RING_MS = 30_000;

export const restartEngine = (node: Node, author: string, watcher: Watcher): Promise<void> =>
  node.tasks.record(
    { kind: 'restart-engine', title: `Restart the cluster engine of ${node.hostname}`, by: author },
    watcher,
    (watched) => restart(node, author, watched),
  );

async function restart(node: Node, author: string, watcher: Watcher): Promise<void> {
  const procedure = new Procedure(
    [
      { id: 'engine', title: 'Restart the cluster engine', command: node.services.command('restart', 'engine') },
      { id: 'ring', title: 'Wait for the node to rejoin the cluster', command: 'pvecm status' },
    ],
    watcher,
  );
  try {
    const before = await engineStatus(node);
    if (before !== null) await consentOfDependents(node, before, [{ kind: 'restart' }]);
    node.log('notice', `${author} restarts the cluster engine`);
    await procedure.step('engine', () => node.services.restart('engine'));
    await procedure.step('ring', () =>
      waitFor(
        node,
        watcher.signal,
        RING_MS + allowanceOf(node.engine.status()),
        'the node did not rejoin the cluster',
        async () => {
          const status = await engineStatus(node);
          // Every start forms a new ring, but the engine may still show the old one for a moment.
          const isNew = status !== null && status.ringId?.sequence !== before?.ringId?.sequence;
          if (!isNew || status.state.kind !== 'operational')
            return { missing: 'the cluster engine has not formed a membership' };
          const lacksQuorum = before?.quorum.quorate === true && !status.quorum.quorate;
          return lacksQuorum ? { missing: 'it has no quorum yet' } : { found: null };
        },
      ),
    );
  } catch (error) {
    procedure.end();
    node.log('error', `restarting the cluster engine for ${author} failed: ${messageOf(error)}`);
    throw error;
  }
}
