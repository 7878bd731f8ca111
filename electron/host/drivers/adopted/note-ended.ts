/** Learns from the nodes how applies ended that this app did not end itself. */
import { valueOf, statusOf, hostnameOf } from '../../../../agent/core/health/observation/observation.ts';
import { isFinished } from '../../../../agent/core/health/observation/trial-state.ts';
import { clusterTextOf, type HostReading } from '../../read-host/host-reading.ts';
import type { SshConnection } from '../../ssh/connection.ts';
import type { AdoptedHistory } from '../../task-log/adopted-history.ts';
import { sameSettings } from './trial/file-state.ts';
import { TrialHost } from './trial/trial-host.ts';

/** The rollback timers have rolled back by then, in milliseconds after the time for a confirmation. */
const SETTLED_MS = 10 * 60_000;

/** Has a node remove the files of a trial whose end this app has recorded. */
export async function releaseEnded(history: AdoptedHistory, ssh: SshConnection, facts: HostReading): Promise<void> {
  const trial = valueOf(facts.observation.trial);
  if (trial?.decided !== 'reverted' || !isFinished(trial)) return;
  const cluster = statusOf(facts.observation)?.clusterName ?? '';
  if (!history.of(cluster).some(({ id }) => id === trial.meta.id)) return;
  // The next look at the host tries again.
  await new TrialHost(hostnameOf(facts.observation), 0, ssh).release(trial.meta.id).catch(() => undefined);
}

/** Records what a node's rollback timer has ended, and what ended unseen. Resolves to a node's word that is new. */
export function noteEnded(history: AdoptedHistory, nodeName: string, facts: HostReading, nowMs: number): string | null {
  const trial = valueOf(facts.observation.trial);
  let news: string | null = null;
  for (const { cluster, begun } of history.open()) {
    const { baseline, confirmWithinMs, ...what } = begun;
    if (trial?.meta.id === begun.id) {
      if (trial.decided !== 'reverted' || !isFinished(trial)) continue;
      news = trial.outcome;
      history.add(cluster, { ...what, endedMs: nowMs, outcome: 'reverted', reason: trial.outcome, by: nodeName });
    } else if (
      nowMs - begun.startedMs > confirmWithinMs + SETTLED_MS &&
      statusOf(facts.observation)?.clusterName === cluster
    ) {
      const present = clusterTextOf(facts) ?? '';
      const stayed = sameSettings(present, begun.after);
      const isKnown =
        stayed || [begun.before, baseline?.before ?? begun.before].some((text) => sameSettings(present, text));
      const reason = isKnown
        ? 'This app was not running when the confirmation period ended.'
        : `This app was not running when the confirmation period ended. The current corosync.conf on ${nodeName} matches neither the old version nor the new one.`;
      history.add(cluster, {
        ...what,
        endedMs: nowMs,
        outcome: stayed ? 'confirmed' : 'reverted',
        reason,
        by: nodeName,
      });
      if (!isKnown) history.markIncomplete(cluster, begun.id, `${nodeName} does not have the old corosync.conf.`);
    }
  }
  noteIncomplete(history, nodeName, facts);
  return news;
}

/** Records what the rollback timer of a node has left undone. */
export function noteIncomplete(history: AdoptedHistory, nodeName: string, { observation }: HostReading): void {
  const trial = valueOf(observation.trial);
  if (trial?.incomplete === undefined) return;
  history.markIncomplete(statusOf(observation)?.clusterName ?? '', trial.meta.id, `${nodeName}: ${trial.incomplete}`);
}
