/** Tells what an ended run has done: its time, its packages, and the moves and downtime of each guest. Pure. */
import { counted } from '../counted.ts';
import { ledgerOf, type Packages, type Trip } from './ledger.ts';
import type { Run } from './run.ts';

export function durationWords(ms: number): string {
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
export function tripWords({ moves, offMs, offSinceMs }: Trip): string {
  const off =
    offSinceMs !== null
      ? 'not confirmed to be running again'
      : offMs === 0
        ? 'no downtime seen'
        : `down for up to ${durationWords(offMs)}`;
  return moves === 0 ? off : `${counted(moves, 'move')}, ${off}`;
}

/** Empty while the run is open. */
export function resultLines(run: Run): string[] {
  if (run.outcome === null) return [];
  const { trips, turns } = ledgerOf(run);
  return [
    `It took ${durationWords(run.outcome.atMs - run.startedMs)}.`,
    ...turns.map(
      ({ node, packages, tookMs }) =>
        `  ${node}: ${durationWords(tookMs)}${packages ? `, ${packageWords(packages)}` : ''}`,
    ),
    ...trips.map((trip) => `  ${trip.name}: ${tripWords(trip)}`),
  ];
}
