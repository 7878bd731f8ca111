/** Evaluates what happened to guests, resources and nodes during one combination. Pure. */
import { findDoubleStarts, findOutages, type Outage, type Run } from '../hosts/run-log.ts';

export interface Reset {
  readonly node: string;
  readonly atMs: number;
  readonly by: 'fence device' | 'watchdog';
}

export interface History {
  /** The guests and resources that must run on exactly one node. */
  readonly ids: readonly string[];
  readonly runs: readonly Run[];
  readonly resets: readonly Reset[];
}

/** A fault has hit this node. What ran there may stop from `fromMs` on, and must run again by `untilMs`. */
export interface Impact {
  readonly node: string;
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface Availability {
  readonly violations: readonly string[];
  readonly longestOutageMs: number;
  readonly resets: readonly Reset[];
}

const toSeconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

/** The times in the violations count from `fromMs`. */
export function evaluateHistory(
  { ids, resets: allResets, runs }: History,
  impacts: readonly Impact[],
  fromMs: number,
  toMs: number,
): Availability {
  const at = (ms: number): string => `at ${toSeconds(ms - fromMs)}`;
  const findImpacts = (node: string | null, ms: number): Impact[] =>
    impacts.filter((impact) => impact.node === node && impact.fromMs <= ms && ms <= impact.untilMs);

  const doubleStarts = findDoubleStarts(runs.filter(({ endMs }) => endMs === null || endMs > fromMs)).map(
    ([first, second]) =>
      `${first.id} ran on ${first.node} and ${second.node} at once, ${at(Math.max(first.startMs, second.startMs))}`,
  );

  // Pacemaker fences any node that it loses. No fault of the matrix lasts long enough for a watchdog.
  const resets = allResets.filter(({ atMs }) => atMs >= fromMs);
  const unannounced = resets
    .filter(({ atMs, by, node }) => by === 'watchdog' || findImpacts(node, atMs).length === 0)
    .map(({ atMs, by, node }) => `${node} was reset by its ${by} ${at(atMs)}, which the plan did not announce`);

  const checkOutage = (id: string, { endMs, node, startMs }: Outage): string[] => {
    const limitMs = Math.max(...findImpacts(node, startMs).map(({ untilMs }) => untilMs));
    if (endMs <= limitMs && endMs < toMs) return [];
    const duration = `${endMs < toMs ? '' : 'at least '}${toSeconds(endMs - startMs)}`;
    const stop = node === null ? `${id} did not run` : `${id} stopped on ${node}`;
    const allowed = limitMs < startMs ? 'no fault hit that node' : `${toSeconds(limitMs - startMs)} are allowed`;
    return [`${stop} ${at(startMs)}, and was down for ${duration}; ${allowed}`];
  };
  const outages = ids.flatMap((id) => findOutages(runs, id, fromMs, toMs).map((outage) => ({ id, outage })));

  return {
    violations: [...doubleStarts, ...unannounced, ...outages.flatMap(({ id, outage }) => checkOutage(id, outage))],
    longestOutageMs: Math.max(0, ...outages.map(({ outage }) => outage.endMs - outage.startMs)),
    resets,
  };
}
