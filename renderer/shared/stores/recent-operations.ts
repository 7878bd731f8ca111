/** Says which operations the bar still shows. The log has all others. Pure. */
import type { OperationView } from '../../../electron/host/api.ts';

/** An operation leaves the bar this long after its end, in milliseconds. */
const STAYS_MS = { done: 60_000, cancelled: 60_000, failed: 10 * 60_000, running: Infinity } as const;

export interface Dated {
  readonly operation: Pick<OperationView, 'state'> &
    Partial<Pick<OperationView, 'clusterId' | 'isIncomplete' | 'kind' | 'title'>>;
  /** The time of its start, or of its latest outcome: the end of a trial comes after the end of its operation. */
  readonly newsMs: number;
}

export const leavesAtMs = ({ newsMs, operation }: Dated): number =>
  newsMs + STAYS_MS[operation.isIncomplete ? 'failed' : operation.state];

/** The operations whose purpose is a new version of corosync.conf. */
const WRITES_CONF = new Set<OperationView['kind'] | undefined>(['apply-conf', 'emergency-conf', 'live-change']);

/** A failure is outdated once a retry has succeeded, or a later change of the same corosync.conf. */
function isSuperseded({ newsMs, operation: failed }: Dated, all: readonly Dated[]): boolean {
  if ((failed.state !== 'failed' && !failed.isIncomplete) || !failed.clusterId) return false;
  return all.some(
    ({ newsMs: laterMs, operation: { clusterId, kind, state, title } }) =>
      laterMs > newsMs &&
      state === 'done' &&
      clusterId === failed.clusterId &&
      ((WRITES_CONF.has(kind) && WRITES_CONF.has(failed.kind)) || (kind === failed.kind && title === failed.title)),
  );
}

/** The newest news first, except that a success gives way to work that still runs. */
export function recent<One extends Dated>(all: readonly One[], nowMs: number): One[] {
  const staying = all
    .filter((one) => leavesAtMs(one) > nowMs && !isSuperseded(one, all))
    .reverse()
    .sort((a, b) => b.newsMs - a.newsMs);
  const running = staying.find(({ operation }) => operation.state === 'running');
  if (running === undefined || staying[0]?.operation.state !== 'done') return staying;
  return [running, ...staying.filter((one) => one !== running)];
}
