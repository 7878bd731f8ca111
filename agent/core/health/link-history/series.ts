/** Makes the points of a graph from rows. A point has the worst value of its time and its links, so that no peak is averaged away. */
import type { Row } from './row.ts';

export const MAX_POINTS = 1440;

export interface SeriesQuery {
  /** Null: to all other nodes. */
  readonly peer: number | null;
  /** Null: on all links. */
  readonly link: number | null;
  readonly points: number;
  readonly pointMs: number;
  /** The last point ends in so many milliseconds. No time of day travels, because the clocks of app and node may differ. */
  readonly endsInMs: number;
}

/** The oldest point comes first. Null: nothing was measured then. */
export type Points = readonly (number | null)[];

export interface LinkSeries {
  readonly meanUs: Points;
  readonly peakUs: Points;
  /** The share of probes without an answer, from 0 to 1. */
  readonly loss: Points;
  /** Of the node, whatever the link. */
  readonly retransmits: Points;
}

/** Shares from 0 to 1. */
export interface LoadSeries {
  readonly meanCpu: Points;
  readonly peakCpu: Points;
  readonly memory: Points;
}

export interface NodeSeries extends LinkSeries {
  /** Missing when no row has a load. */
  readonly load?: LoadSeries;
}

/** A row begins at the reading before its minute. This much of each end does not count, so that it stays in its own point. */
const EDGE_MS = 15_000;

const worse = (a: number | null | undefined, b: number | null | undefined): number | null =>
  a === null || a === undefined ? (b ?? null) : Math.max(a, b ?? a);
const added = (a: number | null | undefined, b: number | null | undefined): number | null =>
  a === null || a === undefined ? (b ?? null) : a + (b ?? 0);

/** `rows`: in the order in which they were recorded. `nowMs`: by the clock that recorded them. */
export function seriesOf(rows: readonly Row[], query: SeriesQuery, nowMs: number): NodeSeries {
  const { endsInMs, pointMs } = query;
  const points = Math.min(query.points, MAX_POINTS);
  const empty = (): (number | null)[] => Array<number | null>(points).fill(null);
  const meanUs = empty();
  const peakUs = empty();
  const loss = empty();
  const retransmits = empty();
  const load = { meanCpu: empty(), peakCpu: empty(), memory: empty() };
  const beginMs = nowMs + endsInMs - points * pointMs;
  const seen = new Set<number>();
  let shiftMs = 0;
  for (const row of rows.toReversed()) {
    // A write that failed half way is repeated, and the newest rows may be both in memory and on disk.
    if (seen.has(row.atMs)) continue;
    seen.add(row.atMs);
    const atMs = row.atMs + shiftMs;
    const edgeMs = Math.min(EDGE_MS, row.ms / 2);
    shiftMs += row.stepMs ?? 0;
    const first = Math.max(0, Math.floor((atMs + edgeMs - beginMs) / pointMs));
    const last = Math.min(points - 1, Math.floor((atMs + row.ms - edgeMs - beginMs) / pointMs));
    for (let point = first; point <= last; point += 1) {
      const share = row.retransmits === null || point === last ? row.retransmits : 0;
      retransmits[point] = added(retransmits[point], share);
      if (row.load !== undefined) {
        load.meanCpu[point] = worse(load.meanCpu[point], row.load[0] / 1000);
        load.peakCpu[point] = worse(load.peakCpu[point], row.load[1] / 1000);
        load.memory[point] = worse(load.memory[point], row.load[2] / 1000);
      }
      for (const [peer, link, mean, peak, probes, lost] of row.paths) {
        if ((query.peer ?? peer) !== peer || (query.link ?? link) !== link) continue;
        meanUs[point] = worse(meanUs[point], mean);
        peakUs[point] = worse(peakUs[point], peak);
        if (probes > 0) loss[point] = worse(loss[point], Math.min(1, lost / probes));
      }
    }
  }
  return { meanUs, peakUs, loss, retransmits, ...(rows.some((row) => row.load !== undefined) && { load }) };
}

/** The series of several nodes as one: the worst of their links, and the sum of their retransmits. */
export function combined(all: readonly LinkSeries[], points: number): LinkSeries {
  const join = (name: keyof LinkSeries, by: typeof worse): Points =>
    Array.from({ length: points }, (_, point) =>
      all.reduce<number | null>((sofar, one) => by(sofar, one[name][point]), null),
    );
  return {
    meanUs: join('meanUs', worse),
    peakUs: join('peakUs', worse),
    loss: join('loss', worse),
    retransmits: join('retransmits', added),
  };
}
