/**
 * Connects the ring to the network: Mesh chooses the links for a packet, Security seals it, and it leaves through the
 * sockets. Packets of one turn are sent together.
 */
import { performance } from 'node:perf_hooks';
import { isIP } from 'node:net';
import { networkAddresses, type NetworkAddress } from '../../os/network-addresses.ts';
import type { NodeId } from '../../core/totem/ids.ts';
import type { Detour } from '../../core/totem/links/detours.ts';
import type { LinkEffect, LinksConfig, PathStatus } from '../../core/totem/links/link-types.ts';
import { Mesh, type Copy, type MeshEffect } from '../../core/totem/links/mesh.ts';
import type { PathReading } from '../../core/totem/links/path-reading.ts';
import { isRingPacket } from '../../core/totem/packet.ts';
import type { ClusterKey } from '../../core/totem/security/cluster-key.ts';
import { envelopeBytes, splitDatagrams } from '../../core/totem/security/envelope.ts';
import { RefusalReports } from '../../core/totem/security/refusals.ts';
import { type Opened, Security } from '../../core/totem/security/security.ts';
import type { EngineSettings } from '../../core/engine/settings.ts';
import { LinkNews } from './link-news.ts';
import { isTestPacket } from './test-packet.ts';
import { Traffic } from './traffic.ts';
import { Datagrams, type Departure, type Endpoint, type LinkPlan } from './udp/link-sockets.ts';

/** The first byte of a payload: up to this for the links, the ring's magic for the ring, others for the engine. */
const LAST_LINK_KIND = 15;
/** Most packets that wait for the end of a turn: the receivers can work while the sender still seals. */
const BURST = 44;

export interface WireConfig {
  readonly links: LinksConfig;
  readonly plans: readonly LinkPlan[];
  readonly endpoints: readonly Endpoint[];
  readonly keys: readonly ClusterKey[];
}

interface WireEvents {
  /** Handles packets that came in together as one turn of the engine. */
  turn(work: (now: number) => void): void;
  /** A packet of the ring. */
  packet(bytes: Uint8Array): void;
  /** A payload of the engine itself. */
  other(sender: NodeId, payload: Uint8Array): void;
  /** Called when packets begin to reach `node`, and when they cease to. */
  reachable(node: NodeId, isReachable: boolean): void;
  /** The largest packet of the ring has changed. */
  datagram(bytes: number): void;
  link(effect: Extract<LinkEffect, { kind: 'up' | 'down' }>): void;
  /** Called when packets to some node take another third node, or none. */
  detours(): void;
  log(severity: 'notice' | 'warning', message: string): void;
  nameOf(node: NodeId): string | null;
}

interface Waiting extends Departure {
  readonly packets: Uint8Array[];
}

export class Wire {
  readonly traffic = new Traffic();
  readonly linkNews: LinkNews;
  readonly #events: WireEvents;
  readonly #security: Security;
  readonly #mesh: Mesh;
  readonly #datagrams: Datagrams;
  readonly #refusals = new RefusalReports();
  /** The address and network card of each link, by the link's number. */
  #cards = new Map<number, NetworkAddress>();
  #waiting: Waiting[] = [];
  #waitingPackets = 0;

  /** `random` gives that many unpredictable bytes. */
  constructor(
    self: NodeId,
    clusterTag: number,
    config: WireConfig,
    random: (bytes: number) => Uint8Array,
    events: WireEvents,
  ) {
    this.#events = events;
    this.linkNews = new LinkNews({ nameOf: (node) => events.nameOf(node) ?? `node ${node}`, log: events.log });
    const peers = config.links.peers.map((peer) => peer.node);
    this.#security = new Security({ self, clusterTag, peers, keys: config.keys, random });
    this.#mesh = new Mesh(config.links);
    this.#datagrams = new Datagrams(self, (link, bytes) => this.#receive(link, bytes));
  }

  /** Opens the sockets. Rejects with AddressNotLocal or a sentence. */
  async open(config: WireConfig, now: number): Promise<void> {
    await this.#datagrams.configure(config.plans, config.endpoints);
    this.#cards = cardsOf(config);
    this.#carryOut(this.#mesh.start(now));
    this.flush();
  }

  /** Changes the configuration. Rejects with a sentence when a new link cannot be opened. */
  async reconfigure(config: WireConfig, now: number): Promise<void> {
    await this.#datagrams.configure(config.plans, config.endpoints);
    this.#security.setPeers(config.links.peers.map((peer) => peer.node));
    this.#security.setKeys(config.keys);
    this.#refusals.clear();
    this.linkNews.clear();
    this.#cards = cardsOf(config);
    this.#carryOut(this.#mesh.reconfigure(config.links, now));
    this.flush();
  }

  close(): Promise<void> {
    return this.#datagrams.close();
  }

  /** Packets of one sender can overtake each other. */
  get reorders(): boolean {
    return this.#mesh.reorders;
  }
  deadline(): number {
    return this.#mesh.deadline();
  }
  timer(now: number): void {
    this.#carryOut(this.#mesh.timer(now));
  }
  doubt(nodes: readonly NodeId[]): void {
    this.#mesh.doubt(nodes, performance.now());
  }
  status(): readonly PathStatus[] {
    return this.#mesh.status();
  }
  read(): PathReading[] {
    return this.#mesh.read(performance.now());
  }
  detours(): readonly Detour[] {
    return this.#mesh.detours();
  }

  /** Queues a payload for the end of the turn. `again`: it was sent before and may be lost, so other links are tried too. */
  send(to: readonly NodeId[], payload: Uint8Array, again: boolean): void {
    const datagram = this.#security.seal(payload);
    for (const way of this.#mesh.route(to, again)) this.#queue(way.link, way.to, datagram);
    for (const copy of this.#mesh.aside(to, payload, again, performance.now())) this.#copy(copy);
    if (this.#waitingPackets >= BURST) this.flush();
  }

  /** Sends what was queued. */
  flush(): void {
    if (this.#waiting.length === 0) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#waitingPackets = 0;
    this.#datagrams.send(waiting);
  }

  #queue(link: number, to: readonly NodeId[], datagram: Uint8Array): void {
    // Look for the last entry of this link: the order within a link must stay.
    const last = this.#waiting.findLast((entry) => entry.link === link);
    if (last !== undefined && sameNodes(last.to, to)) last.packets.push(datagram);
    else this.#waiting.push({ link, to, packets: [datagram] });
    this.#waitingPackets += 1;
  }

  #copy({ link, to, payload }: Copy): void {
    this.#queue(link, to, this.#security.seal(payload));
  }

  #receive(link: number, bytes: Uint8Array): void {
    this.#events.turn((now) => {
      for (const datagram of splitDatagrams(bytes)) {
        const opened = this.#security.open(datagram, now);
        if (opened.kind === 'refused' && opened.reason === 'malformed' && isTestPacket(bytes)) return;
        this.#take(link, opened, now);
      }
      if (this.#mesh.earlyFrom() > now) return;
      // The token must not wait for the probes.
      this.flush();
      this.timer(performance.now());
    });
  }

  #take(link: number, opened: Opened, now: number): void {
    switch (opened.kind) {
      case 'payload': {
        const { sender, payload } = opened;
        this.traffic.count(payload);
        this.#mesh.heard(link, sender, now);
        if ((payload[0] ?? 0) > LAST_LINK_KIND) return this.#arrived(sender, payload);
        this.linkNews.received(link, sender, payload, now);
        return this.#carryOut(this.#mesh.receive(link, sender, payload, now));
      }
      case 'send':
        return this.#queue(link, [opened.to], opened.datagram);
      case 'proven':
        return this.#events.reachable(opened.sender, true);
      case 'refused': {
        const name = opened.sender === null ? null : this.#events.nameOf(opened.sender);
        const sentence = this.#refusals.note(opened.reason, opened.sender, name, now);
        if (sentence !== null) this.#events.log('warning', sentence);
      }
    }
  }

  #arrived(sender: NodeId, payload: Uint8Array): void {
    if (isRingPacket(payload)) this.#events.packet(payload);
    else if ((payload[0] ?? 0) > LAST_LINK_KIND) this.#events.other(sender, payload);
  }

  #carryOut(effects: readonly MeshEffect[]): void {
    for (const effect of effects) {
      switch (effect.kind) {
        case 'send':
          this.#probe(effect.link, effect.to, effect.payload);
          break;
        case 'cast':
          this.#datagrams.send([{ ...effect, packets: [this.#security.seal(effect.payload)] }]);
          break;
        case 'multicast':
          this.#multicast(effect);
          break;
        case 'up':
          this.#events.link(effect);
          break;
        case 'down':
          this.#events.link({ ...effect, reason: `${effect.reason}${this.#whyDown(effect.link, effect.peer)}` });
          break;
        case 'reachable':
        case 'unreachable':
          this.#events.reachable(effect.node, effect.kind === 'reachable');
          break;
        case 'datagram':
          this.#events.datagram(effect.bytes);
          break;
        case 'copy':
          this.#copy(effect);
          break;
        case 'arrived':
          this.#arrived(effect.origin, effect.payload);
          break;
        case 'detours':
          this.#events.detours();
      }
    }
  }

  #whyDown(link: number, peer: NodeId): string {
    const path = this.status().find((one) => one.link === link && one.peer === peer);
    if (path === undefined || path.heardAt === null) return '';
    const card = this.#cards.get(link);
    // Node lists only the cards that are up and have a carrier (uv_interface_addresses).
    // The address may have moved to another card, such as a new bridge.
    const present = networkAddresses().find(({ address }) => address === card?.address);
    if (present !== undefined) this.#cards.set(link, present);
    else if (card !== undefined) return `; the interface ${card.interface} is down`;
    return `; ${this.linkNews.direction(path, performance.now())}`;
  }

  #multicast({ link, peer, works }: Extract<LinkEffect, { kind: 'multicast' }>): void {
    const name = this.#events.nameOf(peer) ?? `node ${peer}`;
    if (works) this.#events.log('notice', `${name} receives multicast on link ${link} again`);
    else {
      const sentence = `${name} receives no multicast on link ${link}, so unicast is used instead: check IGMP snooping on the switches`;
      this.#events.log('warning', sentence);
    }
  }

  /** Probes are sent at once: they measure the network, not this engine's turn. */
  #probe(link: number, to: NodeId, payload: Uint8Array): void {
    const datagram = this.#security.seal(payload);
    if (this.#datagrams.probe(link, to, datagram)) return this.linkNews.sent(link, to, payload);
    this.#carryOut(this.#mesh.tooLarge(link, to, payload.length, performance.now()));
  }
}

function cardsOf({ endpoints, links }: WireConfig): Map<number, NetworkAddress> {
  const own = endpoints.filter(({ nodeId }) => nodeId === links.self);
  return new Map(
    networkAddresses().flatMap((card) =>
      own.filter(({ ip }) => ip === card.address).map(({ link }) => [link, card] as const),
    ),
  );
}

function sameNodes(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let index = 0; index < a.length; index += 1) if (a[index] !== b[index]) return false;
  return true;
}

// --- configuration ---

/** Bytes of the headers of IP (without options and extensions) and UDP. */
const IPV4_HEADERS = 20 + 8;
const IPV6_HEADERS = 40 + 8;

/** Turns corosync.conf and the resolved addresses into the configuration of links and sockets. */
export function wireConfig(
  settings: EngineSettings,
  endpoints: readonly Endpoint[],
  keys: readonly ClusterKey[],
  self: NodeId,
): WireConfig {
  const envelope = envelopeBytes(keys.length > 0);
  const own = endpoints.filter((endpoint) => endpoint.nodeId === self);
  const usable = settings.links.filter(({ link }) => own.some((endpoint) => endpoint.link === link));
  const version = (link: number): number => isIP(own.find((endpoint) => endpoint.link === link)?.ip ?? '');
  const links: LinksConfig = {
    self,
    mode: settings.linkMode,
    netmtu: settings.netmtu,
    links: usable.map(({ link, priority, pingInterval, pingTimeout, pongCount, group }) => ({
      link,
      priority,
      pingInterval,
      pingTimeout,
      pongCount,
      multicast: group !== null,
      overhead: envelope + (version(link) === 6 ? IPV6_HEADERS : IPV4_HEADERS),
    })),
    peers: settings.nodes
      .filter((node) => node.nodeId !== self)
      .map(({ nodeId }) => ({
        node: nodeId,
        links: endpoints
          .filter((endpoint) => endpoint.nodeId === nodeId)
          .map(({ link, ip }) => ({ link, address: ip })),
      })),
  };
  const plans = usable.map(({ link, port, group, ttl }): LinkPlan => {
    if (group === null) return { link, port, multicast: null };
    return { link, port, multicast: { group: version(link) === 6 ? group.ipv6 : group.ipv4, hops: ttl } };
  });
  return { links, plans, endpoints, keys };
}
