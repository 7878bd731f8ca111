/** Derives the next epoch from the agreement of a view. Pure. */
import type { RingId } from '../totem/ids.ts';
import type { Agreement } from './agreement.ts';
import type { NextEpoch } from './node-state.ts';
import type { Quorum } from './types.ts';

const BRANCH_DIGITS = 16;

/** More than the sequences of all rings of eight years, and more views than there will be in one part. */
const LATER_RINGS = 2 ** 44;
const LATER_VIEWS = 2 ** 24;

/**
 * An epoch that is higher than all that other parts can reach meanwhile. A view with a member of an older release ranks states by their
 * epochs alone, and the work of a forced quorum must survive there too.
 */
export const epochAhead = ({ sequence }: RingId, promised: number): number =>
  Math.max(promised, sequence + LATER_RINGS) + LATER_VIEWS;

/** The epoch that the view's plan begins. */
export function nextEpoch({ members, plan, tag }: Agreement, { votes }: Quorum): NextEpoch {
  if (plan === null || tag === null)
    throw new Error('internal error: a replication epoch was started without a synchronization plan');
  const { byHand, choice, epoch, hasOlderMembers, provenance, state } = plan;
  const intactMembers = members.filter((member) => !plan.mayHaveLostWrites.has(member));
  const quorum = { byHand, votes, members, intactMembers };
  return {
    epoch,
    branch: tag.slice(0, BRANCH_DIGITS),
    leader: { ...state, provenance },
    quorum,
    choice,
    hasOlderMembers,
  };
}
