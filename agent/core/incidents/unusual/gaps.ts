/** Finds the one gap of a node's log that belongs to an incident. */
import { placeOf } from '../timeline/by-time.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { BEFORE_MS } from './pick.ts';
import type { Gap } from './samples.ts';

/** A watchdog resets its node within this time after a warning. */
const RESET_MS = 120_000;
const endOf = ({ first }: Gap): number => first?.timeMs ?? Number.MAX_VALUE;

/**
 * Tells whether a pause between two lines is unusually long for its log. It is when it lasts five minutes, or when it lasts at least
 * 10 s and twice as long as every pause of the ten minutes before it.
 */
function isOdd({ last, ms }: Gap, all: readonly Gap[]): boolean {
  if (ms < 10_000 || ms >= 300_000) return ms >= 300_000;
  const lastMs = last?.timeMs ?? -Infinity;
  const earlier = all.slice(placeOf(all, lastMs - BEFORE_MS, endOf), placeOf(all, lastMs + 1, endOf));
  return earlier.every((one) => one.last === null || ms >= 2 * one.ms);
}

export type GapFinder = (node: string, isStruck: boolean, beginMs: number, untilMs: number) => Gap | undefined;

/** A boot is preferred. A mere silence counts only on a node that the incident has struck, because quiet nodes have many. */
export function gapFinder(timeline: Timeline): GapFinder {
  const ofNodes = new Map(
    timeline.roster.logs.map(({ name, tracks }) => [name, tracks.flatMap(({ samples }) => samples.gaps)]),
  );
  for (const gaps of ofNodes.values()) gaps.sort((a, b) => endOf(a) - endOf(b));
  return (node, isStruck, beginMs, untilMs) => {
    const all = ofNodes.get(node) ?? [];
    const near = all.slice(placeOf(all, beginMs, endOf), placeOf(all, untilMs + RESET_MS, endOf) + 4);
    const gaps = near.flatMap((gap): Gap | [] => {
      const lastMs = gap.last?.timeMs ?? -Infinity;
      const firstMs = endOf(gap);
      const isFilledByOtherFile = (timeline.lastLineMs(node, firstMs - 1_000) ?? -Infinity) > lastMs + 1_000;
      const isFarOff = lastMs < beginMs - BEFORE_MS || firstMs > untilMs + BEFORE_MS;
      if (isFilledByOtherFile || (isFarOff && !isStruck)) return [];
      const slackMs = gap.first === null || untilMs < beginMs + 30_000 ? RESET_MS : 0;
      if (gap.kind === 'boot' || timeline.find('boot', node, firstMs, firstMs + 4_000).length > 0)
        return lastMs <= untilMs + slackMs ? { ...gap, kind: 'boot' } : [];
      if (gap.kind === 'omission') return lastMs <= untilMs ? gap : [];
      // A node that falls silent just when the incident begins is of interest sooner.
      const leastMs = lastMs <= beginMs + 1_000 ? 5_000 : 30_000;
      const isLong = Math.min(firstMs, untilMs) - Math.max(lastMs, beginMs) >= leastMs;
      return isStruck && isLong && (gap.last !== null || firstMs <= untilMs) && isOdd(gap, all) ? gap : [];
    });
    return gaps.find(({ kind }) => kind === 'boot') ?? gaps[0];
  };
}
