/** The findings about a partial capture, which is made from a report or from pasted status output. They say what it cannot tell. */
import { listed } from '../../conf/named-node.ts';
import { counted, isOrAre } from '../../counted.ts';
import type { Facts } from '../cluster/facts.ts';
import { namesOf } from '../cluster/hosts.ts';
import { listLiveNodes } from '../cluster/live-nodes.ts';
import { NOT_COLLECTED, valueOf } from '../observation/observation.ts';
import type { Occurrence } from './fault.ts';

const RUN_SCRIPT = 'Run the capture script on every node, and open its outputs.';

/** For a partition with quorum. */
export function describeUnknownHealth({ cluster: { quorum } }: Facts): Occurrence {
  return {
    message: `The cluster has quorum with ${quorum.totalVotes} of ${counted(quorum.expectedVotes, 'vote')}, and the rest of its health is unknown.`,
    detail: 'A partial capture does not show whether its services, HA and fencing work.',
    summary: 'Quorate, health unknown',
    remedy: RUN_SCRIPT,
  };
}

export function describeUnknownQuorum(facts: Facts): Occurrence {
  const { cluster, nodes, partitions } = facts;
  const nameOf = (id: number): string => nodes.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  const hostsWith = (isWanted: (reason: string | null) => boolean): string[] =>
    namesOf(
      listLiveNodes(facts).filter(
        ({ observation: { engine } }) =>
          engine.state !== 'known' && isWanted(engine.state === 'unreadable' ? engine.reason : null),
      ),
    );
  const failing = (names: readonly string[], state: string): string[] =>
    names.length === 0 ? [] : [`Corosync is ${state} on ${listed(names)}`];
  const faults = [
    ...partitions.map(
      ({ nodeIds, votes }, index) =>
        `${index === 0 ? 'There' : 'there'} is no quorum on ${listed(nodeIds.map(nameOf))} (${votes.total} of ${counted(votes.expected, 'vote')}, ${votes.needed} needed)`,
    ),
    ...failing(
      hostsWith((reason) => reason === null),
      'not running',
    ),
    ...failing(
      hostsWith((reason) => reason !== null && reason !== NOT_COLLECTED),
      'not responding',
    ),
  ];
  const remedy =
    'Add the output of "corosync-quorumtool -s" or "pvecm status" from each node, or run the capture script there.';
  if (faults.length === 0)
    return {
      message: 'The state of the cluster is unknown, because the files do not have both its members and its votes.',
      remedy,
    };
  const unseen = namesOf(nodes.filter(({ role, host }) => role === 'unknown' && host === undefined));
  const others = cluster.unnamedVotes === undefined && unseen.length > 0 ? listed(unseen) : 'the other nodes';
  const inPartitions = partitions.flatMap(({ nodeIds }) => nodeIds);
  return {
    message: `${faults.join(', and ')}, and the state of ${others} is unknown.`,
    detail: 'Other nodes may have quorum among themselves.',
    ...(partitions.length > 0 && {
      summary: `No quorum on ${inPartitions.length > 2 ? counted(inPartitions.length, 'node') : listed(inPartitions.map(nameOf))}`,
    }),
    remedy,
  };
}

/** Status output lists only the members, so without corosync.conf the votes are the only sign of an absent node. */
export function describeUnnamedNodes({ cluster: { quorum, unnamedVotes } }: Facts): Occurrence[] {
  if (unnamedVotes === undefined || !quorum.quorate) return [];
  return [
    {
      message: `${unnamedVotes} of ${quorum.expectedVotes} expected votes ${unnamedVotes === 1 ? 'is' : 'are'} missing, and the files do not say whose.`,
      remedy: 'Add corosync.conf, which names all nodes and the QDevice.',
    },
  ];
}

/** The state of each link that corosync-cfgtool has reported. */
export const listToolPaths = (facts: Facts) =>
  listLiveNodes(facts).flatMap(({ name, nodeId, observation }) =>
    (valueOf(observation.partial)?.links ?? []).flatMap(({ link, peers }) =>
      peers.flatMap(({ connected, nodeId: id }) => {
        const peer = facts.nodes.find((node) => node.nodeId === id && id !== nodeId);
        return peer === undefined
          ? []
          : { name, link, connected, peer, hasEngine: observation.engine.state === 'known' };
      }),
    ),
  );

/** Without the members, the usual rule cannot tell a broken link from a node that is off. */
export function describeDisconnections(facts: Facts): (Occurrence & { readonly link: number })[] {
  const down = listToolPaths(facts).filter(({ connected, hasEngine }) => !connected && !hasEngine);
  return [...Map.groupBy(down, ({ link, name }) => `${link} ${name}`).values()].flatMap((paths) => {
    const [first] = paths;
    if (first === undefined) return [];
    const peers = paths.map(({ peer }) => peer.name);
    return {
      link: first.link,
      message: `${listed(peers)} ${isOrAre(peers)} not connected to ${first.name} on link ${first.link}.`,
      nodes: [first.name],
      evidence: peers.map((peer) => ({ node: first.name, text: `corosync-cfgtool shows ${peer} as disconnected.` })),
      remedy: `Check that Corosync runs on ${listed(peers)}, and check the network of link ${first.link}.`,
      fix: 'remedy',
    };
  });
}
