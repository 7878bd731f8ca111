/**
 * The paths from this node to all others, as a state machine without clock or socket: the links of each node, and detours
 * through other nodes where no link works. The ring above sees neither, and keeps its members while any path is left.
 */
import type { NodeId } from '../ids.ts';
import {
  CARRIED_OVERHEAD,
  decodeHelp,
  encodeCarried,
  encodeDistances,
  targetsThatFit,
  type Carried,
} from './carried.ts';
import { Detours, MAX_HOPS, type Detour } from './detours.ts';
import type { LinkEffect, LinksConfig, PathStatus, Way } from './link-types.ts';
import { Links } from './links.ts';
import type { PathReading } from './path-reading.ts';

/** A payload for the receivers of one datagram. */
export interface Copy {
  readonly link: number;
  readonly to: readonly NodeId[];
  readonly payload: Uint8Array;
}

export type MeshEffect =
  | Exclude<LinkEffect, { kind: 'reachable' }>
  /** Packets pass between this node and `node` in both directions, whichever way they take; or they do no longer. */
  | { readonly kind: 'reachable' | 'unreachable'; readonly node: NodeId }
  | ({ readonly kind: 'copy' } & Copy)
  /** A payload for this node that others have carried here. */
  | { readonly kind: 'arrived'; readonly origin: NodeId; readonly payload: Uint8Array }
  /** Called when packets to some node take another third node, or none. */
  | { readonly kind: 'detours' };

const NOTHING: readonly never[] = [];

export class Mesh {
  readonly #self: NodeId;
  readonly #links: Links;
  readonly #detours: Detours;
  #peers: readonly NodeId[];
  #neighbours: ReadonlySet<NodeId> = new Set();
  /** Nodes that are no neighbours. */
  #astray: ReadonlySet<NodeId>;
  /** Neither a link nor a detour leads to them. Nodes that were not tested yet are not among them. */
  #unreachable: ReadonlySet<NodeId> = new Set();
  /** They were reachable at the last look. */
  #reachable: ReadonlySet<NodeId> = new Set();
  /** Counts packets that are sent again. Each takes the next possible path, because the last one may have lost it. */
  #turn = 0;
  #shown = '';
  /** The changes of links and detours that were looked at. */
  #seenLinks = -1;
  #seenDetours = -1;
  /** Bytes of the largest payload on the links, and of the one that the ring was told. */
  #payload = Infinity;
  #toldPayload = 0;

  constructor(config: LinksConfig) {
    this.#self = config.self;
    this.#links = new Links(config);
    this.#peers = config.peers.map(({ node }) => node);
    this.#detours = new Detours(config.self, this.#peers);
    this.#astray = new Set(this.#peers);
  }

  /** Packets of one sender can overtake each other. */
  get reorders(): boolean {
    return this.#links.reorders || this.#peers.some((node) => this.#detours.isNeeded(node));
  }
  status(): PathStatus[] {
    return this.#links.status();
  }
  read(now: number): PathReading[] {
    return this.#links.read(now);
  }
  detours(): readonly Detour[] {
    return this.#detours.all();
  }
  deadline(): number {
    return Math.min(this.#links.deadline(), this.#detours.due());
  }

  /** See Links. */
  earlyFrom(): number {
    return this.#links.earlyFrom();
  }

  start(now: number): MeshEffect[] {
    return this.#after(this.#links.start(now), now);
  }
  reconfigure(config: LinksConfig, now: number): MeshEffect[] {
    this.#peers = config.peers.map(({ node }) => node);
    return this.#after(this.#links.reconfigure(config, now), now);
  }
  timer(now: number): MeshEffect[] {
    return this.#after(this.#links.earlyFrom() <= now ? this.#links.timer(now) : [], now);
  }
  tooLarge(link: number, peer: NodeId, bytes: number, now: number): MeshEffect[] {
    return this.#after(this.#links.tooLarge(link, peer, bytes, now), now);
  }
  /** Asks these nodes at once whether their links work. */
  doubt(nodes: readonly NodeId[], now: number): void {
    for (const node of nodes) this.#links.doubt(node, now);
  }
  heard(link: number, sender: NodeId, now: number): void {
    this.#links.heard(link, sender, now);
  }

  /** The links for a payload to these nodes. The caller must not change the result. */
  route(to: readonly NodeId[], again: boolean): readonly Way[] {
    return this.#links.route(to, again);
  }

  /**
   * More copies, for nodes that no link reaches. A payload that one node did not confirm (`again`) also takes a detour, before it is
   * known whether its link is broken.
   */
  aside(to: readonly NodeId[], payload: Uint8Array, again: boolean, now: number): readonly Copy[] {
    const [first] = to;
    const isRepeated = again && to.length === 1 && first !== undefined;
    if (!isRepeated && this.#astray.size === 0) return NOTHING;
    if (isRepeated) {
      this.#links.doubt(first, now);
      this.#turn += 1;
    }
    const targets = isRepeated ? to : to.filter((node) => this.#detours.isNeeded(node));
    if (targets.length === 0) return NOTHING;
    const carried = { hops: MAX_HOPS, origin: this.#self, targets, payload };
    return this.#passOn(carried, (node) => this.#detours.next(node, [node], isRepeated ? this.#turn : 0));
  }

  /** Handles a payload for the links. Ignores anything else. */
  receive(link: number, sender: NodeId, payload: Uint8Array, now: number): MeshEffect[] {
    const help = decodeHelp(payload);
    if (help === null) return this.#after(this.#links.receive(link, sender, payload, now), now);
    if (help.kind === 'carried') return this.#carry(sender, help, now);
    this.#detours.hear(sender, help, now);
    return this.#after([], now);
  }

  #carry(sender: NodeId, carried: Carried, now: number): MeshEffect[] {
    const { hops, origin, payload, targets } = carried;
    if (!this.#peers.includes(origin)) return [];
    const effects: MeshEffect[] = targets.includes(this.#self) ? [{ kind: 'arrived', origin, payload }] : [];
    const rest = targets.filter((node) => node !== this.#self && this.#peers.includes(node));
    if (hops <= 1 || rest.length === 0) return effects;
    const copies = this.#passOn({ hops: hops - 1, origin, targets: rest, payload }, (node) => {
      if (this.#neighbours.has(node)) return node;
      const next = this.#detours.next(node, [sender, origin]);
      // The sender believes that this node reaches it.
      if (next === null) this.#detours.correct(sender);
      return next;
    });
    effects.push(...copies.map((copy) => ({ kind: 'copy', ...copy }) as const));
    return this.#after(effects, now);
  }

  /** Copies for the neighbours that carry a payload on. Several nodes behind one neighbour share a copy if they fit. */
  #passOn(carried: Omit<Carried, 'kind'>, next: (node: NodeId) => NodeId | null): Copy[] {
    const behind = new Map<NodeId, NodeId[]>();
    for (const node of carried.targets) {
      const neighbour = next(node);
      if (neighbour !== null) behind.getOrInsert(neighbour, []).push(node);
    }
    const most = targetsThatFit(carried.payload.length, this.#payload);
    return [...behind].flatMap(([neighbour, nodes]) => {
      const ways = this.#links.route([neighbour], false);
      const parts = Array.from({ length: Math.ceil(nodes.length / most) }, (_, part) =>
        encodeCarried({ ...carried, targets: nodes.slice(part * most, (part + 1) * most) }),
      );
      return parts.flatMap((payload) => ways.map(({ link, to }): Copy => ({ link, to, payload })));
    });
  }

  #after(effects: readonly (LinkEffect | MeshEffect)[], now: number): MeshEffect[] {
    const all: MeshEffect[] = [];
    for (const effect of effects) {
      if (effect.kind === 'datagram') this.#payload = effect.bytes;
      else if (effect.kind !== 'reachable') all.push(effect);
    }
    const hasChanged = this.#links.changes !== this.#seenLinks;
    if (hasChanged) this.#look(now);
    if (this.#detours.due() <= now) {
      const news = this.#detours.tell(this.#payload === Infinity ? 0 : this.#payload, now);
      if (news !== null) {
        const payload = encodeDistances(news.distances);
        for (const { link, to } of this.#links.route(news.to, false)) all.push({ kind: 'copy', link, to, payload });
      }
    }
    if (hasChanged || this.#detours.changes !== this.#seenDetours) {
      this.#seenDetours = this.#detours.changes;
      this.#tellReachable(all);
      const shown = this.#peers
        .filter((node) => this.#detours.isNeeded(node))
        .map((node) => `${node} ${this.#detours.next(node)}`);
      if (shown.join() !== this.#shown) all.push({ kind: 'detours' });
      this.#shown = shown.join();
    }
    this.#size(all);
    return all;
  }

  /** Finds the detours anew when other nodes are configured, or answer, than before. */
  #look(now: number): void {
    this.#seenLinks = this.#links.changes;
    const neighbours = this.#links.neighbours();
    const astray = this.#peers.filter((node) => !neighbours.includes(node));
    const isSame = (now: readonly NodeId[], before: ReadonlySet<NodeId>): boolean =>
      now.length === before.size && now.every((node) => before.has(node));
    if (isSame(neighbours, this.#neighbours) && isSame(astray, this.#astray)) return;
    this.#neighbours = new Set(neighbours);
    this.#astray = new Set(astray);
    this.#detours.configure(this.#peers, this.#neighbours, now);
  }

  #tellReachable(effects: MeshEffect[]): void {
    const reachable = this.#peers.filter((node) => this.#neighbours.has(node) || this.#detours.isNeeded(node));
    const unreachable = this.#links.silent().filter((node) => !this.#detours.isNeeded(node));
    for (const node of reachable) if (!this.#reachable.has(node)) effects.push({ kind: 'reachable', node });
    for (const node of unreachable) if (!this.#unreachable.has(node)) effects.push({ kind: 'unreachable', node });
    this.#reachable = new Set(reachable);
    this.#unreachable = new Set(unreachable);
  }

  /** Tells the ring the size of its largest packet when that has changed. */
  #size(effects: MeshEffect[]): void {
    if (this.#payload === Infinity) return;
    const aside = this.#detours.payload;
    const bytes = aside === Infinity ? this.#payload : Math.min(this.#payload, aside) - CARRIED_OVERHEAD;
    if (bytes === this.#toldPayload) return;
    this.#toldPayload = bytes;
    effects.push({ kind: 'datagram', bytes });
  }
}
