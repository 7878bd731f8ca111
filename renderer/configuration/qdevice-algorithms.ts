/** The algorithms that the editor offers for a QDevice. */
export const ALGORITHMS = [
  { value: 'ffsplit', text: 'ffsplit (fifty-fifty split)' },
  { value: 'lms', text: 'lms (last man standing)' },
] as const;

export const ALGORITHM_HINTS: Readonly<Record<string, string>> = {
  ffsplit: 'One vote, which decides between two equal halves. For an even number of nodes.',
  lms: 'The last node keeps quorum. While the QDevice is down, no node may fail.',
};
