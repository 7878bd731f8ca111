/** Follows a rolling update or reboot in the snapshots of the app. */
import type { Run } from '../../../agent/core/rolling/run.ts';
import { runText, stateWords } from '../../../agent/core/rolling/words.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { until } from '../lab-nodes.ts';

/** Waits for a state of the run, and prints the states on the way. Fails at once when the run rests in another one. */
export function untilRunIn(app: HostApp, what: string, holds: (run: Run) => boolean): Promise<Run> {
  let said = '';
  const look = (): Run | null => {
    const { health, rolling } = app.snapshot().clusters[0] ?? {};
    if (rolling === undefined) return null;
    const { run, trouble } = rolling;
    const words = `${trouble ?? stateWords(run)} [${health?.label}]`;
    if (words !== said) console.log(`${Math.round(process.uptime())} s: ${(said = words)}`);
    if (holds(run)) return run;
    if (run.pause !== null || run.outcome !== null) throw new Error(`waited for ${what}:\n${runText(run)}`);
    return null;
  };
  return until(what, 480_000, look, () => said);
}

interface Told {
  readonly begin: string;
  readonly end: string | null;
  readonly causes: readonly string[];
  readonly headline: string;
}

/** Corosync reports a link as down some seconds after its node has left, and as up some seconds after it is back. */
const AROUND_MS = 10_000;

/**
 * The headlines of the timeline, without two things that a busy test machine really causes: stalls, and lost links away from any reboot.
 * A lost link during a reboot stays in the list and fails the test, because the app must not raise an alarm for a planned reboot.
 */
export function headlinesOfRun(incidents: readonly Told[]): string[] {
  const overlap = (a: Told, b: Told): boolean =>
    [[a, b] as const, [b, a] as const].every(
      ([one, other]) => other.end === null || Date.parse(one.begin) <= Date.parse(other.end) + AROUND_MS,
    );
  const reboots = incidents.filter(({ causes }) => causes.includes('restart'));
  const isFromLoad = (one: Told): boolean =>
    one.causes[0] === 'stall' || (one.causes[0] === 'link-down' && !reboots.some((reboot) => overlap(one, reboot)));
  return incidents.flatMap((one) => (isFromLoad(one) ? [] : one.headline));
}
