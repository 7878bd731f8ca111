/** Tells what an ended run has done: its time, its packages, and the moves and downtime of each guest. Pure. */
import { counted } from '../counted.ts';
import { keyOfWorkload } from '../health/baseline/workloads.ts';
import { ledgerOf, type Ledger, type Packages, type Trip } from './ledger.ts';
import { tripOf } from './observe.ts';
import type { Run } from './run.ts';

function durationWords(ms: number): string {
  const seconds = Math.max(1, Math.round(ms / 1000));
  if (seconds < 120) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  return minutes < 120 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

export function packageWords({ count, names }: Packages): string {
  const more = count > names.length ? ` and ${count - names.length} more` : '';
  return `${counted(count, 'package')}${names.length === 0 ? '' : `: ${names.join(', ')}${more}`}`;
}

/** A look comes only every few seconds, so it misses the short pause of a live migration, and a quick restart by HA. */
function describeDowntime({ migrated = [], ran, restarted = [] }: Ledger, { key, offMs, offSinceMs }: Trip): string {
  if (offSinceMs !== null) return 'not confirmed to be running again';
  const kind = ran.find((item) => keyOfWorkload(item) === key)?.kind;
  // The run notes when it stops a guest. It is not told when HA stops something.
  if (offMs > 0)
    return `${kind === 'guest' && !restarted.includes(key) ? 'down for up to' : 'seen down for'} ${durationWords(offMs)}`;
  if (restarted.includes(key))
    return `${kind === 'promoted' ? 'demoted and promoted' : 'stopped and started'}, downtime not measured`;
  return kind === 'guest' || migrated.includes(key) ? 'no downtime seen' : 'downtime not measured';
}

/** The items that have moved or stopped, with the words for each. One that HA has restarted in its place has no trip. */
export function describeTrips(
  ledger: Ledger,
): { readonly key: string; readonly name: string; readonly words: string }[] {
  const { ran, restarted = [], trips } = ledger;
  const inPlace = ran
    .filter(({ nodes }) => nodes.length === 1)
    .map(tripOf)
    .filter(({ key }) => restarted.includes(key) && !trips.some((trip) => trip.key === key));
  return [...trips, ...inPlace].map((trip) => {
    const { key, moves, name } = trip;
    return { key, name, words: `${moves === 0 ? '' : `${counted(moves, 'move')}, `}${describeDowntime(ledger, trip)}` };
  });
}

/** Empty while the run is open. */
export function resultLines(run: Run): string[] {
  if (run.outcome === null) return [];
  const ledger = ledgerOf(run);
  return [
    `It took ${durationWords(run.outcome.atMs - run.startedMs)}.`,
    ...ledger.turns.map(
      ({ node, packages, tookMs }) =>
        `  ${node}: ${durationWords(tookMs)}${packages ? `, ${packageWords(packages)}` : ''}`,
    ),
    ...describeTrips(ledger).map(({ name, words }) => `  ${name}: ${words}`),
  ];
}
