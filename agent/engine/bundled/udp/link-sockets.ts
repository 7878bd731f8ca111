/** The sockets of this node's links: unicast to each peer, and multicast with transport udp. */
import { readFileSync } from 'node:fs';
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { createSocket } from 'node:dgram';
import type { NodeId } from '../../../core/totem/ids.ts';
import type { EngineNode, IpVersion } from '../../../core/engine/settings.ts';
import { destination, type Destination, type UdpSocket, cannotListen, type SocketPlan } from './udp-socket.ts';
import { canonical, SOCKET_BUFFER, systemCalls } from './socket-calls.ts';
import { openNative } from './native-socket.ts';

export interface LinkPlan {
  readonly link: number;
  readonly port: number;
  /** With transport udp, packets for several nodes go to this group, through at most `hops` routers. */
  readonly multicast: { readonly group: string; readonly hops: number } | null;
}

/** Packets for the same nodes over one link. */
export interface Departure {
  readonly link: number;
  readonly to: readonly NodeId[];
  readonly packets: readonly Uint8Array[];
}

/** Receives the bytes of one datagram, or of several that the kernel joined. */
type Receive = (link: number, bytes: Uint8Array) => void;

interface OpenLink {
  plan: LinkPlan;
  /** Its plan once the present call of `configure` succeeds. */
  next: LinkPlan;
  /** This node's address on the link. */
  readonly ip: string;
  readonly unicast: UdpSocket;
  readonly multicast: { readonly to: Destination; readonly out: UdpSocket; readonly in: UdpSocket } | null;
  peers: ReadonlyMap<NodeId, Destination>;
  known: ReadonlySet<string>;
}

export class Datagrams {
  readonly #self: NodeId;
  readonly #receive: Receive;
  readonly #links = new Map<number, OpenLink>();

  constructor(self: NodeId, receive: Receive) {
    this.#self = self;
    this.#receive = receive;
  }

  /**
   * Opens new links and closes removed ones. From now on only these endpoints are sent to and received from. Rejects
   * with AddressNotLocal or a sentence, and then nothing has changed.
   */
  async configure(plans: readonly LinkPlan[], endpoints: readonly Endpoint[]): Promise<void> {
    const next: OpenLink[] = [];
    const opened: OpenLink[] = [];
    try {
      for (const plan of plans) {
        const own = endpoints.find((endpoint) => endpoint.link === plan.link && endpoint.nodeId === this.#self);
        if (own === undefined) continue;
        // A link that only changes its number keeps its sockets: no packet is lost then.
        const present = [...this.#links.values()].find(
          (open) => !next.includes(open) && open.ip === own.ip && haveSameSockets(plan, open.plan),
        );
        const open = present ?? (await this.#open(plan, own.ip));
        if (present === undefined) opened.push(open);
        next.push(open);
        open.next = plan;
      }
    } catch (error) {
      await Promise.all(opened.map(closeLink));
      throw error;
    }
    const leaving = [...this.#links.values()].filter((open) => !next.includes(open));
    this.#links.clear();
    for (const open of next) {
      open.plan = open.next;
      const { link, port } = open.plan;
      const others = endpoints.filter((endpoint) => endpoint.link === link && endpoint.nodeId !== this.#self);
      open.peers = new Map(others.map((peer) => [peer.nodeId, destination(peer.ip, port)]));
      open.known = new Set(others.map((peer) => peer.ip));
      this.#links.set(link, open);
    }
    for (const open of leaving) open.known = new Set();
    await Promise.all(leaving.map(closeLink));
  }

  /** Sends in order. Several nodes get one multicast where the link has it; small packets for one node are joined. */
  send(departures: readonly Departure[]): void {
    const [first] = departures;
    // The usual case: there is nothing to join.
    if (departures.length === 1 && first !== undefined && first.packets.length === 1) return this.#sendOne(first);
    const unicast = new Map<Destination, { readonly socket: UdpSocket; readonly packets: Uint8Array[] }>();
    for (const { link, to, packets } of departures) {
      const open = this.#links.get(link);
      if (open === undefined) continue;
      if (open.multicast !== null && to.length > 1) {
        open.multicast.out.send(packets, open.multicast.to);
        continue;
      }
      for (const node of to) {
        const peer = open.peers.get(node);
        if (peer === undefined) continue;
        const earlier = unicast.get(peer);
        if (earlier === undefined) unicast.set(peer, { socket: open.unicast, packets: [...packets] });
        else earlier.packets.push(...packets);
      }
    }
    for (const [peer, { socket, packets }] of unicast) socket.send(joinSmall(packets), peer);
  }

  #sendOne({ link, to, packets }: Departure): void {
    const open = this.#links.get(link);
    if (open === undefined) return;
    if (open.multicast !== null && to.length > 1) return open.multicast.out.send(packets, open.multicast.to);
    for (const node of to) {
      const peer = open.peers.get(node);
      if (peer !== undefined) open.unicast.send(packets, peer);
    }
  }

  /** Sends a packet that must not be fragmented. False when the kernel knows that it does not fit the path. */
  probe(link: number, to: NodeId, packet: Uint8Array): boolean {
    const open = this.#links.get(link);
    const peer = open?.peers.get(to);
    return open === undefined || peer === undefined || open.unicast.probe(packet, peer);
  }

  async close(): Promise<void> {
    const open = [...this.#links.values()];
    this.#links.clear();
    await Promise.all(open.map(closeLink));
  }

  async #open(plan: LinkPlan, ip: string): Promise<OpenLink> {
    const opened: UdpSocket[] = [];
    const open = async (socket: Promise<UdpSocket>): Promise<UdpSocket> => {
      opened.push(await socket);
      return socket;
    };
    let made: OpenLink | null = null;
    const take = (bytes: Uint8Array, from: string): void => {
      // Drop packets of unknown addresses before anything else is done with them.
      if (made?.known.has(canonicalOnce(from)) === true) this.#receive(made.plan.link, bytes);
    };
    try {
      const unicast = await open(openUdpSocket({ ip, port: plan.port, receive: take }, interfaceIndex));
      made = {
        plan,
        next: plan,
        ip,
        unicast,
        peers: new Map(),
        known: new Set(),
        multicast: plan.multicast === null ? null : await openMulticast(plan.multicast, plan.port, ip, take, open),
      };
      return made;
    } catch (error) {
      await Promise.all(opened.map((socket) => socket.close()));
      throw error;
    }
  }
}

/** corosync.conf(5), mcastport: multicast is received at the port and sent from the port below it (5405 and 5404). */
async function openMulticast(
  { group, hops }: { readonly group: string; readonly hops: number },
  port: number,
  local: string,
  receive: (bytes: Uint8Array, from: string) => void,
  open: (socket: Promise<UdpSocket>) => Promise<UdpSocket>,
): Promise<NonNullable<OpenLink['multicast']>> {
  return {
    to: destination(group, port),
    in: await open(openUdpSocket({ ip: group, port, receive, member: { local } }, interfaceIndex)),
    out: await open(
      openUdpSocket({ ip: local, port: port - 1, receive: null, multicast: { local, hops } }, interfaceIndex),
    ),
  };
}

async function closeLink(open: OpenLink): Promise<void> {
  await Promise.all([open.unicast.close(), open.multicast?.in.close(), open.multicast?.out.close()]);
}

const haveSameSockets = (a: LinkPlan, b: LinkPlan): boolean =>
  a.port === b.port && a.multicast?.group === b.multicast?.group && a.multicast?.hops === b.multicast?.hops;

/** The kernel always spells an address the same way; only a zone has to be removed. */
const canonicalOnce = (ip: string): string => (ip.includes('%') ? canonical(ip) : ip);

/**
 * The index of the interface that has this IPv6 address; 0 lets the kernel choose. Read from /proc, because /sys may show
 * the interfaces of another network namespace.
 */
export function interfaceIndex(ip: string): number {
  const named = Object.entries(networkInterfaces()).find(([, entries]) =>
    (entries ?? []).some((entry) => canonical(entry.address) === ip),
  );
  if (named === undefined) return 0;
  try {
    // Address, number, prefix length, scope and flags in hexadecimal, then the name.
    const line = readFileSync('/proc/net/if_inet6', 'latin1')
      .split('\n')
      .map((text) => text.trim().split(/ +/))
      .find((fields) => fields[5] === named[0]);
    return Number.parseInt(line?.[1] ?? '0', 16);
  } catch {
    return 0;
  }
}

// --- small packets ---

/** Bytes. Fits the smallest MTU of IPv6 (RFC 8200, section 5) together with the headers of IP and UDP. */
const MAX_JOINED = 1200;

/**
 * Joins small neighbours into one datagram, which the receiver splits (envelope.ts): a message and the token behind it
 * cost one system call and one wakeup of the receiver instead of two.
 */
export function joinSmall(packets: readonly Uint8Array[]): readonly Uint8Array[] {
  const [first, ...others] = packets;
  if (first === undefined || others.length === 0) return packets;
  const joined: Uint8Array[] = [];
  let run = [first];
  let bytes = first.length;
  for (const packet of others) {
    if (bytes + packet.length > MAX_JOINED) {
      joined.push(whole(run));
      [run, bytes] = [[], 0];
    }
    run.push(packet);
    bytes += packet.length;
  }
  joined.push(whole(run));
  return joined;
}

function whole(run: readonly Uint8Array[]): Uint8Array {
  const [only] = run;
  return run.length === 1 && only !== undefined ? only : Buffer.concat(run);
}

// --- addresses ---

export interface Endpoint {
  readonly nodeId: NodeId;
  readonly link: number;
  /** ringX_addr as the file has it. */
  readonly address: string;
  /** In the spelling of `canonical`. */
  readonly ip: string;
}

/** Resolves every ringX_addr. Rejects with a sentence when a name is unknown. */
export async function endpointsOf(nodes: readonly EngineNode[], version: IpVersion): Promise<Endpoint[]> {
  const wanted = nodes.flatMap((node) => node.addresses.map((entry) => ({ node, ...entry })));
  return Promise.all(
    wanted.map(async ({ node, link, address }) => {
      if (isIP(address) !== 0) return { nodeId: node.nodeId, link, address, ip: canonical(address) };
      const ip = await resolved(address, version);
      if (ip === null) throw new Error(`the name ${address} (node ${node.name ?? node.nodeId}) cannot be resolved`);
      return { nodeId: node.nodeId, link, address, ip: canonical(ip) };
    }),
  );
}

async function resolved(name: string, version: IpVersion): Promise<string | null> {
  const families = { ipv4: [4], ipv6: [6], 'ipv4-6': [4, 6], 'ipv6-4': [6, 4] } as const;
  for (const family of families[version]) {
    try {
      return (await lookup(name, { family })).address;
    } catch {
      continue;
    }
  }
  return null;
}

/**
 * Opens a UDP socket: by system calls (native-socket.ts), or with Node's dgram where koffi has no build for this machine.
 * Rejects with AddressNotLocal, or with a sentence.
 */
async function openUdpSocket(plan: SocketPlan, interfaceIndex: (ip: string) => number): Promise<UdpSocket> {
  const calls = systemCalls();
  return calls === null ? openPlain(plan) : openNative(calls, plan, interfaceIndex);
}

// --- with dgram alone, where koffi has no build for this machine ---

/** Much slower, and without don't-fragment: `probe` always returns true. */
async function openPlain(plan: SocketPlan): Promise<UdpSocket> {
  const socket = createSocket({ type: isIP(plan.ip) === 6 ? 'udp6' : 'udp4', reuseAddr: plan.member !== undefined });
  await new Promise<void>((resolve, reject) => {
    socket.once('error', (error: NodeJS.ErrnoException) => reject(cannotListen(plan, Math.abs(error.errno ?? 0))));
    socket.bind({ address: plan.ip, port: plan.port, exclusive: plan.member === undefined }, resolve);
  });
  socket.removeAllListeners('error');
  // ICMP errors come from absent peers, which the ring notices by its own timeouts.
  socket.on('error', () => undefined);
  const { receive } = plan;
  if (receive !== null) socket.on('message', (bytes, from) => receive(bytes, from.address));
  try {
    socket.setRecvBufferSize(SOCKET_BUFFER);
  } catch {
    // The system's limit (net.core.rmem_max) applies.
  }
  if (plan.member !== undefined) socket.addMembership(plan.ip, plan.member.local);
  if (plan.multicast !== undefined) {
    socket.setMulticastInterface(plan.multicast.local);
    socket.setMulticastTTL(plan.multicast.hops);
    socket.setMulticastLoopback(false);
  }
  return {
    send: (packets, to) => {
      for (const packet of packets) socket.send(packet, to.port, to.ip, () => undefined);
    },
    probe: (packet, to) => {
      socket.send(packet, to.port, to.ip, () => undefined);
      return true;
    },
    close: () => new Promise((resolve) => socket.close(() => resolve())),
  };
}
