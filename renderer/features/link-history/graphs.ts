/** The graphs of a history, with their words. Pure. */
import type { Points } from '../../../agent/core/health/link-history/series.ts';
import type { LinkHistory } from '../../../electron/host/api.ts';
import { amount, latency, momentWords } from '../../shared/words/time.ts';

export const SPANS = {
  day: { points: 288, pointMs: 300_000 },
  quarter: { points: 180, pointMs: 120_000 },
  hour: { points: 60, pointMs: 60_000 },
} as const;
export type Span = keyof typeof SPANS;
export const SPAN_CHOICES = [
  { value: 'day', text: '24 hours' },
  { value: 'quarter', text: '6 hours' },
  { value: 'hour', text: '1 hour' },
] as const;

/** A time that the graphs shade, such as an incident. */
export interface Mark {
  readonly beginMs: number;
  readonly endMs: number;
  readonly text: string;
}

export interface Graph {
  readonly id: 'round-trip' | 'loss' | 'retransmits' | 'cpu' | 'memory';
  readonly title: string;
  readonly summary: string;
  /** For screen readers. */
  readonly description: string;
  /** The middle of each point, in milliseconds since 1970. */
  readonly timesMs: readonly number[];
  readonly line: Points;
  readonly shade: Points;
  /** The upper end of the axis. */
  readonly top: number;
  /** A value as the axis shows it. */
  tickOf(value: number): string;
  wordsAt(point: number): string;
}

const known = (points: Points): number[] => points.filter((value) => value !== null);
const percent = (share: number): string => `${Number((share * 100).toPrecision(share < 0.1 ? 2 : 3))} %`;
const wholePercent = (share: number): string => `${Math.round(share * 100)} %`;

/** The index of the first point that has a value; -1 when none has. */
function firstMeasured({ load, series }: LinkHistory): number {
  const { loss, meanUs, peakUs, retransmits } = series;
  const all = [loss, meanUs, peakUs, retransmits, load?.memory ?? []];
  return loss.findIndex((_, at) => all.some((points) => (points[at] ?? null) !== null));
}

/** The span with the finest points that still holds all values of this history. Null when it has none. */
export function finestSpanOf(history: LinkHistory): Span | null {
  const first = firstMeasured(history);
  const measuredMs = (history.series.loss.length - first) * history.pointMs;
  const holdsAll = (span: Span): boolean => SPANS[span].points * SPANS[span].pointMs >= measuredMs;
  return first < 0 ? null : ((['hour', 'quarter', 'day'] as const).find(holdsAll) ?? null);
}

/** Leaves out the time before the first value. Gaps after it stay, because they tell that a node was silent. */
export function fromFirstValue(history: LinkHistory): LinkHistory {
  const first = Math.max(0, firstMeasured(history));
  const { loss, meanUs, peakUs, retransmits } = history.series;
  const rest = (points: Points): Points => points.slice(first);
  const { load } = history;
  return {
    ...history,
    ...(load && {
      load: { ...load, meanCpu: rest(load.meanCpu), peakCpu: rest(load.peakCpu), memory: rest(load.memory) },
    }),
    series: { loss: rest(loss), meanUs: rest(meanUs), peakUs: rest(peakUs), retransmits: rest(retransmits) },
  };
}

/** The next round number whose half is round too. */
function roundedUp(value: number): number {
  const power = 10 ** Math.floor(Math.log10(value));
  const rounded = [1, 2, 3, 4, 5, 6, 8].map((digit) => Number((digit * power).toPrecision(1)));
  return rounded.find((one) => one >= value) ?? 10 * power;
}

/** The graphs of the load come first, if the history has one. */
export function graphsOf({ endMs, load, pointMs, series }: LinkHistory, withLinks: boolean): Graph[] {
  const { loss, meanUs, peakUs, retransmits } = series;
  const timesMs = meanUs.map((_, point) => endMs - (meanUs.length - point - 0.5) * pointMs);
  const graph = (
    // The axis reaches at least to `leastTop`, so that noise does not look like a fault.
    { leastTop, ...base }: Pick<Graph, 'id' | 'title' | 'line' | 'shade' | 'tickOf'> & { leastTop: number },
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
    const description = `${base.title}: ${summary + worst}`;
    return { ...base, timesMs, summary, description, wordsAt, top: roundedUp(Math.max(leastTop, top)) };
  };
  const middle = (points: Points): number | undefined => {
    const values = known(points).sort((a, b) => a - b);
    return values[values.length >> 1];
  };
  const used = (usual: number, peak: number): string =>
    wholePercent(peak) === wholePercent(usual)
      ? wholePercent(usual)
      : `${wholePercent(usual)}, up to ${wholePercent(peak)}`;
  const share = (id: Graph['id'], title: string, line: Points, shade: Points): Graph =>
    graph({ id, title, line, shade, leastTop: 1, tickOf: wholePercent }, (top) => used(middle(line) ?? top, top), used);
  const ofLoad =
    load === undefined
      ? []
      : [share('cpu', 'CPU', load.meanCpu, load.peakCpu), share('memory', 'Memory', load.memory, load.memory)];
  if (!withLinks) return ofLoad;
  const roundTrip = (usual: number, peak: number): string =>
    peak > usual ? `${latency(usual)}, up to ${latency(peak)}` : latency(usual);
  return [
    ...ofLoad,
    graph(
      {
        id: 'round-trip',
        title: 'Round trip',
        line: meanUs,
        shade: peakUs,
        leastTop: 1_000,
        tickOf: (us) => (us < 1e6 ? `${us / 1e3} ms` : `${us / 1e6} s`),
      },
      (top) => roundTrip(middle(meanUs) ?? top, top),
      roundTrip,
    ),
    graph(
      { id: 'loss', title: 'Packet loss', line: loss, shade: loss, leastTop: 0.05, tickOf: percent },
      (top) => `up to ${percent(top)}`,
      percent,
    ),
    graph(
      { id: 'retransmits', title: 'Retransmits', line: retransmits, shade: retransmits, leastTop: 10, tickOf: amount },
      () => `${amount(known(retransmits).reduce((sum, one) => sum + one, 0))} total`,
      amount,
    ),
  ];
}
