/** Distributes the guests of a node over the other nodes. Pure. */
import type { NodeRoom, StopGuest } from './facts.ts';

export interface Places<G> {
  readonly moves: readonly { readonly vmid: number; readonly target: string }[];
  /** Guests for which no node has enough memory. */
  readonly left: readonly G[];
}

/**
 * The largest guest goes to the node with the most free memory, and so on. A guest that is off needs no memory now, but counts
 * as if it ran. A node whose free memory is unknown gets guests only when no other node can take them. A guest that
 * cannot migrate is in neither list.
 */
export function spread<G extends Pick<StopGuest, 'vmid' | 'memory' | 'runs' | 'barred' | 'unmovable'>>(
  guests: readonly G[],
  rooms: readonly NodeRoom[],
): Places<G> {
  const places = rooms.map(({ free, node }) => ({ node, isKnown: free !== null, free: free ?? 0 }));
  const moves: { readonly vmid: number; readonly target: string }[] = [];
  const left: G[] = [];
  const order = guests
    .filter(({ unmovable }) => unmovable === undefined)
    .toSorted((a, b) => Number(b.runs) - Number(a.runs) || b.memory - a.memory || a.vmid - b.vmid);
  for (const guest of order) {
    const [place] = places
      .filter(({ node }) => guest.barred?.includes(node) !== true)
      .filter(({ free, isKnown }) => !isKnown || !guest.runs || free >= guest.memory)
      .sort((a, b) => Number(b.isKnown) - Number(a.isKnown) || b.free - a.free);
    if (place === undefined) {
      left.push(guest);
      continue;
    }
    place.free -= guest.memory;
    moves.push({ vmid: guest.vmid, target: place.node });
  }
  return { moves, left };
}
