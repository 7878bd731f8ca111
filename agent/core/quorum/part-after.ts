/** Finds the partition that keeps quorum when some members fail, also if the others cannot all reach each other. */
import { BUNDLED } from './engine-kind.ts';
import { afterFailures, withStores, type Deciding, type VotesLeft } from './failures.ts';

type Ring = Parameters<typeof afterFailures>[1];
type Votes = Parameters<typeof afterFailures>[2];

export interface Loss {
  readonly gone: readonly number[];
  /** Whether two members have a direct connection. */
  readonly isJoined: (a: number, b: number) => boolean;
  /** The members shut down cleanly and notify the others. */
  readonly inOrder?: boolean;
}

export interface PartLeft extends VotesLeft {
  /** The partition with quorum, or else the largest one; empty if no member is left. */
  readonly nodeIds: readonly number[];
}

export function partAfter(ring: Ring, quorum: Votes, deciding: Deciding, loss: Loss): PartLeft {
  const { gone, inOrder = false, isJoined } = loss;
  const all = ring.map(({ nodeId }) => nodeId);
  const outcomes = connectedParts(
    all.filter((id) => !gone.includes(id)),
    isJoined,
  ).map((nodeIds): PartLeft => {
    const lost = all.filter((id) => !nodeIds.includes(id));
    const after = afterFailures(lost, ring, quorum, deciding);
    // The bundled engine lets either of two nodes continue after a clean shutdown of the other (quorum.ts).
    const isTold = inOrder && deciding === BUNDLED && quorum.quorate && quorum.flags.includes('2Node');
    return { nodeIds, ...(isTold ? withStores({ votes: after.votes, quorate: true }, lost, ring, quorum) : after) };
  });
  const [best] = outcomes.toSorted((a, b) => Number(b.quorate) - Number(a.quorate) || b.votes - a.votes);
  return best ?? { nodeIds: [], ...afterFailures(all, ring, quorum, deciding) };
}

/** Groups the nodes that are connected, directly or through other nodes. */
export function connectedParts<T>(nodes: readonly T[], isJoined: (a: T, b: T) => boolean): T[][] {
  const parts: T[][] = [];
  for (const node of nodes) {
    const near = parts.filter((part) => part.some((other) => isJoined(node, other)));
    for (const part of near) parts.splice(parts.indexOf(part), 1);
    parts.push([...near.flat(), node]);
  }
  return parts;
}
