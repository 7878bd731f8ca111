/** Our agent keeps its own record of a standby, but somebody may begin or end one with a tool of Pacemaker. Pacemaker then decides. Pure. */
import type { NodeStandby, PacemakerStatus } from '../observation/observation.ts';

/**
 * Returns the nodes in standby. While a change is running (`isChanging`), only the agent's record counts, because a rolling update
 * writes that record before it sets the standby in Pacemaker.
 */
export function reconcileStandby(
  recorded: readonly NodeStandby[],
  status: PacemakerStatus | null,
  isChanging: boolean,
): readonly NodeStandby[] {
  if (status === null || status.dc === null || isChanging) return recorded;
  const idsIn = (wanted: string): number[] =>
    status.nodes.flatMap(({ nodeId, state }) => (state === wanted && nodeId !== null ? nodeId : []));
  // The agent sets no standby in a Pacemaker that is paused or has no resources.
  const ended = status.isPaused || status.resources.length === 0 ? [] : idsIn('online');
  const unrecorded = idsIn('standby').filter((id) => !recorded.some(({ nodeId }) => nodeId === id));
  return [
    ...recorded.filter(({ nodeId }) => !ended.includes(nodeId)),
    ...unrecorded.map((nodeId) => ({ nodeId, sinceMs: null, by: null, isForeign: true })),
  ];
}
