/**
 * Takes a node out of Pacemaker before it leaves the cluster. Otherwise the others would take it for failed, and fence it.
 */
import { handOver } from '../../pacemaker/hand-over.ts';
import { forgetNode, isInstalled, lookAtPacemaker, type Seen } from '../../pacemaker/pacemaker.ts';
import type { Say } from '../../procedure.ts';
import type { Node } from '../../node/node.ts';
import { reachNodes } from './reach-nodes.ts';

const look = async (): Promise<Seen | null> => (isInstalled() ? lookAtPacemaker().catch(() => null) : null);

/** Rejects with a sentence when a resource can run on these nodes only. */
export async function leaveHa(self: Node, names: readonly string[], say: Say): Promise<void> {
  const seen = await look();
  if (seen === null) return;
  const bound = seen.resources.find(({ onlyOn }) => onlyOn?.every((node) => names.includes(node)) === true);
  if (bound !== undefined)
    throw new Error(
      `Pacemaker runs ${bound.name} there, which has its disks on no other node: "pvecm ha remove ${bound.name}" first`,
    );
  const online = seen.nodes.filter(({ name, state }) => names.includes(name) && state !== 'offline');
  if (online.length === 0) return;
  const reached = reachNodes(self, say);
  try {
    for (const { name } of online) {
      await handOver(self.clock, name, 'until it restarts', say);
      await reached.find((one) => one.name === name)?.part.leavePacemaker();
      say(`Pacemaker has ended on ${name}`);
    }
  } finally {
    for (const one of reached) one.close();
  }
}

/** Removes the nodes that have left, and their fence devices, from Pacemaker's configuration. */
export async function forgetInHa(names: readonly string[], say: Say): Promise<void> {
  const seen = await look();
  for (const name of names) {
    if (seen === null) return;
    await forgetNode(name, seen.configuration);
    say(`Pacemaker has forgotten ${name}`);
  }
}
