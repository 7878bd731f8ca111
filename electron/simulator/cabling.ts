/** Connects simulated machines: finds the machine of an address, and lets the firewalls and network.ts decide the fate of each packet. */
import type { IFs } from 'memfs';
import { familyOf } from '../../agent/core/conf/address.ts';
import type { NodeId } from '../../agent/core/totem/ids.ts';
import { seeded } from './chance.ts';
import { Clock } from './clock.ts';
import type { Connection } from './machine/connection.ts';
import { Network } from './network.ts';
import type { Endpoint, Flow, PacketFilter, PacketVerdict } from './packet-filter.ts';

/** The addresses of all networks have this prefix length. */
export const PREFIX = 24;

export const MTU = 1500;
/** Linux gives clients their ports from here on (net.ipv4.ip_local_port_range). */
const FIRST_CLIENT_PORT = 32_768;
const CLIENT_PORTS = 28_000;

/** `cameAt`: the time of the arrival by the clock's `now`. */
export type Receive = (bytes: Uint8Array, from: Endpoint & { readonly cameAt: number }) => void;

/** The key of a TLS client (RFC 5489). */
export interface Proof {
  readonly identity: string;
  readonly psk: Uint8Array;
}

/** Takes a connection, and returns the server's end of it. Returns null when the server does not know the client's key. */
export type Accept = (proof: Proof | null) => Connection | null;

/** A machine, as far as its network uses it. */
export interface Station {
  readonly id: NodeId;
  readonly hostname: string;
  /** One address in each network. Its index is the number of the network. */
  readonly addresses: readonly string[];
  /** The names of its interfaces, in the order of the addresses. */
  readonly cards: readonly string[];
  readonly isOn: boolean;
  /** Its UDP sockets and its stream servers, by `keyOf`. */
  readonly receivers: Map<string, Receive>;
  readonly servers: Map<string, Accept>;
  /** Its raw sockets, which get a copy of each packet to a port. */
  readonly watchers: Set<{ readonly key: string; readonly receive: Receive }>;
  readonly filter: PacketFilter;
  /** The folders that it serves by NFS. */
  readonly exports?: ReadonlyMap<string, IFs>;
}

export const keyOf = ({ address, port }: Endpoint): string => `${address}:${port}`;
export const isLoopback = (address: string): boolean => address.startsWith('127.');
export const isMulticast = (address: string): boolean => /^2(2[4-9]|3\d)\./.test(address);

export class Cabling {
  readonly network = new Network({ loss: 0, duplication: 0, corruption: 0, late: 0, latest: 0, delay: 0 }, seeded(1));
  readonly stations: Station[] = [];
  readonly clock = new Clock();
  readonly #isOpen: (port: number) => boolean;
  #clients = 0;

  /** `isOpen`: the switches let UDP packets to this port through. */
  constructor(isOpen: (port: number) => boolean) {
    this.#isOpen = isOpen;
  }

  clientPort(): number {
    this.#clients += 1;
    return FIRST_CLIENT_PORT + (this.#clients % CLIENT_PORTS);
  }

  /** The first address of a host name; an address stands for itself. */
  resolve(name: string): string | undefined {
    if (familyOf(name) !== null) return name;
    return name === 'localhost' ? '127.0.0.1' : this.stations.find(({ hostname }) => hostname === name)?.addresses[0];
  }

  /** The address with which a station sends to another one; null when it has no route. */
  sourceFor({ addresses }: Station, address: string): string | null {
    if (isLoopback(address)) return '127.0.0.1';
    const networkOf = (one: string): string => one.slice(0, one.lastIndexOf('.'));
    return addresses.find((own) => networkOf(own) === networkOf(address)) ?? null;
  }

  /** The running station that has this address, if the cables pass packets in both directions. */
  reached(from: Station, address: string): Station | null {
    const to = this.#owner(from, address);
    if (to === undefined || !to.isOn) return null;
    const link = from.addresses.indexOf(this.sourceFor(from, address) ?? '');
    const passes =
      to === from || (this.network.reaches(from.id, to.id, link) && this.network.reaches(to.id, from.id, link));
    return passes ? to : null;
  }

  /** Begins a flow through both firewalls. `drop` also stands for a station that is off, or cut off. */
  begin(from: Station, protocol: Flow['protocol'], target: Endpoint): Station | Exclude<PacketVerdict, 'accept'> {
    const to = this.reached(from, target.address);
    const address = this.sourceFor(from, target.address);
    if (to === null || address === null) return 'drop';
    const flow = { protocol, from: { address, port: this.clientPort() }, to: target };
    const verdict = to === from ? 'accept' : verdictOf(from, 'output', flow, address);
    const last = to === from || verdict !== 'accept' ? verdict : verdictOf(to, 'input', flow, target.address);
    return last === 'accept' ? to : last;
  }

  send(from: Station, source: Endpoint, target: Endpoint, packet: Uint8Array): void {
    const { clock } = this;
    const isForGroup = isMulticast(target.address);
    const receivers = isForGroup ? this.stations.filter((one) => one !== from) : [this.#owner(from, target.address)];
    const flow = { protocol: 'udp', from: source, to: target } as const;
    const key = keyOf(target);
    const now = clock.now();
    for (const to of receivers) {
      if (to === undefined) continue;
      const deliver = (bytes: Uint8Array, cameAt: number): void => {
        const sender = { ...source, cameAt };
        for (const watcher of to.watchers) if (watcher.key === key) watcher.receive(bytes, sender);
        to.receivers.get(key)?.(bytes, sender);
      };
      // The sender uses its buffer again.
      const copy = Buffer.from(packet);
      if (to === from) clock.soon(() => deliver(copy, now));
      if (to === from || (target.port < FIRST_CLIENT_PORT && !this.#isOpen(target.port))) continue;
      const link = from.addresses.indexOf(source.address);
      const address = this.sourceFor(to, source.address);
      if (link < 0 || address === null || (!isForGroup && address !== target.address)) continue;
      if (verdictOf(from, 'output', flow, source.address) !== 'accept') continue;
      for (const { after, bytes } of this.network.carry(from.id, to.id, copy, now, link)) {
        if (verdictOf(to, 'input', flow, address) !== 'accept') continue;
        // A timer takes at least a millisecond.
        if (after < 1) clock.soon(() => deliver(bytes, now + after));
        else clock.after(after, () => deliver(bytes, now + after));
      }
    }
  }

  #owner(from: Station, address: string): Station | undefined {
    return isLoopback(address) ? from : this.stations.find(({ addresses }) => addresses.includes(address));
  }
}

/** Asks the firewall of a station about a flow at one of its addresses. */
export const verdictOf = (station: Station, chain: 'input' | 'output', flow: Flow, own: string): PacketVerdict =>
  station.filter.decide(chain, flow, station.cards[station.addresses.indexOf(own)] ?? '');
