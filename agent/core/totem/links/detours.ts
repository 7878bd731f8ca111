/**
 * Finds a way to the nodes that this one cannot reach itself: through others that can. Each node tells its neighbours how far
 * it is to every node, and whose help that takes (a distance vector, as in RIP, RFC 2453). In a network that is whole,
 * the nodes tell this only while they start. Nothing is acknowledged, so a node that has heard of a detour asks until it has ended.
 */
import { slowdownFor } from '../crowd.ts';
import type { NodeId } from '../ids.ts';
import type { Distance, Distances } from './carried.ts';

/** Most nodes that pass on one packet. Also ends rumours of ways to a node that is gone. */
export const MAX_HOPS = 8;
/** Changes within this time are told together. Milliseconds. */
const TOGETHER = 30;
/** While the way to some node is missing, the neighbours are asked again: at first after this time, then less and less often. Milliseconds. */
const FIRST_PAUSE = 250;
const MAX_PAUSE = 8_000;
/** Most neighbours that are asked at a time. If all asked all for the way to a dead node, each round would take 2 N² packets. */
const MAX_ASKED = 4;

/** Two nodes that reach each other only through a third. */
export interface Detour {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly through: NodeId;
}

interface Told {
  readonly payload: number;
  readonly distances: ReadonlyMap<NodeId, Distance>;
  /** The distances that need a third node. */
  readonly indirect: readonly Distance[];
}

export class Detours {
  readonly #self: NodeId;
  #peers: readonly NodeId[];
  #neighbours: ReadonlySet<NodeId> = new Set();
  readonly #told = new Map<NodeId, Told>();
  /** The neighbour that carries packets to each node that is no neighbour. */
  #chosen = new Map<NodeId, NodeId>();
  #list: readonly Distance[] = [];
  /** Grows whenever `all`, `isNeeded` or `payload` may have changed. */
  changes = 0;
  /** Own distances have to be told to all neighbours at this time. */
  #tellAt = Infinity;
  #askAt = Infinity;
  #pause = FIRST_PAUSE;
  /** Counts the neighbours that were asked, so that each gets its turn. */
  #asked = 0;
  /** Neighbours that have asked. */
  readonly #asking = new Set<NodeId>();

  constructor(self: NodeId, peers: readonly NodeId[]) {
    this.#self = self;
    this.#peers = peers;
  }

  /** `peers`: all other configured nodes. `neighbours`: those that this node reaches directly. */
  configure(peers: readonly NodeId[], neighbours: ReadonlySet<NodeId>, now: number): void {
    this.#peers = peers;
    this.#neighbours = neighbours;
    for (const node of this.#told.keys()) if (!neighbours.has(node)) this.#told.delete(node);
    this.#pause = FIRST_PAUSE;
    this.#askAt = Math.min(this.#askAt, now + this.#togetherMs() - TOGETHER);
    this.#find(now);
  }

  hear(sender: NodeId, { asks, list, payload }: Distances, now: number): void {
    if (!this.#neighbours.has(sender)) return;
    const indirect = list.filter(({ through }) => through !== null);
    this.#told.set(sender, { payload, distances: new Map(list.map((one) => [one.node, one])), indirect });
    if (asks) this.correct(sender);
    if (indirect.length > 0 && this.#askAt === Infinity) this.#askAt = now + this.#pause;
    this.#find(now);
  }

  /** This neighbour does not know the distances of this node, and gets them with the next messages. */
  correct(neighbour: NodeId): void {
    this.#asking.add(neighbour);
  }

  due(): number {
    return this.#asking.size > 0 ? -Infinity : Math.min(this.#tellAt, this.#askAt);
  }

  /** Returns the distances to send now, and their receivers. Call it when due. `payload`: bytes that fit on all own paths. */
  tell(payload: number, now: number): { readonly to: readonly NodeId[]; readonly distances: Distances } | null {
    const wanted = new Set(this.#askAt <= now ? [...this.#asking, ...this.#nextAsked()] : this.#asking);
    const to = [...this.#neighbours].filter((node) => this.#tellAt <= now || wanted.has(node));
    // A neighbour tells only once that its detour has ended, and that packet may be lost or overtaken.
    const hasHeardOfDetour = [...this.#told.values()].some(({ indirect }) => indirect.length > 0);
    const asks = this.#askAt <= now && (this.#list.length < this.#peers.length || hasHeardOfDetour);
    this.#asking.clear();
    if (this.#tellAt <= now) this.#tellAt = Infinity;
    if (this.#askAt <= now) {
      const isWhole = this.#neighbours.size === this.#peers.length && !hasHeardOfDetour;
      this.#askAt = isWhole ? Infinity : now + this.#pause;
      this.#pause = Math.min(MAX_PAUSE, this.#pause * 2);
    }
    return to.length === 0 ? null : { to, distances: { kind: 'distances', asks, payload, list: this.#list } };
  }

  /**
   * The neighbour to which a packet for `node` goes; null when there is none. `not` is excluded. A packet that had to be repeated takes
   * each of the equally short ways in its `turn`.
   */
  next(node: NodeId, not: readonly NodeId[] = [], turn = 0): NodeId | null {
    const chosen = this.#chosen.get(node);
    if (turn === 0 && chosen !== undefined && !not.includes(chosen)) return chosen;
    const ways = this.#ways(node).filter((way) => !not.includes(way));
    return ways[turn % ways.length] ?? null;
  }

  /** Whether packets to this node take a detour. */
  isNeeded(node: NodeId): boolean {
    return this.#chosen.has(node);
  }

  /** Bytes of the largest payload that the nodes in use for detours pass on; Infinity without detours. */
  get payload(): number {
    const sizes = [...this.#chosen.values()].map((node) => this.#told.get(node)?.payload ?? 0);
    return Math.min(Infinity, ...sizes.filter((size) => size > 0));
  }

  /** The detours that this node knows of: its own, and those of its neighbours. */
  all(): readonly Detour[] {
    const found = new Map<string, Detour>();
    const add = (from: NodeId, to: NodeId, through: NodeId): void => {
      const [low, high] = from < to ? [from, to] : [to, from];
      const key = `${low} ${high}`;
      if (!found.has(key)) found.set(key, { from: low, to: high, through });
    };
    for (const [node, through] of this.#chosen) add(this.#self, node, through);
    for (const [from, { indirect }] of this.#told)
      for (const { node, through } of indirect)
        if (through !== null && this.#peers.includes(node)) add(from, node, through);
    return [...found.values()].sort((a, b) => a.from - b.from || a.to - b.to);
  }

  #find(now: number): void {
    this.changes += 1;
    const chosen = new Map<NodeId, NodeId>();
    const list = this.#peers.flatMap((node): Distance[] => {
      if (this.#neighbours.has(node)) return [{ node, hops: 1, through: null }];
      const ways = this.#ways(node);
      const before = this.#chosen.get(node);
      // Stay with the present way as long as no other is shorter.
      const through = before !== undefined && ways.includes(before) ? before : ways[0];
      if (through === undefined) return [];
      chosen.set(node, through);
      return [{ node, hops: this.#hops(through, node) + 1, through }];
    });
    this.#chosen = chosen;
    if (sameDistances(list, this.#list)) return;
    this.#list = list;
    this.#tellAt = Math.min(this.#tellAt, now + this.#togetherMs());
  }

  /** The nodes of a large cluster appear one after the other, and each would make every node tell every other. */
  #togetherMs(): number {
    return TOGETHER * slowdownFor(this.#peers.length) ** 2;
  }

  /** The neighbours to ask now. Those that have told nothing yet are always among them. */
  #nextAsked(): NodeId[] {
    const first = this.#asked + this.#self;
    this.#asked += MAX_ASKED;
    const { size } = this.#neighbours;
    return [...this.#neighbours].filter((node, index) => !this.#told.has(node) || (index + first) % size < MAX_ASKED);
  }

  /** The neighbours that are nearest to this node. */
  #ways(node: NodeId): NodeId[] {
    let nearest: number = MAX_HOPS;
    let ways: NodeId[] = [];
    for (const neighbour of this.#neighbours) {
      const hops = this.#hops(neighbour, node);
      if (hops < nearest) [nearest, ways] = [hops, []];
      if (hops === nearest && hops < MAX_HOPS) ways.push(neighbour);
    }
    return ways;
  }

  /** Infinity also for a way that leads back here. */
  #hops(neighbour: NodeId, node: NodeId): number {
    const distance = neighbour === node ? undefined : this.#told.get(neighbour)?.distances.get(node);
    return distance === undefined || distance.through === this.#self ? Infinity : distance.hops;
  }
}

const sameDistances = (a: readonly Distance[], b: readonly Distance[]): boolean =>
  a.length === b.length &&
  a.every((one, index) => {
    const other = b[index];
    return one.node === other?.node && one.hops === other.hops && one.through === other.through;
  });
