/** The network between simulated nodes, with its faults. */
import type { NodeId } from '../../agent/core/totem/ids.ts';
import type { Chance } from './chance.ts';

export interface PacketFaults {
  /** Probability that a packet is lost, duplicated, damaged, or late by up to `latest`. */
  readonly loss: number;
  readonly duplication: number;
  readonly corruption: number;
  readonly late: number;
  /** Milliseconds. */
  readonly latest: number;
  /** Most milliseconds that a packet takes; this reorders packets. */
  readonly delay: number;
  /** Bytes that a node's link carries in a millisecond; unlimited if not given. */
  readonly bandwidth?: number;
}

/** Recorded packets that can be replayed. */
const MAX_RECORDED = 400;

export interface Arrival {
  /** Milliseconds from now. */
  readonly after: number;
  readonly bytes: Uint8Array;
}

const NONE: readonly Arrival[] = [];

export class Network {
  faults: PacketFaults;
  private readonly chance: Chance;
  /** The side of the partition of each node; all equal without a partition. */
  private readonly side = new Map<NodeId, number>();
  private readonly oneWay = new Set<number>();
  private readonly kept: Uint8Array[] = [];
  /** The time until which each node's link is busy. */
  private readonly busyUntil = new Map<NodeId, number>();
  private seen = 0;

  constructor(faults: PacketFaults, chance: Chance) {
    this.faults = faults;
    this.chance = chance;
  }

  partition(side: ReadonlyMap<NodeId, number>): void {
    this.side.clear();
    for (const [node, where] of side) this.side.set(node, where);
  }
  /** Cuts one direction of one link, or of all. */
  cut(from: NodeId, to: NodeId, link: number | null = null): void {
    this.oneWay.add(path(from, to, link));
  }
  mend(from: NodeId, to: NodeId, link: number | null = null): void {
    this.oneWay.delete(path(from, to, link));
  }
  /** Ends the partition and all cuts; random faults go on. */
  heal(): void {
    this.side.clear();
    this.oneWay.clear();
  }
  reaches(from: NodeId, to: NodeId, link = 0): boolean {
    const isCut = this.oneWay.has(path(from, to, null)) || this.oneWay.has(path(from, to, link));
    return this.side.get(from) === this.side.get(to) && !isCut;
  }

  /** The arrivals of a packet that is sent `now`: none, one or several. */
  carry(from: NodeId, to: NodeId, packet: Uint8Array, now: number, link = 0): readonly Arrival[] {
    const { bandwidth = Infinity } = this.faults;
    if (bandwidth === Infinity) return this.carried(from, to, packet, link);
    const sent = Math.max(now, this.busyUntil.get(from) ?? 0) + packet.length / bandwidth;
    this.busyUntil.set(from, sent);
    return this.carried(from, to, packet, link).map(({ after, bytes }) => ({ after: after + sent - now, bytes }));
  }

  private carried(from: NodeId, to: NodeId, packet: Uint8Array, link: number): readonly Arrival[] {
    const { chance, faults } = this;
    this.keep(packet);
    if (!this.reaches(from, to, link) || (faults.loss > 0 && chance.happens(faults.loss))) return NONE;
    const first = this.arrival(packet);
    return faults.duplication > 0 && chance.happens(faults.duplication) ? [first, this.arrival(packet)] : [first];
  }

  /** An old packet to replay, perhaps from an earlier life of its sender; null before the first. */
  replayed(): Uint8Array | null {
    return this.kept[this.chance.below(this.kept.length)] ?? null;
  }

  /** A packet from a sender without the key: noise, or a packet with changes that the ring can detect. */
  forged(): Uint8Array {
    const bytes = this.replayed();
    if (bytes === null || this.chance.happens(0.5)) {
      return Uint8Array.from({ length: this.chance.below(80) }, () => this.chance.below(256));
    }
    return this.damaged(bytes);
  }

  private arrival(packet: Uint8Array): Arrival {
    const { chance, faults } = this;
    const late = faults.late > 0 && chance.happens(faults.late) ? chance.below(faults.latest) : 0;
    const after = 0.1 + late + chance.below(faults.delay * 10) / 10;
    return { after, bytes: faults.corruption > 0 && chance.happens(faults.corruption) ? this.damaged(packet) : packet };
  }

  /** Changes the head only: the UDP checksum and the encryption drop packets with other damage. */
  private damaged(packet: Uint8Array): Uint8Array {
    const bytes = packet.slice();
    const at = this.chance.below(8);
    bytes[at] = (bytes[at] ?? 0) ^ (1 + this.chance.below(255));
    // Do not change the kind of packet: only encryption protects against that.
    if (at === 3) bytes[4] = (bytes[4] ?? 0) ^ 0xff;
    return bytes;
  }

  private keep(packet: Uint8Array): void {
    this.seen += 1;
    if (this.kept.length < MAX_RECORDED) this.kept.push(packet);
    else if (this.seen % 7 === 0) this.kept[this.chance.below(MAX_RECORDED)] = packet;
  }
}

const path = (from: NodeId, to: NodeId, link: number | null): number => (from * 65_536 + to) * 16 + (link ?? 15);
