/** Tells which run of a cluster the page shows, and whether that explains the cluster's state. */
import { ref } from 'vue';
import { isWorse } from '../../../agent/core/health/checks/membership.ts';
import { isUnderWay } from '../../../agent/core/rolling/run.ts';
import type { ClusterView, RollingView } from '../../../electron/host/api.ts';

/** A run takes nodes and their links away on purpose. A failed node, a risk and a lost quorum still give an alarm. */
export const isAsPlanned = ({ health, rolling }: Pick<ClusterView, 'health' | 'rolling'>): boolean =>
  isUnderWay(rolling?.run ?? null) && (rolling?.isSettling === true || !isWorse(health.level, 'notice'));

export const listOffline = ({ members }: Pick<ClusterView, 'members'>): string[] =>
  members.flatMap(({ name, state }) => (state === 'absent' ? name : []));

/** The result of a run that ended in the night is still there in the morning. The log of tasks keeps it for longer. */
const SHOWN_MS = 24 * 3_600_000;
const KEY = 'ringmaster.rolling.closed';
const REMEMBERED = 20;

const closed = ref(localStorage.getItem(KEY)?.split(' ') ?? []);

export function shownRun({ rolling }: Pick<ClusterView, 'rolling'>): RollingView | null {
  if (rolling === undefined) return null;
  const { id, outcome } = rolling.run;
  return outcome === null || (Date.now() - outcome.atMs < SHOWN_MS && !closed.value.includes(id)) ? rolling : null;
}

export function closeRun(id: string): void {
  closed.value = [id, ...closed.value].slice(0, REMEMBERED);
  localStorage.setItem(KEY, closed.value.join(' '));
}
