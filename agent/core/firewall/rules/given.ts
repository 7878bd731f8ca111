/**
 * Adds the rules that every node needs and that no file can switch off: without them a node would lose its cluster, its
 * network, or its administrator.
 */
import {
  ICMP,
  ICMPV6,
  readRange,
  TCP,
  UDP,
  type Action,
  type AddressMatch,
  type Direction,
  type Match,
  type PortRange,
} from '../conf/index.ts';
import type { Surroundings } from './surroundings.ts';

type Traffic = NonNullable<Match['traffic']>;

const SCTP = 132;

export const LOGGED_IN = 'SSH is always allowed from any address that an administrator has used to log in.';
const ICMP_WHY = 'Essential ICMP and IGMP traffic is always allowed.';
export const NEIGHBOURS = 'IPv6 neighbor and router discovery is allowed (ndp).';
const OWN_ADDRESS = "DHCP replies for this node's own address are always allowed.";
export const CLUSTER = 'Cluster traffic is always allowed.';
const VOTES = 'Cluster nodes are always allowed to reach their QDevice.';
const REMOVED = 'Allows a node that was removed while offline to check whether it is still a cluster member.';
/** See rollout/news/exchange.ts. A question needs a key of the cluster, and changes nothing. */
const NEWS_PORT = 5405;
/** The port of the QDevice, for both engines. */
const QDEVICE_PORT = 5403;

export const IGMP = 2;
const ICMP_TYPES = { [ICMP]: [3, 4, 11, 12], [ICMPV6]: [1, 2, 3, 4, 130, 131, 132, 143] };
const NEIGHBOUR_TYPES = [133, 134, 135, 136, 137];

export const port = (number: number): PortRange => ({ first: number, last: number });
export const traffic = (protocol: number, known: Partial<Traffic> = {}): Traffic => ({
  protocol,
  toPorts: null,
  fromPorts: null,
  icmpType: null,
  ...known,
});

const addresses = (texts: readonly string[]): AddressMatch => ({
  within: texts.flatMap((text) => readRange(text.replace(/%.*$/, '')) ?? []),
  except: [],
});

export const given = (
  direction: Direction,
  why: string,
  about: Partial<Pick<Match, 'traffic' | 'source' | 'target'>>,
  action: Action = 'ACCEPT',
): Match => ({
  file: 'cluster.fw',
  line: 0,
  direction,
  action,
  why,
  traffic: null,
  source: null,
  target: null,
  iface: null,
  log: null,
  ...about,
});

/** The check-up pings the other nodes, to find paths that lose large packets. */
const PINGS = [traffic(ICMP, { icmpType: 8 }), traffic(ICMPV6, { icmpType: 128 })];

/** The ring sends to a multicast group with the transport udp. */
const MULTICAST = addresses(['224.0.0.0/4', 'ff00::/8']);

/** These rules come before every rule of a file. */
export function alwaysLetThrough(around: Surroundings, ndp: boolean): Match[] {
  const nodes = addresses(around.nodes);
  const near = addresses(around.localNetwork);
  const fromNodes = { source: nodes };
  const toNodes = { target: nodes };
  // Let the neighbouring networks in too. A new node tests the network before any file names it, and its ring packets arrive
  // before the news of its join.
  const fromNear = { source: { within: [...nodes.within, ...near.within], except: [] } };
  const toNear = { target: { within: [...nodes.within, ...near.within, ...MULTICAST.within], except: [] } };
  const ssh = around.sshPorts.map(port);
  const ring = { traffic: traffic(UDP, { toPorts: around.clusterPorts }) };
  const others = { traffic: traffic(TCP, { toPorts: [...around.clusterPorts, ...ssh] }) };
  const sctp = { traffic: traffic(SCTP, { toPorts: around.clusterPorts }) };
  const migration = around.migration === undefined ? null : addresses(around.migration);
  const everyWay = (['in', 'out'] as const).flatMap((direction) => [
    ...([ICMP, ICMPV6] as const).flatMap((protocol) =>
      ICMP_TYPES[protocol].map((icmpType) => given(direction, ICMP_WHY, { traffic: traffic(protocol, { icmpType }) })),
    ),
    given(direction, ICMP_WHY, { traffic: traffic(IGMP) }),
    ...(ndp
      ? NEIGHBOUR_TYPES.map((icmpType) => given(direction, NEIGHBOURS, { traffic: traffic(ICMPV6, { icmpType }) }))
      : []),
    given(direction, CLUSTER, { ...ring, ...(direction === 'in' ? fromNear : toNear) }),
    ...(around.usesSctp ? [given(direction, CLUSTER, { ...sctp, ...(direction === 'in' ? fromNear : toNear) })] : []),
    given(direction, CLUSTER, { ...others, ...(direction === 'in' ? fromNodes : toNodes) }),
    ...PINGS.map((ping) => given(direction, CLUSTER, { traffic: ping, ...(direction === 'in' ? fromNodes : toNodes) })),
    ...(migration === null
      ? []
      : [
          given(direction, CLUSTER, {
            traffic: traffic(TCP, { toPorts: ssh }),
            [direction === 'in' ? 'source' : 'target']: migration,
          }),
        ]),
  ]);
  const dhcp = (direction: Direction, [v4, v6]: readonly [number, number], [to4, to6]: readonly [number, number]) => [
    given(direction, OWN_ADDRESS, { traffic: traffic(UDP, { fromPorts: [port(v4)], toPorts: [port(to4)] }) }),
    given(direction, OWN_ADDRESS, { traffic: traffic(UDP, { fromPorts: [port(v6)], toPorts: [port(to6)] }) }),
  ];
  return [
    ...everyWay,
    ...dhcp('in', [67, 547], [68, 546]),
    ...dhcp('out', [68, 546], [67, 547]),
    given('out', CLUSTER, {
      traffic: traffic(TCP, { toPorts: around.clusterPorts }),
      target: addresses(around.qdevices),
    }),
    ...(around.removed === undefined
      ? []
      : [
          given('in', REMOVED, {
            traffic: traffic(TCP, { toPorts: [port(NEWS_PORT)] }),
            source: addresses(around.removed),
          }),
        ]),
    ...(around.isWitness ? [given('in', VOTES, { traffic: traffic(TCP, { toPorts: [port(QDEVICE_PORT)] }) })] : []),
    given('in', LOGGED_IN, {
      traffic: traffic(TCP, { toPorts: ssh }),
      source: addresses(around.loggedIn.map(({ from }) => from)),
    }),
  ];
}

/** `log`: the level with which the packets are logged, or null. */
export const blacklisted = (source: AddressMatch, log: Match['log']): Match => ({
  ...given('in', 'Addresses in the IP set "blacklist" are blocked.', { source }, 'DROP'),
  log,
});

const MANAGEMENT_PORT = 8006;

/** These rules come after every rule of a file. `management`: the set of that name, or null. */
export function wayOfManagement({ sshPorts }: Surroundings, management: AddressMatch | null): Match {
  const ssh = sshPorts.map(port);
  return management === null
    ? given('in', 'SSH is allowed from anywhere unless an IP set named "management" is defined.', {
        traffic: traffic(TCP, { toPorts: ssh }),
      })
    : given('in', 'SSH and port 8006 are allowed from the set "management", which includes the local network.', {
        traffic: traffic(TCP, { toPorts: [...ssh, port(MANAGEMENT_PORT)] }),
        source: management,
      });
}
