import type { Unprovoked } from '../proof.ts';

export const UNPROVOKED: readonly Unprovoked[] = [
  {
    fault: 'no-fencing',
    reason:
      'No rule reports it any more. It describes the findings that an earlier release has stored, with their own advice.',
    source: 'Ringmaster ca6ff8d6, whose rules reported it.',
  },
];
