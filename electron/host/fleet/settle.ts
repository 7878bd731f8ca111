/**
 * When a ring breaks, its nodes notice one after the other. For some tenths of a second the most credible report may come
 * from a node that is alone, although the others still agree. A worse view is therefore shown only when no node contradicts
 * it, or when it lasts. Pure.
 */
import type { ClusterState } from '../api.ts';

/** How long a worse view that other nodes contradict is held back, in milliseconds. */
const HOLD_MS = 1000;
const SILENT_MS = 3000;

export interface Settling {
  readonly view: ClusterState;
  /** Since when a worse view is held back, in milliseconds; null while the newest view is shown. */
  readonly heldSinceMs: number | null;
}

/** After each change of the ring /etc/pve is read-only for a moment, until it is synchronized. */
const works = ({ reportedBy, engineState, quorum, writability }: ClusterState): boolean =>
  reportedBy !== null && engineState.kind === 'operational' && quorum.quorate && writability !== 'read-only';

/** `contradicted`: reachable nodes report different rings. */
export function settle(before: Settling | null, newest: ClusterState, contradicted: boolean, nowMs: number): Settling {
  const shown = { view: newest, heldSinceMs: null };
  if (before === null || !works(before.view) || works(newest)) return shown;
  const { reportedBy, engineState, quorum, asOfMs } = newest;
  // All nodes that answer say the same, and no new ring can change it soon.
  const isAgreed = reportedBy !== null && engineState.kind === 'operational' && !quorum.quorate && !contradicted;
  // No node has answered for some time: a connection that was lost a moment ago may be back at once.
  const isSilent = reportedBy === null && asOfMs !== null && nowMs - asOfMs >= SILENT_MS;
  const heldSinceMs = before.heldSinceMs ?? nowMs;
  return isAgreed || isSilent || nowMs - heldSinceMs >= HOLD_MS ? shown : { view: before.view, heldSinceMs };
}
