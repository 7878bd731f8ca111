/** The faults of a change that is running, or has been rolled back. The comparison with its baseline finds the last three. */
import { MISSED_CHANGE } from '../cluster/missed-change.ts';
import type { Fault } from './fault.ts';

const OF_CHANGE = { check: 'configuration', needs: [] } as const;

export const CHANGING: Fault = {
  ...OF_CHANGE,
  id: 'changing',
  severity: 'warning',
  impact: 'unknown',
  explanation: 'A running change has stopped a cluster service on purpose.',
};

export const CHANGE_FAULTS: readonly Fault[] = [
  CHANGING,
  MISSED_CHANGE,
  {
    ...OF_CHANGE,
    id: 'trial-losses',
    severity: 'error',
    impact: 'redundancy',
    explanation:
      'An applied change is waiting for you to confirm it, and something that worked before the change no longer works.',
  },
  {
    ...OF_CHANGE,
    id: 'rollback-incomplete',
    severity: 'error',
    impact: 'redundancy',
    explanation: 'A change was rolled back, but something that worked before it still does not work.',
  },
  {
    ...OF_CHANGE,
    id: 'rollback-unverified',
    severity: 'warning',
    impact: 'advice',
    explanation: 'A change was rolled back, and the nodes have not confirmed yet that everything works again.',
  },
];
