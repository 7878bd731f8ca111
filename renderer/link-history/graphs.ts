/** The three graphs of a history, with their words. Pure. */
import type { Points } from '../../agent/health/link-history/series.ts';
import type { LinkHistory } from '../../electron/host/api.ts';
import { amount, latency, momentWords } from '../words/time.ts';

export const SPANS = {
  day: { points: 288, pointMs: 300_000 },
  quarter: { points: 180, pointMs: 120_000 },
  hour: { points: 60, pointMs: 60_000 },
} as const;
export type Span = keyof typeof SPANS;

/** A time that the graphs shade, such as an incident. */
export interface Mark {
  readonly beginMs: number;
  readonly endMs: number;
  readonly text: string;
}

export interface Graph {
  readonly id: 'round-trip' | 'loss' | 'retransmits';
  readonly title: string;
  readonly summary: string;
  /** For screen readers. */
  readonly description: string;
  /** The middle of each point, in milliseconds since 1970. */
  readonly timesMs: readonly number[];
  readonly line: Points;
  readonly shade: Points;
  /** The scale reaches at least so far, so that noise does not look like a fault. */
  readonly leastTop: number;
  wordsAt(point: number): string;
}

const known = (points: Points): number[] => points.filter((value) => value !== null);
const percent = (share: number): string => `${Number((share * 100).toPrecision(share < 0.1 ? 2 : 3))} %`;

export function graphsOf({ endMs, pointMs, series }: LinkHistory): Graph[] {
  const { loss, meanUs, peakUs, retransmits } = series;
  const timesMs = meanUs.map((_, point) => endMs - (meanUs.length - point - 0.5) * pointMs);
  const graph = (
    base: Pick<Graph, 'id' | 'title' | 'line' | 'shade' | 'leastTop'>,
    summarize: (top: number) => string,
    words: (value: number, peak: number) => string,
  ): Graph => {
    const top = Math.max(-1, ...known(base.shade));
    const summary = top < 0 ? 'not measured' : top === 0 ? 'none' : summarize(top);
    const worst = top > 0 ? `, worst ${momentWords((timesMs[base.shade.indexOf(top)] ?? 0) - pointMs / 2)}` : '';
    const wordsAt = (point: number): string => {
      const value = base.line[point] ?? null;
      return value === null ? 'not measured' : words(value, base.shade[point] ?? value);
    };
    return { ...base, timesMs, summary, description: `${base.title}: ${summary + worst}`, wordsAt };
  };
  const means = known(meanUs).sort((a, b) => a - b);
  const roundTrip = (usual: number, peak: number): string =>
    peak > usual ? `${latency(usual)}, up to ${latency(peak)}` : latency(usual);
  return [
    graph(
      { id: 'round-trip', title: 'Round trip', line: meanUs, shade: peakUs, leastTop: 1_000 },
      (top) => roundTrip(means[means.length >> 1] ?? top, top),
      roundTrip,
    ),
    graph(
      { id: 'loss', title: 'Loss', line: loss, shade: loss, leastTop: 0.05 },
      (top) => `up to ${percent(top)}`,
      percent,
    ),
    graph(
      { id: 'retransmits', title: 'Retransmits', line: retransmits, shade: retransmits, leastTop: 10 },
      () => `${amount(known(retransmits).reduce((sum, one) => sum + one, 0))} in all`,
      amount,
    ),
  ];
}
