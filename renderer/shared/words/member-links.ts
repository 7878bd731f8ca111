/** The links between members: which are down, and words for them. Pure. */
import { portStateOf, type PortState } from '../../../agent/core/health/cluster/port-state.ts';
import type { ClusterMember, ClusterView, MemberLink, PeerLink } from '../../../electron/host/api.ts';
import { clockTime, latency } from './time.ts';
import { listed } from '../../../agent/core/conf/named-node.ts';

/** Two members, and the links between them that are down. */
export interface BrokenPair {
  readonly nodes: readonly [number, number];
  readonly links: readonly number[];
}

export function brokenPairs(members: readonly Pick<ClusterMember, 'nodeId' | 'links'>[]): readonly BrokenPair[] {
  return members.flatMap(({ nodeId, links }) => {
    // The link is listed with the other member already.
    const down = links.flatMap(({ link, peers }) =>
      peers.flatMap(({ peer, state }) => (state === 'down' && nodeId < peer ? [{ peer, link }] : [])),
    );
    return [...Map.groupBy(down, ({ peer }) => peer)].map(([peer, broken]): BrokenPair => ({
      nodes: [nodeId, peer],
      links: broken.map(({ link }) => link),
    }));
  });
}

const found = new WeakMap<ClusterView, readonly BrokenPair[]>();

/** Pairs of members with broken links. Cached for each state of the cluster. */
export function brokenIn(cluster: ClusterView): readonly BrokenPair[] {
  return found.getOrInsertComputed(cluster, () => brokenPairs(cluster.members));
}

type Ports = Pick<ClusterMember, 'addresses' | 'ports'>;

/** The links on which the port of a member has one of these states. */
export const listLinks = (member: Ports, ...states: readonly PortState[]): number[] =>
  member.addresses.flatMap(({ link }) => (states.includes(portStateOf(member, link)) ? link : []));

/** `down` when the link connects no pair of nodes; null when it is down nowhere. */
export function describeLinkFault(
  members: readonly (Ports & Pick<ClusterMember, 'links'>)[],
  link: number,
): 'down' | 'partly down' | null {
  const has = (...states: PortState[]): boolean => members.some((own) => listLinks(own, ...states).includes(link));
  if (!has('down', 'suspect')) return null;
  const reachesPeer = ({ link: own, peers, sum }: MemberLink): boolean =>
    own === link && (peers.some(({ state }) => state === 'up') || (sum?.up ?? 0) > 0);
  return has('up') || members.some(({ links }) => links.some(reachesPeer)) ? 'partly down' : 'down';
}

/** `link 1`, `links 0 and 1`. */
export const linkNames = (links: readonly number[]): string =>
  `${links.length === 1 ? 'link' : 'links'} ${listed(links.map(String))}`;

interface PeerWords {
  readonly peer: string;
  readonly words: string;
  readonly broken: boolean;
}

/** The state of one link of a member: one line for each peer, or in a large cluster a summary and what is broken. */
export function linkWords({ peers, sum }: MemberLink, members: readonly ClusterMember[]): readonly PeerWords[] {
  const nameOf = (id: number): string => members.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  const worded = peers.map((one): PeerWords => ({
    peer: nameOf(one.peer),
    words: statusWords(one),
    broken: one.state === 'down',
  }));
  return sum === null
    ? worded
    : [{ peer: `${sum.up} of ${sum.peers} nodes`, words: sumWords(sum), broken: false }, ...worded];
}

function statusWords({ state, since, latencyUs, mtu, failures }: PeerLink): string {
  if (state === 'untested') return 'no response yet';
  if (state === 'down') return since ? `down since ${clockTime(since)}` : 'no response';
  const parts = [latencyUs === null ? 'up' : latency(latencyUs)];
  if (mtu) parts.push(`MTU ${mtu}`);
  if (failures > 0) parts.push(failures === 1 ? 'failed once' : `failed ${failures} times`);
  return parts.join(' · ');
}

function sumWords({ latencyUs, mtu }: NonNullable<MemberLink['sum']>): string {
  const times = latencyUs === null ? 'up' : latencyUs.map((time) => latency(time)).join(' to ');
  return mtu === null ? times : `${times} · MTU ${mtu}`;
}
