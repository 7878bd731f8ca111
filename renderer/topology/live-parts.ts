/** Turns the state of a running cluster into the parts of the diagram. Pure. */
import type { ClusterView, HostView } from '../../electron/host/api.ts';
import { machineOf } from '../addresses/address-offers.ts';
import { linksOf } from '../addresses/choices.ts';
import { applyEvidence, listPartitions, readPaths } from '../ring/link-evidence.ts';
import { predictRoles } from '../ring/link-roles.ts';
import type { NodeFacts } from '../ring/node-facts.ts';
import { namePartition, type LinkState, type NodeState } from '../ring/parts.ts';
import { listSegments, type Segment } from '../ring/segments.ts';
import { describeSubnet } from '../ring/subnets.ts';
import { isSplitBrain } from '../words/cluster-words.ts';
import { describeLinkFault, linksToBlame, type BrokenPair } from '../words/member-links.ts';
import { count } from '../words/time.ts';
import { findLostPaths, type Failure } from './outcome.ts';

/** A host that is on its way into the cluster (join/ghosts.ts). */
interface Ghost {
  readonly hostId: string;
  readonly name: string;
  readonly nodeId: number | null;
}

export const nodeKey = (nodeId: number): string => `node ${nodeId}`;
export const linkKey = (link: number): string => `link ${link}`;
/** A host that corosync.conf names already stands in the place of that node. */
export const ghostKey = ({ hostId, nodeId }: Ghost): string => (nodeId === null ? `host ${hostId}` : nodeKey(nodeId));

const UNCHANGED = { mark: null, votesBefore: null, problem: null } as const;

/** `facts` follows the members. The hosts that are not listed yet come last. */
export function listLiveNodes(
  cluster: ClusterView,
  facts: readonly NodeFacts[],
  broken: readonly BrokenPair[],
  ghosts: readonly Ghost[],
  failure: Failure | null,
): NodeState[] {
  const { islands, members, reportedBy, topology } = cluster;
  const partitions = listPartitions(cluster);
  const blamed = linksToBlame(partitions[0] ?? [], broken);
  const isLost = findLostPaths(cluster, failure);
  const listed = members.map(
    ({ addresses, down, maintenanceMs, name, nodeId, state, trouble, votes }, place): NodeState => {
      const { tone = 'quiet', words = '', label = '' } = facts[place] ?? {};
      const { failures = [], fencing = null, mode = null, role = null } = topology.nodes[place] ?? {};
      const index = partitions.findIndex((ids) => ids.includes(nodeId));
      const island = partitions.length > 1 ? islands[index] : undefined;
      const isKnown = reportedBy !== null && down?.role !== 'unknown';
      const present = index >= 0 ? 'online' : isKnown && tone !== 'quiet' ? 'offline' : 'unknown';
      const isJoining = ghosts.some((ghost) => ghost.nodeId === nodeId);
      const linksDown = addresses
        .map(({ link }) => link)
        .filter((link) => blamed.get(nodeId)?.includes(link) || isLost(nodeId, link));
      const badge =
        mode ??
        (maintenanceMs !== null
          ? 'standby'
          : present === 'offline'
            ? 'offline'
            : votes === 1
              ? null
              : count(votes, 'vote'));
      const details = [
        `${name}, ${count(votes, 'vote')}${role === null ? '' : `, ${role}`}`,
        down === null ? words : `${label}: ${words}`,
        ...(island === undefined ? [] : [`Partition ${namePartition(index)}`]),
        ...addresses.map(({ address, link }) => `Link ${link}: ${address}${linksDown.includes(link) ? ' (down)' : ''}`),
        ...(fencing === null ? [] : [fencing.detail]),
      ];
      return {
        ...UNCHANGED,
        key: nodeKey(nodeId),
        label: name,
        addresses: addresses.map(({ address, link }) => ({ address, link })),
        votes,
        status: isJoining ? 'joining' : failure?.nodeIds.includes(nodeId) ? 'failed' : present,
        problem:
          down !== null ? null : tone === 'bad' ? 'error' : tone === 'warn' || failures.length > 0 ? 'warning' : null,
        linksDown,
        details: details.join('\n'),
        badge,
        role,
        ...(island !== undefined && { partition: { index, isSound: island.quorate && !isSplitBrain(cluster) } }),
        attributes: {
          'data-testid': `node-${name}`,
          'data-node': String(nodeId),
          'data-state': state,
          'data-tone': tone,
          ...(trouble !== null && { 'data-trouble': trouble.part }),
        },
      };
    },
  );
  const arriving = ghosts
    .filter(({ nodeId }) => nodeId === null)
    .map((ghost): NodeState => ({
      ...UNCHANGED,
      key: ghostKey(ghost),
      label: ghost.name,
      addresses: [],
      votes: 1,
      status: 'joining',
      linksDown: [],
      details: '',
      attributes: {},
    }));
  return [...listed, ...arriving];
}

export function listLiveLinks(
  cluster: ClusterView,
  hosts: readonly HostView[],
  broken: readonly BrokenPair[],
  failure: Failure | null,
): LinkState[] {
  const { members, topology } = cluster;
  const machines = members.map((member) => machineOf(member, cluster, hosts));
  const links = linksOf(cluster).map((link) => ({ link, isUsable: link !== failure?.link }));
  return predictRoles(topology.policy, links, listPartitions(cluster)[0] ?? [], broken).map((predicted) => {
    const { link } = predicted;
    return {
      ...applyEvidence(predicted, cluster, (failure?.link ?? null) === null),
      key: linkKey(link),
      mark: null,
      subnet: describeSubnet(link, machines),
      fault: link === failure?.link ? 'failed' : cluster.reportedBy === null ? null : describeLinkFault(members, link),
    };
  });
}

export function listLiveSegments(
  cluster: ClusterView,
  nodes: readonly NodeState[],
  links: readonly LinkState[],
  broken: readonly BrokenPair[],
  failure: Failure | null,
): Segment[] {
  const ids = cluster.members.map(({ nodeId }) => nodeId);
  const stateOf = readPaths(cluster);
  const isLost = findLostPaths(cluster, failure);
  const known = cluster.reportedBy === null ? [] : broken;
  return listSegments(
    nodes,
    links,
    (from, to, link) => {
      const a = ids[from] ?? 0;
      const b = ids[to] ?? 0;
      return isLost(a, link) || isLost(b, link) ? 'down' : stateOf(a, b, link);
    },
    known.map(({ links: down, nodes: [a, b] }) => ({ links: down, nodes: [ids.indexOf(a), ids.indexOf(b)] })),
  );
}
