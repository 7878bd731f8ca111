/** When and where guests and resources ran, and the double starts and outages that follow from it. Pure. */

/** Times are those of `Date.now()`. */
export interface Run {
  /** A VMID, or the name of a resource. */
  readonly id: string;
  readonly node: string;
  readonly startMs: number;
  /** Null while it runs. */
  readonly endMs: number | null;
  /** It ended without an orderly shutdown or migration. */
  readonly wasKilled: boolean;
}

export interface Outage {
  /** Where it ran last; null if it never ran before. */
  readonly node: string | null;
  readonly startMs: number;
  readonly endMs: number;
}

/** Reads lines `MS start|stop|kill ID NODE` and `MS off - NODE`, in any order. The last kind kills all runs on the node. */
export function parseRuns(log: string): Run[] {
  const events = log
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => {
      const [, time, action, id, node] = /^(\d+) (start|stop|kill|off) (\S+) (\S+)$/.exec(line) ?? [];
      if (id === undefined || node === undefined) throw new Error(`The run log has an invalid line: ${line}`);
      return { atMs: Number(time), action, id, node };
    })
    .sort((first, second) => first.atMs - second.atMs);
  let runs: Run[] = [];
  for (const { action, atMs, id, node } of events) {
    const isOpen = (run: Run): boolean =>
      run.endMs === null && run.node === node && (action === 'off' || run.id === id);
    const end = { endMs: atMs, wasKilled: action !== 'stop' };
    if (action !== 'start') runs = runs.map((run) => (isOpen(run) ? { ...run, ...end } : run));
    else if (!runs.some(isOpen)) runs.push({ id, node, startMs: atMs, endMs: null, wasKilled: false });
  }
  return runs;
}

const endOf = ({ endMs }: Run): number => endMs ?? Infinity;

/** Returns each pair of runs of one guest or resource that overlap. */
export const findDoubleStarts = (runs: readonly Run[]): [Run, Run][] =>
  runs.flatMap((first, index) =>
    runs
      .slice(index + 1)
      .filter((second) => second.id === first.id && second.startMs < endOf(first) && first.startMs < endOf(second))
      .map((second): [Run, Run] => [first, second]),
  );

/** Returns the times between `fromMs` and `toMs` in which it ran nowhere. */
export function findOutages(runs: readonly Run[], id: string, fromMs: number, toMs: number): Outage[] {
  const outages: Outage[] = [];
  const own = runs.filter((run) => run.id === id && run.startMs < toMs);
  let node: string | null = null;
  let coveredMs = -Infinity;
  const addGap = (endMs: number): void => {
    const startMs = Math.max(coveredMs, fromMs);
    if (startMs < endMs) outages.push({ node, startMs, endMs });
  };
  for (const run of own.sort((first, second) => first.startMs - second.startMs)) {
    addGap(run.startMs);
    if (endOf(run) > coveredMs) [node, coveredMs] = [run.node, endOf(run)];
  }
  addGap(toMs);
  return outages;
}
