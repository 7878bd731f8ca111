/** Decides which part of a ring goes on when some of its members are gone, also where the others do not all reach each other. */
import { BUNDLED } from './engine-kind.ts';
import { afterFailures, type Deciding } from './failures.ts';

type Ring = Parameters<typeof afterFailures>[1];
type Votes = Parameters<typeof afterFailures>[2];

export interface Loss {
  readonly gone: readonly number[];
  /** Do these two members reach each other without a third? */
  readonly isJoined: (a: number, b: number) => boolean;
  /** They stop in order, and tell the others first. */
  readonly inOrder?: boolean;
}

export interface PartLeft {
  /** The part that goes on, or else the largest one; empty when nobody is left. */
  readonly nodeIds: readonly number[];
  readonly votes: number;
  readonly quorate: boolean;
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
    // The bundled engine lets either of two nodes go on when the other one has left in order (quorum.ts).
    const isTold = inOrder && deciding === BUNDLED && quorum.quorate && quorum.flags.includes('2Node');
    return { nodeIds, votes: after.votes, quorate: after.quorate || isTold };
  });
  const [best] = outcomes.toSorted((a, b) => Number(b.quorate) - Number(a.quorate) || b.votes - a.votes);
  return best ?? { nodeIds: [], ...afterFailures(all, ring, quorum, deciding) };
}

/** The parts into which nodes fall when only some pairs of them reach each other. Those of a part do, if only through others. */
function connectedParts<T>(nodes: readonly T[], isJoined: (a: T, b: T) => boolean): T[][] {
  const parts: T[][] = [];
  for (const node of nodes) {
    const near = parts.filter((part) => part.some((other) => isJoined(node, other)));
    for (const part of near) parts.splice(parts.indexOf(part), 1);
    parts.push([...near.flat(), node]);
  }
  return parts;
}
