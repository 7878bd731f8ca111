/** Turns the reports of one moment into notifications. It keeps the state of each target, and uses no clock or socket. */
import { isExplainedByTrial } from '../../../agent/core/health/trial-scope.ts';
import { buildReport, type Report } from '../report.ts';
import type { Subject } from '../session.ts';
import { decideAlert, NO_ALERTS, type Alert, type AlertState, type Sample, type Timing } from './alerts.ts';

const toSample = ({ findings, isReachable, state }: Report): Sample => ({
  condition: isReachable ? state : 'lost',
  faults: findings.flatMap(({ key, severity }) => (severity === 'info' ? [] : key)),
});

export class Notifier {
  readonly #timing: Timing;
  /** A target that is down at the start has no cluster yet, so the state belongs to the target. */
  readonly #states = new Map<string, AlertState>();

  constructor(timing: Timing) {
    this.#timing = timing;
  }

  /** At most one for each cluster. */
  listNews(subjects: readonly Subject[], nowMs: number): (Alert & Report)[] {
    return subjects.flatMap((subject) => {
      // A trial rolls back by itself, and the tray is silent about it too.
      if (subject.cluster !== null && isExplainedByTrial(subject.cluster)) return [];
      const report = buildReport(subject);
      const [first] = subject.targets.flatMap((target) => {
        const { alert, state } = decideAlert(
          this.#states.get(target) ?? NO_ALERTS,
          toSample(report),
          nowMs,
          this.#timing,
        );
        this.#states.set(target, state);
        return alert ?? [];
      });
      return first === undefined ? [] : { ...first, ...report };
    });
  }
}
