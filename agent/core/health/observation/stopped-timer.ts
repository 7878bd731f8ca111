/** Tells whether the rollback timer of a host has stopped. Pure. */
import type { Observation } from './observation.ts';
import { isFinished } from './trial-state.ts';

/** The id of the finding. Our agent reports it about its own node. */
export const TIMER_STOPPED = 'timer-stopped';

/** A round of the timer takes a few seconds. */
const OVERDUE_S = 60;
/** A rollback reports within this time for each node that restarts. */
const ROLLBACK_S = 1_800;

/** The trial on this host is not over, and its rollback timer will not end it. */
export function hasStoppedTimer({ agent, clock, trial }: Pick<Observation, 'agent' | 'clock' | 'trial'>): boolean {
  if (agent.state === 'known') return agent.value.findings.some(({ id }) => id === TIMER_STOPPED);
  if (trial.state !== 'known' || isFinished(trial.value)) return false;
  const { deadline, decided, isTimerDown = false, meta, outcome } = trial.value;
  const lateS = clock.state === 'known' ? clock.value.uptimeS - deadline : 0;
  if (isTimerDown || decided === 'open') return isTimerDown || lateS > OVERDUE_S;
  const turns = meta.method === 'rolling-restart' ? meta.nodes.length : 1;
  // The other states wait for quorum, however long that takes.
  return decided === 'reverted' && outcome === '' && lateS > turns * ROLLBACK_S;
}
