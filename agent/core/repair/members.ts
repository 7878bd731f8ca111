/** Matches the reachable hosts with the nodes of a corosync.conf, and finds the partitions that they form. */
import { configVersionOf, model, parse, plainAddress, removeNode, type ConfNode } from '../conf/index.ts';
import { proxmoxName } from '../conf/named-node.ts';
import { fixSyntax, shortName } from '../health/observation/configured-cluster.ts';
import { isMajority } from '../quorum/majority.ts';
import type { ClusterEvidence, NodeEvidence } from './evidence.ts';

export interface ListedNode {
  readonly name: string;
  readonly nodeId: number;
  readonly entry: ConfNode;
}

export interface Member extends ListedNode {
  readonly node: NodeEvidence;
}

export interface Roster {
  readonly members: readonly Member[];
  /** Nodes that the app cannot log in to, and that a reachable node sees as members. */
  readonly remote: readonly ListedNode[];
  /** All other nodes of the file. */
  readonly missing: readonly ListedNode[];
}

export interface Partition {
  readonly nodes: readonly NodeEvidence[];
  readonly memberIds: readonly number[];
  readonly isQuorate: boolean;
  /** It has quorum by the votes of its configuration, and not only because the expected votes were lowered. */
  readonly hasMajority: boolean;
  /** The partition has quorum only because the other nodes were deleted from its corosync.conf. */
  readonly isFork: boolean;
}

export const nodeNames = (nodes: readonly { readonly name: string }[]): string[] => nodes.map(({ name }) => name);

/** `address` may be a host name. */
export const ownsAddress = (node: NodeEvidence, address: string): boolean =>
  node.addresses.some((own) => plainAddress(own.address) === plainAddress(node.resolved.get(address) ?? address));

/**
 * A host that was reinstalled or separated may still have the name and the address of a node. It is a stray: a copied file alone would
 * let its own config.db or CIB compete with the cluster's.
 */
export function selectClusterHosts({ dialect, name, nodes }: ClusterEvidence): NodeEvidence[] {
  const namesCluster = (text: string | null): boolean =>
    text !== null &&
    text.trim() !== '' &&
    ((model(parse(fixSyntax(text, dialect))).totem.clusterName ?? 'corosync') === name ||
      text.split('\n').some((line) => line.trim() === `cluster_name: ${name}`));
  const known = nodes.filter(
    ({ diskConf, draftedConf, ring, sharedConf }) =>
      [diskConf, sharedConf, draftedConf].some(namesCluster) || ring?.cmap?.get('totem.cluster_name') === name,
  );
  return nodes.filter(
    (node) => known.includes(node) || known.some(({ key }) => key !== null && key.digest === node.key?.digest),
  );
}

export function listNodes(text: string): ListedNode[] {
  return model(parse(text)).nodelist.map((entry, index) => ({
    name: proxmoxName(entry) ?? `node ${entry.nodeId ?? index + 1}`,
    nodeId: entry.nodeId ?? -1 - index,
    entry,
  }));
}

export const withoutNodes = (text: string, nodes: readonly Pick<ListedNode, 'nodeId'>[]): string =>
  nodes.reduce((rest, { nodeId }) => {
    const removed = removeNode(rest, nodeId);
    return removed.ok ? removed.value : rest;
  }, text);

/**
 * The name decides first, because addresses may have changed. Among hosts of one name, such as a node and its clone, the address
 * decides. A node id alone proves nothing: it may have been reused.
 */
const MATCHES: readonly ((listed: ListedNode, node: NodeEvidence) => boolean)[] = [
  ({ entry, name }, node) =>
    shortName(name) === shortName(node.hostname) && entry.addresses.some(({ address }) => ownsAddress(node, address)),
  ({ name }, { hostname }) => name === hostname,
  ({ name }, { hostname }) => shortName(name) === shortName(hostname),
  ({ entry, name }, node) =>
    ownsAddress(node, name) || entry.addresses.some(({ address }) => ownsAddress(node, address)),
  ({ name, nodeId }, { ring }) =>
    ring?.nodeId === nodeId &&
    ring.cmap?.get(`nodelist.node.${ring.cmap.get('nodelist.local_node_pos')}.name`) === name,
];

export function matchNodes(text: string, hosts: readonly NodeEvidence[]): Roster {
  const listed = listNodes(text);
  const found = new Map<ListedNode, NodeEvidence>();
  for (const matches of MATCHES) {
    for (const entry of listed.filter((candidate) => !found.has(candidate))) {
      const node = hosts.find((host) => ![...found.values()].includes(host) && matches(entry, host));
      if (node !== undefined) found.set(entry, node);
    }
  }
  const others = listed.filter((entry) => !found.has(entry));
  const isSeen = ({ nodeId }: ListedNode): boolean =>
    [...found.values()].some(({ ring }) => ring?.members.includes(nodeId) === true);
  return {
    members: listed.flatMap((entry) => {
      const node = found.get(entry);
      return node === undefined ? [] : { ...entry, node };
    }),
    remote: others.filter(isSeen),
    missing: others.filter((entry) => !isSeen(entry)),
  };
}

/** A node still lists a member that reports another membership, or whose Corosync has stopped. That ends with the token timeout. */
export const isMembershipChanging = (members: readonly Pick<Member, 'node' | 'nodeId'>[]): boolean =>
  members.some(({ node: { ring } }) =>
    members.some(
      ({ node, nodeId }) =>
        node.gaps.length === 0 &&
        ring?.members.includes(nodeId) === true &&
        node.ring?.members.join() !== ring.members.join(),
    ),
  );

/** Returns all votes of the file if the node has quorum only because its expected votes were lowered, or else null. */
export function findUnforcedVotes({ ring }: NodeEvidence, text: string): number | null {
  const { nodelist, quorum } = model(parse(text));
  const all = nodelist.reduce((sum, { votes }) => sum + votes, quorum.device?.votes ?? 0);
  const isListed = ring?.cmap?.has(`nodelist.node.${nodelist.length - 1}.nodeid`) === true;
  return ring?.isQuorate === true && isListed && ring.expectedVotes < all && !isMajority(ring.totalVotes, all)
    ? all
    : null;
}

/** Those with a majority come first, then those with quorum, then the larger ones. */
export function findPartitions(
  hosts: readonly NodeEvidence[],
  running: ReadonlyMap<NodeEvidence, string>,
): Partition[] {
  const groups = Map.groupBy(
    hosts.filter(({ ring }) => ring !== null),
    ({ ring }) => ring?.members.join(),
  );
  return [...groups.values()]
    .map((nodes) => {
      const isQuorate = nodes.some(({ ring }) => ring?.isQuorate);
      const isFork = isQuorate && wasForked(nodes, hosts, running);
      const memberIds = nodes[0]?.ring?.members ?? [];
      const hasVotes = nodes.some((node) => hasMajority(node, running.get(node)));
      return { nodes, memberIds, isQuorate, isFork, hasMajority: hasVotes && !isFork };
    })
    .sort(comparePartitions);
}

const comparePartitions = (a: Partition, b: Partition): number =>
  Number(b.hasMajority) - Number(a.hasMajority) ||
  Number(a.isFork) - Number(b.isFork) ||
  Number(b.isQuorate) - Number(a.isQuorate) ||
  b.memberIds.length - a.memberIds.length;

/** No removal changes the key, and none leaves the majority of the nodes outside with their files. */
function wasForked(
  nodes: readonly NodeEvidence[],
  hosts: readonly NodeEvidence[],
  running: ReadonlyMap<NodeEvidence, string>,
): boolean {
  const [first] = nodes;
  if (first === undefined || !running.has(first)) return false;
  const own = running.get(first) ?? '';
  const listed = matchNodes(own, hosts).members.map(({ node }) => node);
  const omitted = hosts.filter((host) => !listed.includes(host) && host.isCleared !== true);
  return omitted.some((host) => {
    const text = running.get(host) ?? host.diskConf ?? '';
    const found = matchNodes(text, hosts).members.map(({ node }) => node);
    const size = listNodes(text).length;
    if (!found.includes(host) || !found.includes(first) || isMajority(listNodes(own).length, size)) return false;
    const hasOtherKey = host.key !== null && first.key !== null && host.key.digest !== first.key.digest;
    const outside = omitted.filter((other) => found.includes(other));
    // After a removal for good, the former nodes may return with their older file.
    const isOlder =
      (configVersionOf(text) ?? 0) < (configVersionOf(own) ?? 0) || outside.every(({ ring }) => !ring?.isQuorate);
    return hasOtherKey || (isMajority(outside.length, size) && !isOlder);
  });
}

function hasMajority({ ring }: NodeEvidence, text: string | undefined): boolean {
  if (ring?.isQuorate !== true) return false;
  if (text === undefined) return ring.members.length > 1;
  const { nodelist, quorum } = model(parse(text));
  const all = nodelist.reduce((sum, { votes }) => sum + votes, quorum.device?.votes ?? 0);
  return isMajority(ring.totalVotes, all) || ring.expectedVotes >= all;
}
