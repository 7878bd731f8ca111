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
  fixSummary: 'Wait until the change has finished.',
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
    fixSummary: 'Click *Roll back now*. Use *Keep anyway…* only if you expected this loss.',
  },
  {
    ...OF_CHANGE,
    id: 'rollback-incomplete',
    severity: 'error',
    impact: 'redundancy',
    explanation: 'A change was rolled back, but something that worked before it still does not work.',
    fixSummary: 'Fix what the finding names. It goes away when the cluster is as healthy as before the change.',
  },
  {
    ...OF_CHANGE,
    id: 'rollback-unverified',
    severity: 'warning',
    impact: 'advice',
    explanation: 'A change was rolled back, and the nodes have not confirmed yet that everything works again.',
    fixSummary: 'Wait until the nodes have reported their state.',
  },
];
