/** Says when the watchdog of a member resets it. Pure. */
import { PROXMOX_WATCHDOG } from '../../../agent/core/conf/watchdogs/proxmox-limits.ts';
import { findWatchdogStall } from '../../../agent/core/health/cluster/proxmox-node.ts';
import { statusOf } from '../../../agent/core/health/observation/observation.ts';
import type { ClusterMember } from '../api.ts';
import { expiringWatchdogOf } from './host-facts.ts';
import type { ReportedHost } from './host-report.ts';

type Reset = Pick<ClusterMember, 'hasVotes' | 'resetsAtMs'>;

/** softdog fires 10 s after the watchdog of Proxmox VE has expired (watchdog-mux.c). A node that answers much later was not reset. */
const OVERDUE_MS = 30_000;

/**
 * Neither sbd nor Proxmox VE resets a node that has had no quorum since its start (ever_had_quorum in sbd-pacemaker.c,
 * wait_for_agent_lock in LRM.pm). So the countdown begins only with a loss that this app has seen.
 */
export function resetOf(before: Reset | undefined, host: ReportedHost, nowMs: number): Reset {
  const { isLive, observation } = host;
  const known = before?.resetsAtMs;
  if (!isLive) return known !== undefined && nowMs < known ? { resetsAtMs: known } : {};
  // The watchdog of Proxmox VE is open only after HA has had quorum, so this needs no earlier observation.
  const stall = findWatchdogStall(observation);
  if (stall !== null) {
    const resetsAtMs = known ?? stall.sinceMs + PROXMOX_WATCHDOG.timeoutS * 1000;
    return nowMs > resetsAtMs + OVERDUE_MS ? {} : { resetsAtMs };
  }
  if (observation.engine.state === 'unreadable')
    return { hasVotes: before?.hasVotes === true, ...(known !== undefined && { resetsAtMs: known }) };
  const engine = statusOf(observation);
  const watchdog = expiringWatchdogOf(host);
  if (watchdog === null) {
    // A report may lack quorum for the sake of /etc/pve alone, which resets no node.
    const hasVotes =
      engine !== null && engine.state.kind !== 'down' && engine.quorum.totalVotes >= engine.quorum.quorum;
    return { hasVotes };
  }
  const resetsAtMs = known ?? (before?.hasVotes === true ? nowMs + watchdog.timeoutS * 1000 : null);
  return resetsAtMs === null || nowMs > resetsAtMs + OVERDUE_MS ? {} : { resetsAtMs };
}
