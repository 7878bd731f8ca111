/** Decides once which host is which node, which hosts are former nodes, and which listed nodes have left the cluster. Pure. */
import { isMajority } from '../../quorum/majority.ts';
import { shortName } from '../observation/configured-cluster.ts';
import type { EngineStatus, MemberStatus } from '../observation/engine-status.ts';
import { isProxmox } from '../observation/host-state.ts';
import { hostnameOf, statusOf, valueOf, type Observation } from '../observation/observation.ts';

export interface ObservedHost {
  readonly id: string;
  /** It answers now. Otherwise this is its last observation. */
  readonly isLive: boolean;
  readonly observation: Observation;
  /** Added to a time by the host's clock, it gives the time by this computer's. */
  readonly clockOffsetMs?: number;
}

/** A host that is configured as a node of a cluster. */
export interface Reporter extends ObservedHost {
  readonly status: EngineStatus;
}

/** Corosync tells of votes and of quorum in two messages, so for a moment a node may claim quorum with too few votes. */
function withBackedQuorum(status: EngineStatus): EngineStatus {
  const { expectedVotes, flags, quorate, quorum, totalVotes, witness: qdevice } = status.quorum;
  // With a tie breaker half of the votes are enough, and with master_wins the QDevice decides alone (votequorum(5)).
  const isTie = flags.includes('AutoTieBreaker') && totalVotes * 2 === expectedVotes;
  if (!quorate || totalVotes >= quorum || isTie || qdevice !== undefined) return status;
  return { ...status, quorum: { ...status.quorum, quorate: false } };
}

export const listReporters = <Host extends ObservedHost>(hosts: readonly Host[]): (Host & Reporter)[] =>
  hosts.flatMap((host) => {
    const status = statusOf(host.observation);
    return status === null ? [] : { ...host, status: withBackedQuorum(status) };
  });

type ListedNode = Pick<MemberStatus, 'addresses' | 'name'> & { readonly nodeId: number };

const addressesOf = ({ observation }: ObservedHost): string[] =>
  (valueOf(observation.addresses) ?? []).map(({ address }) => address);

const keyOf = ({ observation }: ObservedHost): string | null => valueOf(observation.keyDigest);

const hasName = ({ name }: ListedNode, { observation }: ObservedHost): boolean =>
  name !== null && shortName(name) === shortName(hostnameOf(observation));

const hasAddress = ({ addresses }: ListedNode, host: ObservedHost): boolean =>
  addresses.some(
    ({ address }) =>
      addressesOf(host).includes(address) || shortName(address) === shortName(hostnameOf(host.observation)),
  );

export const listMembers = ({ status }: Reporter): number[] =>
  status.members.flatMap(({ nodeId, state }) => (state === 'member' ? nodeId : []));

/** Without a quorum provider, Corosync tells no ring id. */
export function ringOf(host: Reporter): string {
  const { ringId, state } = host.status;
  if (state.kind !== 'operational') return state.kind;
  return ringId === null ? `ring of ${listMembers(host).join()}` : `${ringId.representative}.${ringId.sequence}`;
}

/**
 * The source of a nodelist. Either the host `primary` reported it, or it comes from a file that may have been edited. In the second
 * case, `owns` checks whether an address or a host name belongs to a host.
 */
type Nodelist<Host> = { readonly primary: Reporter } | { readonly owns: (host: Host, address: string) => boolean };

/**
 * Finds the host of each node. The name decides first, because addresses may have changed. Among hosts of one name, such as a node and
 * its clone, the address decides. The node id is not enough: Proxmox VE gives the id of a removed node to the next node that joins,
 * and the removed host still reports it.
 */
export function matchHosts<Node extends ListedNode, Host extends ObservedHost>(
  nodes: readonly Node[],
  hosts: readonly Host[],
  source: Nodelist<Host>,
): Map<Node, Host> {
  const isFile = 'owns' in source;
  const hasId = (node: Node, { observation }: Host): boolean => statusOf(observation)?.localNode === node.nodeId;
  const isAt = (node: Node, host: Host): boolean =>
    isFile ? node.addresses.some(({ address }) => source.owns(host, address)) : hasAddress(node, host);
  const isInRing = (host: Host): boolean =>
    !isFile &&
    listReporters([host]).some((own) => own.status.ringId !== null && ringOf(own) === ringOf(source.primary));
  const runsAs = ({ name }: Node, { observation }: Host): boolean =>
    valueOf(observation.engine)?.members.some((own) => own.local && own.name === name) === true;
  const rules: readonly ((node: Node, host: Host) => boolean)[] = [
    (node, host) => hasName(node, host) && isAt(node, host) && hasId(node, host),
    // Its own file may be damaged, or give it another id.
    (node, host) => hasName(node, host) && isAt(node, host) && !isInRing(host),
    (node, host) => isFile && node.name === hostnameOf(host.observation),
    (node, host) => hasName(node, host) && (isFile || hasId(node, host)),
    (node, host) => isFile && (isAt(node, host) || source.owns(host, node.name ?? '')),
    (node, host) => !isFile && hasId(node, host) && (isAt(node, host) || addressesOf(host).length === 0),
    (node, host) => hasId(node, host) && (isFile ? runsAs(node, host) : isInRing(host)),
  ];
  const found = new Map<Node, Host>();
  const free = new Set(hosts);
  for (const matches of rules)
    for (const node of nodes.filter((candidate) => !found.has(candidate))) {
      const host = [...free].find((candidate) => matches(node, candidate));
      if (host !== undefined && free.delete(host)) found.set(node, host);
    }
  return found;
}

/** The state of a reachable host that is in the nodelist, but is no longer configured as that node. */
export type StrayRole = 'wiped' | 'standalone' | 'other-cluster';

export function roleOf({ observation }: ObservedHost): StrayRole | null {
  if (statusOf(observation) !== null) return 'other-cluster';
  if (observation.source === 'agent') return 'standalone';
  if (observation.configured.state !== 'absent') return null;
  return isProxmox(observation) || observation.diskConf.state === 'known' ? 'standalone' : 'wiped';
}

/** A node that was forked keeps these nodes in its CIB or HA status, although its own nodelist has lost them. */
function remembersOneOf({ observation }: ObservedHost, nodes: readonly ListedNode[]): boolean {
  const { pacemaker, proxmoxHa } = observation;
  const remembered = [
    ...(valueOf(pacemaker)?.nodes ?? []).map(({ name }) => name),
    ...Object.keys(valueOf(proxmoxHa)?.lrms ?? {}),
  ];
  const own = statusOf(observation)?.members ?? [];
  return remembered.some(
    (name) =>
      name !== hostnameOf(observation) &&
      nodes.some((node) => node.name === name) &&
      !own.some((node) => node.name === name),
  );
}

/**
 * Two clusters may use the same private addresses and node names. So a node of another one must also be reached at that address, or
 * remember the nodes of `nodelist`. A host that has lost its files and its address is known by the key of `reporters`.
 */
export const findStray = <Host extends ObservedHost>(
  node: ListedNode,
  others: readonly Host[],
  idAtAddress: string | null,
  nodelist: readonly ListedNode[],
  reporters: readonly Reporter[],
): Host | undefined =>
  others.find((host) => {
    const role = host.isLive ? roleOf(host) : null;
    const hasKey = keyOf(host) !== null && reporters.some((other) => keyOf(other) === keyOf(host));
    const looksLikeIt = hasName(node, host) && (hasAddress(node, host) || hasKey);
    return (
      role !== null &&
      (host.id === idAtAddress || (looksLikeIt && (role !== 'other-cluster' || remembersOneOf(host, nodelist))))
    );
  });

const ownEntry = ({ status }: Reporter): MemberStatus | undefined =>
  status.members.find(({ nodeId }) => nodeId === status.localNode);

const isSameNode = (a: MemberStatus, b: MemberStatus): boolean =>
  (a.name !== null && a.name === b.name) ||
  (a.nodeId === b.nodeId && a.addresses.some(({ address }) => b.addresses.some((other) => other.address === address)));

const hasQuorum = ({ isLive, status }: Reporter): boolean =>
  isLive && status.state.kind === 'operational' && status.quorum.quorate;

/** Quorum counts first, because pcs and crmsh write no config_version. */
const isMoreCurrent = (a: Reporter, b: Reporter): boolean =>
  hasQuorum(a) === hasQuorum(b) ? a.status.configVersion > b.status.configVersion : hasQuorum(a);

/**
 * A node that is removed while it is off or cut off keeps the old corosync.conf. Leaves out the hosts that no current nodelist
 * has. At least one host stays, and so does every host with quorum: a second partition with quorum is a split brain.
 */
export function withoutFormerNodes<R extends Reporter>(reporters: readonly R[]): readonly R[] {
  const listing = reporters.filter((host) => ownEntry(host) !== undefined);
  const current = listing.filter((host) => !listing.some((other) => isMoreCurrent(other, host)));
  const nodelist = current.flatMap(({ status }) => status.members);
  const omitted = listing.filter((host) => {
    const own = ownEntry(host);
    return own !== undefined && !hasQuorum(host) && !nodelist.some((node) => node === own || isSameNode(node, own));
  });
  return reporters.filter((host) => !omitted.includes(host) || wasForkedFrom(host, omitted, current));
}

/**
 * Somebody may instead have cut the nodelist down on the nodes that have quorum. No removal changes the cluster key, and none
 * leaves the majority of the votes running outside. A key that is replaced after a removal leaves the former nodes with an older
 * config_version, and without quorum.
 */
function findSignsOfFork(host: Reporter, omitted: readonly Reporter[], current: readonly Reporter[]) {
  const { configVersion, members } = host.status;
  const isOutside = (node: MemberStatus): boolean =>
    omitted.some(({ isLive, status }) => isLive && status.localNode === node.nodeId);
  const votesOf = (some: readonly MemberStatus[]): number => some.reduce((sum, { votes }) => sum + votes, 0);
  const isSuperseded = !omitted.some(hasQuorum) && current.every(({ status }) => status.configVersion > configVersion);
  const keysDiffer = current.every((other) => keyOf(other) !== null && keyOf(other) !== keyOf(host));
  return {
    hasOtherKey: keyOf(host) !== null && keysDiffer && !isSuperseded,
    outnumbers: isMajority(votesOf(members.filter(isOutside)), votesOf(members)),
    // An edit can also raise the votes, so the nodes count.
    isMinority: current.every(({ status }) => !isMajority(status.members.length, members.length)),
  };
}

function wasForkedFrom(host: Reporter, omitted: readonly Reporter[], current: readonly Reporter[]): boolean {
  if (!host.isLive || host.observation.source !== 'shell') return false;
  const { hasOtherKey, isMinority, outnumbers } = findSignsOfFork(host, omitted, current);
  return outnumbers || (hasOtherKey && isMinority);
}

/**
 * Checks whether `cut` has quorum only because other nodes were deleted from its nodelist. A repair overwrites such a node, so a
 * suspicion is not enough: after a removal for good, the former nodes may return with their older file.
 */
export function isProvenFork(cut: Reporter, reporters: readonly Reporter[]): boolean {
  const lists = ({ status }: Reporter, host: Reporter): boolean => {
    const own = ownEntry(host);
    return own !== undefined && status.members.some((node) => isSameNode(node, own));
  };
  const omitted = reporters.filter((host) => lists(host, host) && !lists(cut, host));
  return omitted.some((host) => {
    const { hasOtherKey, isMinority, outnumbers } = findSignsOfFork(host, omitted, [cut]);
    const isInUse =
      host.status.configVersion >= cut.status.configVersion &&
      omitted.some((other) => lists(host, other) && hasQuorum(other));
    return lists(host, cut) && isMinority && (hasOtherKey || (outnumbers && isInUse));
  });
}

/** The nodes that run with a nodelist of their own, and are missing from that of `primary`. */
export const listOmitted = (reporters: readonly Reporter[], primary: Reporter): MemberStatus[] =>
  reporters.flatMap((host) => {
    const own = host.isLive && host.observation.source === 'shell' ? ownEntry(host) : undefined;
    return own === undefined || primary.status.members.some(({ nodeId }) => nodeId === own.nodeId) ? [] : own;
  });

/**
 * Checks whether `stale` lists the host `other` at addresses that the cluster has given up since. The names of a cluster and of its nodes
 * may be the same elsewhere, so there must be more evidence: the host still has the old address, or `wereTogether`.
 */
export function listsAtOldAddress(stale: Reporter, other: Reporter, wereTogether: boolean): boolean {
  const own = ownEntry(other);
  if (own === undefined || own.name === null) return false;
  const listed = stale.status.members.find(({ name, nodeId }) => name === own.name && nodeId === own.nodeId);
  return listed !== undefined && (wereTogether || addressesOf(other).includes(listed.addresses[0]?.address ?? ''));
}

/** A typo can change the cluster name or destroy the nodelist of one node. Its key then still shows where it belongs. */
export function listsWithSameKey({ observation, status }: Reporter, other: Reporter): boolean {
  // Our agent runs no damaged file.
  const [key, otherKey] = [observation, other.observation].map(({ keyDigest, source }) =>
    source === 'shell' ? valueOf(keyDigest) : null,
  );
  if (key !== otherKey && other.status.members.length > 0) return false;
  const isDamaged = other.observation.source === 'shell' && other.status.members.length === 0;
  return (key !== null || isDamaged) && status.members.some((node) => hasName(node, other) && hasAddress(node, other));
}

export const STRAY_STATES: Readonly<Record<StrayRole, string>> = {
  wiped: 'has no cluster configuration',
  standalone: 'runs as a standalone host',
  'other-cluster': 'belongs to another cluster',
};

export function describeStray(role: StrayRole, { observation }: ObservedHost): string {
  const name = role === 'other-cluster' ? statusOf(observation)?.clusterName : undefined;
  return `${STRAY_STATES[role]}${name === undefined ? '' : `, "${name}"`}`;
}
