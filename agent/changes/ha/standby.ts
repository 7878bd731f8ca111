/**
 * Empties a node before work on it, by moving everything that Pacemaker runs there, and takes it back into use afterwards.
 */
import { messageOf } from '../../core/result.ts';
import { listed } from '../../core/conf/named-node.ts';
import { handOver, movePorts, orderWithoutWaiting } from '../../guests/ha/moves.ts';
import type { Say } from '../../core/procedure.ts';
import { lookAtPacemaker, setStandby } from '../../pacemaker/pacemaker.ts';
import type { Node } from '../../node/node.ts';
import { beginStandby, endStandby } from '../../node/standby.ts';

interface Standby {
  /** The name of any node. */
  readonly node: string;
  readonly isStandby: boolean;
  readonly author: string;
}

/** Stores the standby in the tree, and leaves Pacemaker alone. */
export async function markStandby(self: Node, { author, isStandby, node }: Standby): Promise<void> {
  const member = self.engine.status()?.members.find(({ name }) => name === node);
  if (member === undefined) throw new Error(`there is no node ${node}`);
  await (isStandby
    ? beginStandby(self.tree, member.nodeId, author, self.clock.now())
    : endStandby(self.tree, member.nodeId));
}

/** Pacemaker has changed already, so a tree without quorum must not make the command fail. */
const markIfWritable = (self: Node, standby: Standby): Promise<void> =>
  markStandby(self, standby).catch((error: unknown) =>
    self.log('warning', `the new standby state of ${standby.node} could not be saved in /etc/pve: ${messageOf(error)}`),
  );

/** Resolves to sentences. Rejects when a guest cannot leave, and the node then stays in use. */
export async function standbyHa(self: Node, standby: Standby, say: Say = () => undefined): Promise<string> {
  const { author, isStandby, node } = standby;
  const { isPaused, nodes, resources } = await lookAtPacemaker();
  if (!nodes.some(({ name }) => name === node)) throw new Error(`there is no node ${node}`);
  if (!isStandby) {
    const postponed = await orderWithoutWaiting(movePorts(self), {
      imagined: { standby: { node, isOn: false } },
      concerns: () => false,
      give: async () => {
        await setStandby(node, false, 'for good');
        await setStandby(node, false, 'until it restarts');
      },
    });
    await markIfWritable(self, standby);
    self.log('notice', `${author} took ${node} out of standby`);
    return [`${node} is out of standby. Resources that prefer it move back.`, ...postponed].join(' ');
  }
  const others = nodes.filter(({ name, state }) => name !== node && state === 'online');
  if (others.length === 0) throw new Error(`no other node can run the resources of ${node}`);
  const on = (all: typeof resources): string[] => all.flatMap((one) => (one.nodes.includes(node) ? one.name : []));
  if (isPaused && on(resources).length > 0)
    throw new Error(
      `HA is in maintenance mode, so ${listed(on(resources))} would stay on ${node}: run "pvecm ha resume" first`,
    );
  const moves = await handOver(movePorts(self), node, 'for good', say);
  await markIfWritable(self, standby);
  self.log('notice', `${author} put ${node} into standby`);
  const names = (isStopped: boolean): string =>
    moves.flatMap(({ name, to }) => ((to === null) === isStopped ? name : [])).join(', ');
  const gone = names(false);
  const stopped = names(true);
  const left = on((await lookAtPacemaker()).resources).join(', ');
  const sentences = [
    gone && `${node} has handed over ${gone}.`,
    stopped && `Pacemaker has stopped ${stopped}, which cannot run on any other node.`,
    left && `${node} is still running ${left}, which Pacemaker does not manage.`,
  ];
  return sentences.filter((one) => one !== '').join(' ') || `${node} runs no Pacemaker resources.`;
}
