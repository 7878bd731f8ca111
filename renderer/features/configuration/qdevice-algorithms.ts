import { lookupTable } from '../../../agent/core/lookup-table.ts';

/** The algorithms that the editor offers for a QDevice. */
export const ALGORITHMS = [
  { value: 'ffsplit', text: 'ffsplit (fifty-fifty split)' },
  { value: 'lms', text: 'lms (last man standing)' },
] as const;

export const ALGORITHM_HINTS: Readonly<Record<string, string>> = lookupTable({
  ffsplit:
    'Provides one vote, which breaks the tie in an even split. Intended for clusters with an even number of nodes.',
  lms: 'The last remaining node keeps quorum. While the QDevice is down, any node failure causes a loss of quorum.',
});
