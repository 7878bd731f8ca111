/** The bars that show the votes of a cluster. Pure. */
import type { QuorumStatus } from '../../../electron/host/api.ts';

export interface VoteBar {
  readonly present: boolean;
  /** The vote that reaches the quorum. */
  readonly enough: boolean;
}

/** With more votes than this only the text is shown. */
const MAX_BARS = 12;

/** Present votes first, then missing ones. */
export function voteBars({
  totalVotes,
  expectedVotes,
  quorum,
}: Pick<QuorumStatus, 'totalVotes' | 'expectedVotes' | 'quorum'>): VoteBar[] {
  const length = Math.max(expectedVotes, totalVotes);
  if (length > MAX_BARS || quorum === 0) return [];
  return Array.from({ length }, (_, index) => ({ present: index < totalVotes, enough: index === quorum - 1 }));
}
