/** Turns the readings of an engine into rows. The agent runs it on each node, and the app for nodes that keep no history. */
import type { PathReading } from '../../totem/links/path-reading.ts';
import type { LinkReading } from './reading.ts';
import { ROW_FORMAT, rowMsFor, type LoadCell, type PathCell, type Row } from './row.ts';

export interface ReadingTime {
  /** Milliseconds since 1970. */
  readonly wallMs: number;
  /** Milliseconds on a clock that nobody sets, and that goes on while the machine sleeps. */
  readonly steadyMs: number;
}

/** Readings that are further apart leave a gap: nobody knows when in between their counters grew. */
const MAX_APART_MS = 45_000;
/** The two clocks differ by more than this only when somebody has set one. */
const STEP_MS = 2_000;

interface Known {
  readonly path: PathReading;
  /** The probes without an answer that count as lost already. */
  readonly lost: number;
}

interface Sum {
  readonly peer: number;
  readonly link: number;
  readings: number;
  sumUs: number;
  peakUs: number;
  probes: number;
  lost: number;
}

interface OpenRow {
  readonly atMs: number;
  readonly endsMs: number;
  readonly stepMs: number;
  readonly sums: Map<string, Sum>;
  readonly loads: { readonly cpu: number; readonly memory: number }[];
  ms: number;
  retransmits: number | null;
}

export class LinkRecorder {
  #last: ReadingTime | null = null;
  #known: ReadonlyMap<string, Known> | null = null;
  #retransmits: number | null = null;
  #open: OpenRow | null = null;
  /** Steps of the clock that no row has told yet. */
  #stepMs = 0;

  /** `reading`: null while the engine does not answer. Returns the row that has ended, if one has. */
  add(reading: LinkReading | null, now: ReadingTime): Row | null {
    const last = this.#last ?? now;
    this.#last = now;
    const apartMs = now.steadyMs - last.steadyMs;
    const stepMs = now.wallMs - last.wallMs - apartMs;
    const hasStepped = Math.abs(stepMs) > STEP_MS;
    const before = reading === null || apartMs > MAX_APART_MS ? null : this.#known;
    const isOver = hasStepped || before === null || now.wallMs >= (this.#open?.endsMs ?? Infinity);
    const ended = isOver ? this.end() : null;
    if (hasStepped) this.#stepMs += Math.round(stepMs);
    const known = new Map<string, Known>();
    const open = reading === null || before === null ? null : this.#extend(reading, now, apartMs);
    for (const path of reading?.paths ?? []) {
      const key = `${path.peer}/${path.link}`;
      const former = before?.get(key);
      // Corosync's counters are read less often in a large cluster. Seen twice, a probe on its way would count as lost.
      if (former?.path === path) {
        known.set(key, former);
        continue;
      }
      const { probes, ...next } = growth(path, former);
      known.set(key, { path, lost: next.lost });
      if (open === null) continue;
      const sum = open.sums.getOrInsertComputed(key, () => emptySum(path));
      sum.probes += probes;
      sum.lost += next.newlyLost;
      const us = recentLatency(path, former?.path);
      if (us === null) continue;
      sum.readings += 1;
      sum.sumUs += us;
      sum.peakUs = Math.max(sum.peakUs, us, path.peakUs ?? 0);
    }
    this.#known = reading === null ? null : known;
    this.#retransmits = reading?.retransmits ?? null;
    return ended;
  }

  /** The row that has not ended yet. */
  present(): Row | null {
    if (this.#open === null) return null;
    const { atMs, loads, ms, retransmits, stepMs, sums } = this.#open;
    const paths = [...sums.values()].map(cellOf);
    const more = { ...(stepMs !== 0 && { stepMs }), ...(loads.length > 0 && { load: loadCellOf(loads) }) };
    return { format: ROW_FORMAT, atMs, ms: Math.round(ms), ...more, retransmits, paths };
  }

  /** Ends the present row, and returns it. */
  end(): Row | null {
    const row = this.present();
    this.#open = null;
    return row;
  }

  #extend({ load, paths, retransmits }: LinkReading, { wallMs }: ReadingTime, apartMs: number): OpenRow {
    const rowMs = rowMsFor(paths.length);
    const open: OpenRow = (this.#open ??= {
      atMs: Math.round(wallMs - apartMs),
      endsMs: (Math.floor(wallMs / rowMs) + 1) * rowMs,
      stepMs: this.#stepMs,
      sums: new Map(),
      loads: [],
      ms: 0,
      retransmits: null,
    });
    this.#stepMs = 0;
    open.ms += apartMs;
    if (load !== undefined && load.memoryTotal > 0)
      open.loads.push({ cpu: load.cpu, memory: load.memoryUsed / load.memoryTotal });
    // A counter that has fallen belongs to an engine that was restarted.
    if (retransmits !== null && this.#retransmits !== null)
      open.retransmits = (open.retransmits ?? 0) + Math.max(0, retransmits - this.#retransmits);
    return open;
  }
}

const emptySum = ({ link, peer }: PathReading): Sum => ({
  peer,
  link,
  readings: 0,
  sumUs: 0,
  peakUs: 0,
  probes: 0,
  lost: 0,
});

const cellOf = ({ link, lost, peakUs, peer, probes, readings, sumUs }: Sum): PathCell =>
  readings === 0
    ? [peer, link, null, null, probes, lost]
    : [peer, link, Math.round(sumUs / readings), Math.round(peakUs), probes, lost];

function loadCellOf(loads: OpenRow['loads']): LoadCell {
  const cpus = loads.map(({ cpu }) => cpu);
  const memories = loads.map(({ memory }) => memory);
  const thousandths = (share: number): number => Math.round(share * 1000);
  const mean = cpus.reduce((sum, one) => sum + one) / cpus.length;
  return [thousandths(mean), thousandths(Math.max(...cpus)), thousandths(Math.max(...memories))];
}

/** One probe may be on its way at a reading, so the last one without an answer counts as lost only at the next reading. */
function growth(
  { counts }: PathReading,
  former: Known | undefined,
): { probes: number; lost: number; newlyLost: number } {
  const before = former?.path.counts;
  const open = counts === undefined ? 0 : counts.probes - counts.answers;
  if (counts === undefined || former === undefined || before === undefined || counts.probes < before.probes)
    return { probes: 0, lost: open, newlyLost: 0 };
  const openBefore = before.probes - before.answers;
  // Answers that came late were counted as lost, and must not hide the next losses.
  const counted = Math.min(former.lost, open);
  const lost = Math.max(counted, open - 1, Math.min(openBefore, open));
  return { probes: Math.max(0, counts.answers - before.answers) + lost - counted, lost, newlyLost: lost - counted };
}

/**
 * knet tells only the mean of its last answers, up to 2048 of them (process_pong in libknet), in which a slow minute
 * hardly shows. The change of that mean tells how slow the new answers were. knet rounds it down at each answer, so the result may
 * be too near to the mean by `meanOf` microseconds.
 */
function recentLatency({ counts, latencyUs, meanOf }: PathReading, before: PathReading | undefined): number | null {
  const formerUs = before?.latencyUs ?? null;
  const answers = (counts?.answers ?? 0) - (before?.counts?.answers ?? Infinity);
  if (latencyUs === null || meanOf === undefined || formerUs === null || answers <= 0) return latencyUs;
  const us = formerUs + ((latencyUs - formerUs) * Math.max(meanOf, answers)) / answers;
  return latencyUs >= formerUs ? us : Math.min(latencyUs, Math.max(1, us + meanOf));
}
