/** Puts all logs on one clock. The members of a ring log its id at the same moment, so each ring shows how their clocks differ. */
import type { Entry, Track } from '../log-file.ts';
import type { NodeTracks } from './roster.ts';

/** The clock of a track was `aheadMs` ahead at its entry number `at`. */
interface Anchor {
  readonly at: number;
  readonly aheadMs: number;
}

/** Maps a ring to the index of the entry in which one node has logged it. */
type RingPlaces = ReadonlyMap<string, number>;

/** A busy node logs a ring this much later than the others. */
const TOLERANCE_MS = 400;
/** A smaller difference is left alone, so that the times stay those of the files. */
const LEAST_MS = 100;

/**
 * A ring is found by its id, or a split by its sequence number. Both sides of a split count on from the same number at about the same
 * time, which is all that a node shares with the others if it never returns.
 */
function ringsOf({ entries }: Track, bySplit: boolean): RingPlaces {
  const rings = new Map<string, number>();
  let hasStarted = false;
  entries.forEach(({ sign }, at) => {
    if (sign.kind === 'start' && sign.daemon === 'engine') hasStarted = true;
    if (sign.kind !== 'ring') return;
    // Corosync begins with a ring of its own. That id repeats after a reinstallation, and in the example cluster of every Debian.
    const isOwn = hasStarted && sign.joined.length === 1 && sign.id.startsWith(`${sign.joined[0]}.`);
    hasStarted = false;
    if (bySplit ? sign.left.length > 0 : !isOwn) rings.set(bySplit ? sign.id.replace(/.*[.:]/, '') : sign.id, at);
  });
  return rings;
}

const median = (values: readonly number[]): number => new Float64Array(values).sort()[(values.length - 1) >> 1] ?? 0;
const timeAt = ({ entries }: Track, at: number): number => entries[at]?.timeMs ?? 0;

/** The track whose clock most others agree with. One that names its year and zone is preferred. */
function referenceOf(rings: ReadonlyMap<Track, RingPlaces>): Track | undefined {
  const times = new Map<string, number[]>();
  for (const [track, own] of rings) {
    own.forEach((at, id) => {
      const known = times.get(id);
      if (known === undefined) times.set(id, [timeAt(track, at)]);
      else known.push(timeAt(track, at));
    });
  }
  const scored = [...rings].map(([track, own]) => {
    let agreed = 0;
    own.forEach((at, id) => {
      for (const ms of times.get(id) ?? []) if (Math.abs(ms - timeAt(track, at)) < 1_500) agreed += 1;
    });
    const isSteady = track.entries.every(({ timeMs }, at) => at === 0 || timeMs > timeAt(track, at - 1) - 2_000);
    return {
      track,
      rank: [own.size > 0, track.isExact, isSteady, agreed / (own.size || 1) >= 1.5, track.isPrecise, agreed].map(
        Number,
      ),
    };
  });
  return scored.sort((a, b) => b.rank.map((one, at) => one - (a.rank[at] ?? 0)).find((step) => step !== 0) ?? 0)[0]
    ?.track;
}

/** Keeps the anchors at which the difference changes. A single odd one is a line that was logged late. */
function steps(anchors: readonly Anchor[], toleranceMs: number, leastMs: number): { first: Anchor; lastAt: number }[] {
  const runs: Anchor[][] = [];
  anchors.forEach((anchor, at) => {
    const before = anchors[at - 1]?.aheadMs ?? anchor.aheadMs;
    const after = anchors[at + 1]?.aheadMs ?? anchor.aheadMs;
    // This is the median of the three.
    const aheadMs = Math.min(Math.max(anchor.aheadMs, Math.min(before, after)), Math.max(before, after));
    if (!(Math.abs((runs.at(-1)?.[0]?.aheadMs ?? NaN) - aheadMs) <= toleranceMs)) runs.push([]);
    runs.at(-1)?.push({ at: anchor.at, aheadMs });
  });
  return runs.map((run) => {
    const aheadMs = median(run.map((anchor) => anchor.aheadMs));
    return {
      first: { at: run[0]?.at ?? 0, aheadMs: Math.abs(aheadMs) <= leastMs ? 0 : aheadMs },
      lastAt: run.at(-1)?.at ?? 0,
    };
  });
}

/** The first entry after the clock was set by `stepMs`, somewhere between two anchors. */
function placeOfStep(track: Track, from: number, to: number, stepMs: number): number {
  const places = Array.from({ length: to - from }, (_, index) => from + index + 1);
  const gapAt = (at: number): number => timeAt(track, at) - timeAt(track, at - 1);
  const fitting = places.filter((at) => gapAt(at) >= stepMs - 1_000);
  const marked = (kind: Entry['sign']['kind']): number | undefined =>
    fitting.find((at) => track.entries[at]?.sign.kind === kind);
  const back = stepMs < 0 ? places.find((at) => gapAt(at) < -1_000) : undefined;
  return (
    back ??
    marked('clock') ??
    marked('boot') ??
    fitting.reduce((a, b) => (gapAt(b) > gapAt(a) ? b : a), fitting[0] ?? to)
  );
}

function shift(track: Track, anchors: readonly Anchor[]): void {
  if (anchors.every(({ aheadMs }) => aheadMs === 0)) return;
  const { entries, activity } = track;
  for (const line of track.samples.all())
    line.timeMs -= (anchors.findLast(({ at }) => (entries[at]?.place ?? 0) <= line.place) ?? anchors[0])?.aheadMs ?? 0;
  let run = 0;
  let next = 0;
  const aheadMs = (): number => anchors[run]?.aheadMs ?? 0;
  // The activity is in the order of the file too, so each part of it ends where the next run's first entry is.
  for (; run < anchors.length; run += 1) {
    const end = anchors[run + 1]?.at ?? entries.length;
    const lastMs = timeAt(track, end - 1);
    const nextMs = entries[end]?.timeMs;
    const isBefore = (at: number): boolean =>
      nextMs === undefined ||
      (nextMs >= lastMs
        ? (activity[at] ?? 0) < nextMs - 500
        : at === next || (activity[at] ?? 0) >= (activity[at - 1] ?? 0));
    let stop = next;
    while (stop < activity.length && isBefore(stop)) stop += 1;
    for (; next < stop; next += 1) activity[next] = (activity[next] ?? 0) - aheadMs();
    for (const entry of entries.slice(run === 0 ? 0 : anchors[run]?.at, end)) {
      entry.timeMs -= aheadMs();
      if (entry.flood !== null) entry.flood.lastMs -= aheadMs();
    }
  }
}

/** Zones differ by quarters of an hour. */
const ZONE_STEP_MS = 900_000;
const NEARLY_A_YEAR_MS = 330 * 86_400_000;

/** A file without zone or year, such as pacemaker.log, gets them from the lines that it shares with the node's journal. */
function completeTimes(tracks: readonly Track[]): void {
  const open = tracks.filter(({ isExact }) => !isExact);
  if (open.length < tracks.length)
    return alignWith(
      tracks.filter(({ isExact }) => isExact),
      open,
    );
  // Only some files of a report tell their year. The others count back from the time of the file, which may be years later.
  const beginOf = ({ activity }: Track): number => activity[0] ?? Infinity;
  for (const track of tracks) {
    const earlier = tracks.filter((one) => beginOf(one) < beginOf(track) - NEARLY_A_YEAR_MS);
    if (earlier.length > 0) alignWith(earlier, [track]);
  }
}

function alignWith(known: readonly Track[], open: readonly Track[]): void {
  if (open.length === 0) return;
  const exact = Map.groupBy(
    known.flatMap(({ entries }) => entries),
    ({ text }) => text,
  );
  const votes = new Map<number, number>();
  for (const { text, timeMs } of open.flatMap(({ entries }) => entries))
    for (const twin of exact.get(text)?.slice(0, 20) ?? []) {
      const aheadMs = Math.round((timeMs - twin.timeMs) / ZONE_STEP_MS) * ZONE_STEP_MS;
      if (Math.abs(timeMs - twin.timeMs - aheadMs) <= 1_100) votes.set(aheadMs, (votes.get(aheadMs) ?? 0) + 1);
    }
  const [aheadMs, count = 0] = [...votes].sort((a, b) => b[1] - a[1])[0] ?? [];
  // A single like line may be the work of a timer.
  if (aheadMs === undefined || (count < 2 && Math.abs(aheadMs) < NEARLY_A_YEAR_MS)) return;
  for (const track of open) {
    shift(track, [{ at: 0, aheadMs }]);
    track.isExact = known.every(({ isExact }) => isExact);
  }
}

/** Corrects the times in place. Returns how far each node's clock was ahead at the end of its log. */
export function correctClocks(logs: readonly NodeTracks[]): Map<string, number> {
  for (const { tracks } of logs) completeTimes(tracks);
  const all = logs.flatMap(({ tracks }) => tracks);
  const rings = new Map(all.map((track) => [track, ringsOf(track, false)]));
  const reference = referenceOf(rings);
  const ahead = new Map<Track, number>();
  const settle = (track: Track, anchors: readonly Anchor[]): void => {
    shift(track, anchors);
    ahead.set(track, anchors.at(-1)?.aheadMs ?? 0);
  };
  if (reference !== undefined) settle(reference, []);
  const splits = new Map<Track, RingPlaces>();
  for (const bySplit of [false, false, true, false]) {
    const places = bySplit ? splits : rings;
    if (bySplit && ahead.size < all.length) for (const track of all) splits.set(track, ringsOf(track, true));
    for (const track of all.filter((one) => !ahead.has(one))) {
      const anchors: Anchor[] = [];
      const settled = [...ahead.keys()];
      places.get(track)?.forEach((at, key) => {
        for (const other of settled) {
          const twin = places.get(other)?.get(key);
          if (twin !== undefined) return void anchors.push({ at, aheadMs: timeAt(track, at) - timeAt(other, twin) });
        }
      });
      anchors.sort((a, b) => a.at - b.at);
      if (anchors.length === 0) continue;
      // A node that was paused logs its side of a split when it wakes.
      if (bySplit && track.entries.some(({ sign }) => sign.kind === 'stall')) continue;
      const isPrecise = track.isPrecise && reference?.isPrecise === true;
      const roughMs = bySplit ? 5_000 : isPrecise ? 0 : 1_000;
      const runs = steps(anchors, TOLERANCE_MS + roughMs, LEAST_MS + roughMs);
      const placed = runs.map(({ first }, at) => {
        const before = runs[at - 1];
        if (before === undefined) return first;
        return { ...first, at: placeOfStep(track, before.lastAt, first.at, first.aheadMs - before.first.aheadMs) };
      });
      settle(track, placed);
    }
  }
  return new Map(
    logs.map(({ name, tracks }) => {
      const corrected = tracks.filter((track) => ahead.has(track));
      for (const track of tracks.filter((one) => !ahead.has(one))) {
        const like = corrected.find(({ isExact }) => isExact === track.isExact);
        if (like !== undefined) shift(track, [{ at: 0, aheadMs: ahead.get(like) ?? 0 }]);
      }
      return [name, corrected.map((track) => ahead.get(track) ?? 0)[0] ?? 0];
    }),
  );
}
