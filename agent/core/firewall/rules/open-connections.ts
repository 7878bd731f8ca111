/** Asks a node which connections it has open, and which interface leads to each peer, with tools that need no agent. */
import { familyOf, isIpv6, plainAddress, specialOf } from '../../conf/address.ts';
import { keyOf, type Flow, type FlowEnd, type FlowFacts } from './flows.ts';
import { endAt } from './service-flows.ts';

/** ss(8) does not know the peers of a UDP socket that is not connected. Connection tracking does, while a firewall is on. */
const SOCKETS = `PATH=$PATH:/usr/sbin:/sbin
ss -Htuanp || exit
{ cat /proc/net/nf_conntrack || conntrack -L -p udp; } 2>/dev/null | grep -w udp | grep -v UNREPLIED | sed 's/^/tracked /'`;

/** Reads one address from each line of its input. An address without a route is left out. */
const ROUTES = `PATH=$PATH:/usr/sbin:/sbin
sed 's/^/route get /' | ip -force -oneline -batch - 2>/dev/null; exit 0`;

/** The first port that Linux gives to a client (net.ipv4.ip_local_port_range). */
const FIRST_CLIENT_PORT = 32_768;

interface Socket {
  readonly protocol: 'tcp' | 'udp';
  readonly isOpen: boolean;
  readonly here: Place;
  readonly there: Place;
  readonly program: string | null;
}

interface Place {
  readonly address: string;
  readonly port: number;
}

/** The usual spelling, without a zone. A socket for both families shows an IPv4 address as `::ffff:10.0.0.1`. */
function spelled(text: string): string {
  const address = text.replace(/[[\]]|%.*/g, '').replace(/^::ffff:(?=\d+\.)/i, '');
  return isIpv6(address) ? new URL(`http://[${address}]`).hostname.slice(1, -1) : address;
}

function placeOf(text: string): Place {
  const at = text.lastIndexOf(':');
  return { address: spelled(text.slice(0, at)), port: Number(text.slice(at + 1)) };
}

const socketsIn = (lines: readonly string[]): Socket[] =>
  lines.flatMap((line) => {
    const [protocol, state = '', , , here = '', there = ''] = line.trim().split(/\s+/);
    if ((protocol !== 'tcp' && protocol !== 'udp') || !['ESTAB', 'LISTEN', 'UNCONN'].includes(state)) return [];
    // A program chooses its own name.
    const program = /users:\(\("([^"]+)"/.exec(line)?.[1]?.replace(/[^\w .:+-]/g, '?') ?? null;
    return [{ protocol, isOpen: state === 'ESTAB', here: placeOf(here), there: placeOf(there), program }];
  });

/** The purpose of a connection that belongs to no process, such as that of an NFS mount. */
export const OF_KERNEL = 'the kernel';

/** The flow that would open each connection again. Its purpose is the name of the program on this node. */
export function readConnections(output: string, node: string, facts: Pick<FlowFacts, 'addresses'>): Flow[] {
  const lines = output.split('\n');
  const sockets = socketsIn(lines);
  const open = sockets.filter(({ isOpen }) => isOpen);
  const own = new Set([...(facts.addresses.get(node) ?? []).map(spelled), ...open.map(({ here }) => here.address)]);
  const listening = Map.groupBy(
    sockets.filter(({ isOpen }) => !isOpen),
    ({ here, protocol }) => `${protocol} ${here.port}`,
  );
  const listenerAt = (protocol: string, { address, port }: Place): Socket | undefined =>
    listening.get(`${protocol} ${port}`)?.find(({ here }) => ['*', '0.0.0.0', '::', address].includes(here.address));
  const ofSockets = open.map(({ here, program, protocol, there }) => {
    // A server may have closed its listening socket. The kernel's NFS client sends from a port below 1024.
    const looksInbound = here.port >= 1024 && here.port < FIRST_CLIENT_PORT && there.port >= FIRST_CLIENT_PORT;
    const isInbound = listenerAt(protocol, here) !== undefined || looksInbound;
    return { protocol, purpose: program ?? OF_KERNEL, from: isInbound ? there : here, to: isInbound ? here : there };
  });
  const tracked = lines.flatMap((line) => {
    const [, source = '', target = '', fromPort, port, answers = ''] =
      /^tracked .*?src=(\S+) dst=(\S+) sport=(\d+) dport=(\d+) .*?src=(\S+)/.exec(line) ?? [];
    // When another address answers, the node only forwards the packets.
    if (port === undefined || answers !== target) return [];
    const from = { address: spelled(source), port: Number(fromPort) };
    const to = { address: spelled(target), port: Number(port) };
    const purpose = listenerAt('udp', own.has(to.address) ? to : from)?.program ?? 'a recent exchange';
    return [{ protocol: 'udp' as const, purpose, from, to }];
  });
  const ends = new Map<string, FlowEnd>();
  const endOf = ({ address }: Place): FlowEnd => {
    return ends.getOrInsertComputed(address, () => (own.has(address) ? { node, address } : endAt(facts, address)));
  };
  const flows = [...tracked, ...ofSockets]
    .filter(({ from, to }) => own.has(from.address) !== own.has(to.address))
    .filter(({ from, to }) => [from, to].every(({ address }) => specialOf(address) !== 'loopback'))
    .map(({ from, to, ...about }) => ({
      ...about,
      from: endOf(from),
      to: endOf(to),
      port: to.port,
      fromPort: from.port,
    }));
  return [...new Map(flows.map((flow) => [keyOf(flow), flow])).values()];
}

/** By the plain address of the peer: the interface, and this node's address on the way there. */
type Routes = ReadonlyMap<string, { readonly iface: string; readonly address: string }>;

const readRoutes = (output: string): Routes =>
  new Map(
    output.split('\n').flatMap((line) => {
      const [, peer = '', iface = '', address] = /^(\S+) .*?\bdev (\S+) .*?\bsrc (\S+)/.exec(line) ?? [];
      return address === undefined ? [] : [[plainAddress(peer), { iface, address }] as const];
    }),
  );

/** A node that can be asked. `run` runs a POSIX shell script there, and rejects when that fails. */
export interface AskedNode {
  readonly name: string;
  run(script: string, input: string): Promise<string>;
}

export interface SeenFlows {
  /** The flows that the cluster needs. Those of services have the addresses and interfaces that the routes give them. */
  readonly needed: readonly Flow[];
  readonly open: readonly Flow[];
  /** The nodes that did not list their connections. */
  readonly silent: readonly string[];
}

/** Changes nothing, and sends no packet. */
export async function seeFlows(
  nodes: readonly AskedNode[],
  needed: readonly Flow[],
  facts: Pick<FlowFacts, 'addresses'>,
): Promise<SeenFlows> {
  const told = await Promise.all(
    nodes.map(async ({ name, run }) => {
      const output = await run(SOCKETS, '').catch(() => null);
      const open = readConnections(output ?? '', name, facts);
      const ends = [...needed, ...open].flatMap(({ from, to }) => [from.address, to.address]);
      const peers = new Set([...ends, ...[...facts.addresses.values()].flat()].filter((one) => familyOf(one) !== null));
      const routes = readRoutes(await run(ROUTES, [...peers].map((one) => `${one}\n`).join('')).catch(() => ''));
      return { name, open, routes, isSilent: output === null };
    }),
  );
  const routeOf = ({ node }: FlowEnd, { address }: FlowEnd) =>
    told.find(({ name }) => name === node)?.routes.get(plainAddress(address));
  const withIface = (end: FlowEnd, peer: FlowEnd): FlowEnd => {
    const iface = routeOf(end, peer)?.iface;
    return iface === undefined ? end : { ...end, iface };
  };
  const onIfaces = (flow: Flow): Flow => ({
    ...flow,
    from: withIface(flow.from, flow.to),
    to: withIface(flow.to, flow.from),
  });
  const routed = (flow: Flow): Flow =>
    onIfaces({ ...flow, from: { ...flow.from, address: routeOf(flow.from, flow.to)?.address ?? flow.from.address } });
  // Two nodes list the same connection. The server's name for it says more.
  const both = told.flatMap(({ name, open }) => open.map((flow) => ({ flow, isServer: flow.to.node === name })));
  const open = both.toSorted((a, b) => Number(a.isServer) - Number(b.isServer)).map(({ flow }) => flow);
  return {
    needed: needed.map((flow) => (flow.service === undefined ? flow : routed(flow))),
    open: [...new Map(open.map((flow) => [keyOf(flow), flow])).values()].map(onIfaces),
    silent: told.flatMap(({ isSilent, name }) => (isSilent ? [name] : [])),
  };
}
