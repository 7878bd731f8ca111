/** Plans a network test without the agent: its paths, and the datagrams on each of them. Pure. */
import { familyOf } from '../../../../agent/core/conf/address.ts';
import { model, parse, plainAddress } from '../../../../agent/core/conf/index.ts';
import { entryOfLink } from '../../../../agent/core/conf/machines/ports.ts';
import type { Gap, TestedHosts } from '../../../../agent/core/health/network/facts.ts';
import type { PathKey } from '../../../../agent/core/probe/changed-paths.ts';
import { enginePorts, SIZES, TEST_PORT } from '../../../../agent/core/probe/plan.ts';
import type { LinkAddress } from '../../../../agent/rpc/api.ts';
import { resolveAddress, type HostFacts } from './host-facts.ts';
import type { Course, Flow } from './protocol.ts';

export interface TestHost {
  readonly id: number;
  readonly name: string;
  /** IP addresses or host names. */
  readonly addresses: readonly LinkAddress[];
}

export interface TestScope {
  /** The corosync.conf that gives the ports; null for those of a new cluster. */
  readonly conf: string | null;
  /** The configuration that the members run, when it is not `conf`. */
  readonly running?: string;
  /** Selects the paths to test; all by default. */
  readonly isTested?: (path: PathKey) => boolean;
  /** The state of the path in the running Corosync; null when it does not know the path. */
  readonly isLinkUp?: (path: PathKey) => boolean | null;
  readonly multicast?: boolean;
}

export interface Path extends PathKey {
  readonly isLinkUp: boolean | null;
  /** Null when nothing is sent. */
  readonly flows: {
    /** Small packets for loss and latency. */
    readonly stream: Flow;
    /** `size`: bytes of the IP packet. */
    readonly sizes: readonly (Flow & { readonly size: number })[];
    /** Empty datagrams to the Corosync port. */
    readonly port: Flow | null;
  } | null;
  /** The cluster firewall may block the path only because corosync.conf does not list it yet. */
  readonly mayOpenLater: boolean;
  readonly gaps: readonly Gap[];
}

export interface PathPlan extends TestedHosts {
  readonly course: Course;
  readonly paths: readonly Path[];
}

const MIN_INTERVAL_MS = 5;
/** The small packets that one host sends in a second, to all others together. */
const MAX_PER_SECOND = 1_000;
const MIN_PACKETS = 50;
const MAX_PACKETS = 10_000;
/** pve-firewall allows only UDP 5404 and 5405 between the nodes. */
const PVE_FIREWALL_TEST_PORT = 5404;
const STREAM_BYTES = 64;
/** How often each size is sent, and how many datagrams go to the Corosync port. */
const REPEATS = 8;

/** Keeps the duration of the requested test, at a rate that an interpreter can handle. */
function limitCourse({ packets, intervalMs, soakS }: Course, pathsPerHost: number): Course {
  const interval = Math.ceil(Math.max(intervalMs, MIN_INTERVAL_MS, (pathsPerHost * 1000) / MAX_PER_SECOND));
  const count = Math.min(MAX_PACKETS, Math.max(MIN_PACKETS, Math.round((packets * intervalMs) / interval)));
  return { packets: count, intervalMs: interval, soakS };
}

/** The test port must not be one of Corosync's. The transport udp also uses the port below `mcastport`. */
function chooseTestPort(confs: readonly (string | null)[], facts: HostFacts | undefined): number {
  const used = confs.flatMap((conf) => {
    const { nodelist, totem } = model(parse(conf ?? ''));
    const links = nodelist.flatMap(({ addresses }) => addresses.map(({ link }) => link));
    const ports = [...links.map(enginePorts(conf)), ...totem.interfaces.flatMap(({ mcastport }) => mcastport ?? [])];
    return (totem.transport ?? 'udp') === 'udp' ? ports.flatMap((port) => [port, port - 1]) : ports;
  });
  let port = facts?.clusterFirewall === 'iptables' ? PVE_FIREWALL_TEST_PORT : TEST_PORT;
  while (used.includes(port)) port -= 1;
  return port;
}

export function getIpVersion(conf: string | null): string {
  const { ipVersion, transport } = model(parse(conf ?? '')).totem;
  return ipVersion ?? (transport === 'udp' ? 'ipv4' : 'ipv6-4');
}

interface End {
  readonly host: TestHost;
  readonly link: number;
  /** As corosync.conf spells it. */
  readonly word: string;
  readonly address: string | null;
  readonly facts: HostFacts | undefined;
  readonly testPort: number;
}

export const createGap = (subject: string, reason: string, remedy: string): Gap => ({ subject, reason, remedy });

function findObstacle({ host: { name }, word, address, facts }: End): Gap | null {
  if (facts?.interpreter === null)
    return createGap('The network', `${name} has neither Perl nor Python 3`, 'Install one of them, and test again.');
  return facts !== undefined && address === null
    ? createGap('The network', `${word} does not resolve to a usable address`, `Check /etc/hosts and DNS on ${name}.`)
    : null;
}

function findPortGap({ host, link, facts }: End, conf: string | null): Gap | null {
  if (entryOfLink(parse(conf ?? ''), link, 'knet_transport')?.value === 'sctp')
    return createGap('The Corosync port', 'the link uses SCTP', 'Check that the firewalls allow SCTP on that port.');
  // Corosync before 2.4.4 can crash on a short datagram (CVE-2018-1084).
  return facts?.runsOldCorosync === true
    ? createGap('The Corosync port', `${host.name} is running a Corosync version older than 3`, 'Check its firewall.')
    : null;
}

const MULTICAST_GAP = createGap('Multicast', 'this test requires the agent', 'Use omping to test multicast.');

/** `facts`: by host id. A host without them takes no part. */
export function planPaths(
  hosts: readonly TestHost[],
  facts: ReadonlyMap<number, HostFacts>,
  { conf, running = conf ?? '', isTested = () => true, isLinkUp = () => null, multicast = false }: TestScope,
  requested: Course,
): PathPlan {
  const getPort = enginePorts(conf);
  const getRunningPort = enginePorts(running);
  const ipVersion = getIpVersion(conf);
  const ends = hosts.flatMap((host) =>
    host.addresses.map(({ link, address: word }): End => {
      const own = facts.get(host.id);
      const views = own === undefined ? [] : [own, ...facts.values()];
      const [address = null] = views.flatMap((view) => resolveAddress(word, view, ipVersion) ?? []);
      return { host, link, word, address, facts: own, testPort: chooseTestPort([conf, running], own) };
    }),
  );
  const pairs = ends.flatMap((source) =>
    ends.flatMap((target) => {
      const key = { from: source.host.id, to: target.host.id, link: source.link };
      return key.from !== key.to && target.link === key.link && isTested(key) ? [{ key, source, target }] : [];
    }),
  );
  const busiest = Math.max(0, ...[...Map.groupBy(pairs, ({ key }) => key.from).values()].map(({ length }) => length));
  const course = limitCourse(requested, busiest);
  const listed = model(parse(running)).nodelist.flatMap(({ addresses }) => addresses);
  const isListed = ({ link, word }: End): boolean =>
    listed.some((entry) => entry.link === link && plainAddress(entry.address) === plainAddress(word));
  const paths = pairs.map(({ key, source, target }, index): Path => {
    const both = [source, target];
    const hasNewPort = getPort(key.link) !== getRunningPort(key.link);
    // The firewall of our agent also follows the ports in corosync.conf.
    const mayOpenLater = both.some(
      ({ facts: own }) => own?.clusterFirewall && (!both.every(isListed) || (hasNewPort && !own.isProxmox)),
    );
    const path = { ...key, isLinkUp: isLinkUp(key), mayOpenLater };
    const obstacles = both.flatMap((end) => findObstacle(end) ?? []);
    if (obstacles.length > 0 || source.address === null || target.address === null)
      return { ...path, flows: null, gaps: obstacles };
    if (familyOf(source.address) !== familyOf(target.address)) {
      const gap = createGap('The network', 'IPv4 and IPv6 are mixed', 'Use one address family on each link.');
      return { ...path, flows: null, gaps: [gap] };
    }
    // Corosync has already shown that its port is open on a link that is up.
    const portGap = path.isLinkUp === true ? null : findPortGap(target, conf);
    const port = path.isLinkUp === true || portGap !== null ? null : getPort(key.link);
    const flows = planFlows(
      index,
      { source: source.address, target: target.address, port: target.testPort },
      port,
      course,
    );
    return { ...path, flows, gaps: [...(portGap === null ? [] : [portGap]), ...(multicast ? [MULTICAST_GAP] : [])] };
  });
  const tested = hosts.map(({ id, name }) => ({
    id,
    name,
    addresses: ends
      .filter(({ host }) => host.id === id)
      .map(({ link, word, address, testPort }) => ({
        link,
        address: address ?? word,
        port: testPort,
        enginePort: getPort(link),
      })),
  }));
  return { hosts: tested, leader: null, course, paths };
}

function planFlows(
  pathIndex: number,
  route: Pick<Flow, 'source' | 'target' | 'port'>,
  corosyncPort: number | null,
  { packets, soakS }: Course,
): Path['flows'] {
  const id = pathIndex * (SIZES.length + 2);
  const headers = familyOf(route.target) === 6 ? 48 : 28;
  const repeated = { ...route, step: Math.floor((packets - SIZES.length) / REPEATS), count: REPEATS };
  return {
    stream: { ...route, id, bytes: STREAM_BYTES, first: 0, step: 1, count: packets + soakS },
    sizes: SIZES.map((size, first) => ({ ...repeated, id: id + 2 + first, bytes: size - headers, first, size })),
    // knet drops an empty datagram before it looks at the sender (udp_transport_rx_is_data in libknet/transport_udp.c).
    port: corosyncPort === null ? null : { ...repeated, id: id + 1, port: corosyncPort, bytes: 0, first: 0 },
  };
}

export const listFlows = ({ flows }: Path): Flow[] =>
  flows === null ? [] : [flows.stream, ...flows.sizes, ...(flows.port === null ? [] : [flows.port])];
