/** Our agent keeps its own record of a standby, but somebody may begin or end one with a tool of Pacemaker. Pacemaker is right. Pure. */
import type { NodeStandby, PacemakerStatus } from '../observation/observation.ts';

/** `isChanging`: a rolling run records the standby before it drains the node, so the two differ during a change. */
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
