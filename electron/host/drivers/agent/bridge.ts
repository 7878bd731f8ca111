/** The bridge for guests, on a cluster with our agent. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { hasOrHave } from '../../../../agent/core/counted.ts';
import { until } from '../../../../agent/os/wait.ts';
import type { AgentClient } from '../../agent/client.ts';
import { sanitized } from '../../agent/received.ts';
import type { BridgeRequest } from '../../api.ts';
import { author } from '../../author.ts';
import type { Answers, Starts } from '../driver.ts';
import { agentsOf, cancellable } from './members.ts';
import { memberOf } from '../../fleet/member-agent.ts';

export const planBridge: Answers<'planBridge'> = async ({ fleet }, clusterId, request) =>
  sanitized(await memberOf(fleet, clusterId).planBridge(request));

/** A member whose agent the app can ask now. */
interface Leader {
  readonly node: string;
  create(cards: BridgeRequest['cards']): Promise<void>;
}

/** The app connects again within this time to a node that has just got its bridge. */
const RECONNECT_MS = 30_000;

/** The app drops a connection that is silent for 5 s, and would miss the result. So another member leads the trial of the leader. */
export async function createInTurn(
  first: Leader,
  leaders: () => readonly Leader[],
  cards: BridgeRequest['cards'],
): Promise<void> {
  const second = (): Leader | undefined => leaders().find(({ node }) => node !== first.node);
  const { [first.node]: own, ...others } = cards;
  if (own === undefined || second() === undefined) return first.create(cards);
  if (Object.keys(others).length > 0) await first.create(others);
  await until(() => second() !== undefined, RECONNECT_MS, 250);
  await (second() ?? first).create({ [first.node]: own });
}

const bridgeCreated = (name: string, nodes: readonly string[]): string =>
  `${listed(nodes)} ${hasOrHave(nodes)} the bridge ${name}.`;

export const createBridge: Starts<'createBridge'> = ({ fleet, operations }, clusterId, order) => {
  const leader = memberOf(fleet, clusterId);
  const title = `Create the bridge ${order.bridge}`;
  const result = bridgeCreated(order.bridge, Object.keys(order.cards));
  const about = { kind: 'create-bridge', title, result, cancellable: true, locks: [clusterId], clusterId } as const;
  return operations.start(about, (running) => {
    const asLeader = (agent: AgentClient): Leader => ({
      node: agentsOf(fleet, fleet.cluster(clusterId)).find(({ client }) => client === agent)?.name ?? '',
      create: (cards) =>
        cancellable(running, [agent], () =>
          agent.createBridge(running.id, { order: { ...order, cards }, author: author() }),
        ),
    });
    const leaders = (): Leader[] =>
      fleet.reachableMembers(clusterId).flatMap(({ client }) => (client === null ? [] : asLeader(client)));
    return createInTurn(asLeader(leader), leaders, order.cards);
  });
};
