/**
 * Regains the quorum that a removal needs. Without quorum, corosync.conf cannot be changed. When the missing votes are those of
 * the nodes that are to be removed, the other nodes are told to expect fewer votes. That is safe only while the removed nodes
 * do not run (pvecm manual: "If the command failed, because the remaining node in the cluster lost quorum").
 */
import type { EngineStatus } from '../../engine/engine.ts';
import { readTreeConf } from '../../node/conf-write.ts';
import { listed } from '../../conf/named-node.ts';
import type { Node } from '../../node/node.ts';
import type { Say } from '../../procedure.ts';
import { engineStatus } from '../../node/wait-for.ts';
import type { RemovalPlan } from './plan.ts';
import { quoteAll } from '../../shell-word.ts';
import { writableConf } from '../edit-conf/writable-conf.ts';
import { whoAnswers } from './presence.ts';

/** The status and the tree's corosync.conf, which can be read without quorum; null where nothing but quorum may be missing. */
export async function withoutQuorum(
  node: Node,
): Promise<{ readonly status: EngineStatus; readonly present: string } | null> {
  const status = await engineStatus(node);
  if (status === null || status.state.kind === 'down' || status.quorum.quorate) return null;
  const present = await readTreeConf(node).catch(() => null);
  return present === null ? null : { status, present };
}

/** Resolves when the tree can be changed. Rejects when one of the nodes still answers, unless `isOff`. */
export async function regainQuorum(
  self: Node,
  { nodes = [] }: RemovalPlan,
  isOff: boolean,
  signal: AbortSignal,
  say: Say,
): Promise<void> {
  const members = self.engine.status()?.members ?? [];
  const names = nodes.map(({ name }) => name);
  const addressesOf = (id: number): string[] =>
    members.flatMap(({ nodeId, addresses }) => (nodeId === id ? addresses.map(({ address }) => address) : []));
  const alive = isOff
    ? null
    : await whoAnswers(
        nodes.flatMap(({ nodeId }) => addressesOf(nodeId)),
        signal,
        say,
      );
  if (alive !== null) {
    const name = nodes.find(({ nodeId }) => addressesOf(nodeId).includes(alive.address))?.name ?? alive.address;
    throw new Error(
      `${name} still answers (${alive.to} at ${alive.address}), and the cluster has no quorum without it: both could go on by ` +
        'themselves. Make sure that neither its cluster engine nor a guest runs there. Power it off, or add --off if you know that: ' +
        `pvecm delnode ${quoteAll(names)} --off`,
    );
  }
  const votes = members.filter(({ state }) => state === 'member').reduce((sum, one) => sum + one.votes, 0);
  await self.engine.setExpectedVotes(votes);
  say(`expected votes set to ${votes}, because ${listed(names)} ${names.length === 1 ? 'is' : 'are'} off`);
  await writableConf(self, signal, say);
}
