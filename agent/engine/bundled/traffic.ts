/** Counts the packets that an engine receives, by kind. `npm run bench -- nodes` shows which kind grows with the cluster. */
import { isRingPacket, PACKET_KINDS } from '../../core/totem/packet.ts';

/** By the first byte of a payload: totem/links/probe.ts, totem/links/carried.ts and totem-engine.ts. */
const OTHER_KINDS = new Map([
  ...[1, 2, 3, 4].map((first) => [first, 'probe'] as const),
  [5, 'carried'],
  [6, 'distances'],
  [66, 'direct'],
]);

export type PacketCounts = Readonly<Record<string, number>>;

export class Traffic {
  readonly #ofRing = new Float64Array(256);
  readonly #others = new Float64Array(256);

  count(payload: Uint8Array): void {
    const isOfRing = isRingPacket(payload);
    const counts = isOfRing ? this.#ofRing : this.#others;
    const kind = payload[isOfRing ? 3 : 0] ?? 0;
    counts[kind] = (counts[kind] ?? 0) + 1;
  }

  /** The counts since the engine started. */
  counts(): PacketCounts {
    const sums: Record<string, number> = {};
    const add = (kind: string | undefined, count: number): void => {
      if (count > 0) sums[kind ?? 'other'] = (sums[kind ?? 'other'] ?? 0) + count;
    };
    this.#ofRing.forEach((count, kind) => add(PACKET_KINDS[kind], count));
    this.#others.forEach((count, first) => add(OTHER_KINDS.get(first), count));
    return sums;
  }
}
