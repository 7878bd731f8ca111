/** Decides which changes and results the bar below the page shows. It is the only place of a result, and Activity has all others. Pure. */
import { isExclusive } from '../../../agent/core/guard/running-change.ts';
import { restWords } from '../../../agent/core/rolling/words.ts';
import type { ClusterView, OperationView, ShutdownView, Snapshot } from '../../../electron/host/api.ts';

type State = Pick<Snapshot, 'clusters' | 'operations' | 'shutdowns'>;

export interface Notice {
  readonly operation: OperationView;
  /** The time of its start, or of its latest outcome: the end of a trial comes after the end of its steps. */
  readonly newsMs: number;
}

const MINUTE_MS = 60_000;
const STAYS_MS = { done: MINUTE_MS, cancelled: MINUTE_MS, failed: 10 * MINUTE_MS, running: Infinity } as const;
/** These changes often end while nobody looks, so their result is still there in the morning. */
const UNATTENDED = new Set<OperationView['kind']>(['drill', 'rolling', 'shut-down-cluster']);
const UNATTENDED_MS = 24 * 60 * MINUTE_MS;
/** The health of a cluster lags this far behind the end of a repair. */
const SETTLE_MS = 5_000;

function toRunOperation({ id: clusterId, name, rolling }: ClusterView): OperationView | [] {
  if (rolling === undefined) return [];
  const { id, kind, notes, outcome, startedMs } = rolling.run;
  return {
    id,
    clusterId,
    kind: 'rolling',
    title: `Rolling ${kind} of ${name}`,
    state: 'done',
    result: `${name}: ${restWords(rolling.run)}`,
    ...(notes.length > 0 && { isIncomplete: true }),
    ...(outcome === null && { isOpen: true }),
    error: null,
    cancellable: false,
    canRetry: false,
    hostIds: [],
    steps: [],
    startedMs,
    endedMs: outcome?.atMs ?? null,
  };
}

/** The steps of a shutdown only hand it to the nodes. Its result is that of the start. */
function withShutdownResult(operation: OperationView, shutdowns: readonly ShutdownView[]): OperationView {
  const view = shutdowns.find(({ id }) => id === operation.id);
  if (view?.phase !== 'started' && view?.phase !== 'undone') return operation;
  return {
    ...operation,
    title: `Shutdown of ${view.cluster}`,
    state: 'done',
    result: `${view.title} ${view.detail}`,
    ...(view.needsAttention && { isIncomplete: true }),
  };
}

/** The operations, and the last rolling run of each cluster in the form of one. */
export const listChanges = ({ clusters, operations, shutdowns = [] }: State): OperationView[] => [
  ...operations.map((operation) => withShutdownResult(operation, shutdowns)),
  ...clusters.flatMap(toRunOperation),
];

export function leavesAtMs({ newsMs, operation: { isIncomplete, kind, state } }: Notice): number {
  const staysMs = STAYS_MS[isIncomplete ? 'failed' : state];
  return newsMs + (UNATTENDED.has(kind) ? Math.max(staysMs, UNATTENDED_MS) : staysMs);
}

/** A newer change of the cluster replaces a result. Work on guests replaces only the result of the same work. */
function isReplaced({ newsMs, operation: ended }: Notice, changes: readonly OperationView[]): boolean {
  if (ended.state === 'running') return false;
  return changes.some(
    (later) =>
      later !== ended &&
      later.clusterId === ended.clusterId &&
      later.startedMs > Math.min(newsMs, ended.endedMs ?? newsMs) &&
      ((later.clusterId !== null && isExclusive(later)) || (later.kind === ended.kind && later.title === ended.title)),
  );
}

/** The result is about a fault that the cluster still has. Its advice will be wrong once the cluster is healthy. */
export const awaitsRecovery = ({ newsMs, operation }: Notice, { health }: ClusterView, nowMs: number): boolean =>
  operation.state !== 'running' &&
  (operation.kind === 'repair' || (operation.isIncomplete === true && operation.kind !== 'rolling')) &&
  !health.isSound &&
  nowMs - newsMs >= SETTLE_MS;

/**
 * The newest news comes first, except that a success gives way to work that still runs. A trial, a rolling run and a shutdown have
 * their own place while they are open. `changes` includes those whose notice was closed.
 */
export function listShown(notices: readonly Notice[], changes: readonly OperationView[], nowMs: number): Notice[] {
  const staying = notices
    .filter(({ operation }) => operation.state !== 'done' || operation.isOpen !== true)
    .filter((notice) => leavesAtMs(notice) > nowMs && !isReplaced(notice, changes))
    .reverse()
    .sort((a, b) => b.newsMs - a.newsMs);
  const running = staying.find(({ operation }) => operation.state === 'running');
  if (running === undefined || staying[0]?.operation.state !== 'done') return staying;
  return [running, ...staying.filter((notice) => notice !== running)];
}
