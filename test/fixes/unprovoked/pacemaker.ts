import type { Unprovoked } from '../proof.ts';

export const UNPROVOKED: readonly Unprovoked[] = [
  {
    fault: 'no-fencing',
    reason: 'The current version never reports this finding. It appears only in stored results of an earlier version.',
    source: 'the source code of Ringmaster 0.3.0.',
  },
];
