/** Says why a member does not take part, and when its watchdog resets it. Pure. */
import type { Departure, EngineStatus } from '../../../agent/core/engine/engine.ts';
import { STRAY_STATES } from '../../../agent/core/health/cluster/identify.ts';
import { PROXMOX_WATCHDOG } from '../../../agent/core/conf/watchdogs/proxmox-limits.ts';
import { findWatchdogStall } from '../../../agent/core/health/cluster/proxmox-node.ts';
import { statusOf } from '../../../agent/core/health/observation/observation.ts';
import type { HealthProblem } from '../../../agent/rpc/api.ts';
import type { ClusterMember, ConnectionState, MemberDown } from '../api.ts';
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

interface AbsentMember {
  /** When and why the member left, as another member reports it, by this computer's clock. */
  readonly left: Departure | null;
  readonly role?: MemberDown['role'] | undefined;
  /** The app's own connection to it; null when the host is not in the list. */
  readonly connection: ConnectionState | null;
  readonly agentFailed: boolean;
  /** The cluster runs without our agent, so that its absence on the host explains nothing. */
  readonly isAdopted?: boolean;
  readonly isPartial?: boolean;
  /** The report of its own agent, while it is connected. */
  readonly engine: EngineStatus | null;
  /** The fault that its agent has found, by this computer's clock; null when it has found nothing, or is older. */
  readonly trouble: HealthProblem | null;
}

/** Combines what the ring says with what this app sees itself, which is newer and says more. */
export function whyDown(member: AbsentMember): MemberDown {
  const { left, connection, engine, role, trouble } = member;
  const lostMs = connection?.kind === 'unreachable' ? connection.sinceMs : null;
  const ssh = engine !== null || connection?.kind === 'connected';
  return {
    sinceMs: left?.atMs ?? trouble?.sinceMs ?? lostMs,
    why: reasonOf(member),
    ssh,
    ...(role !== undefined && { role }),
  };
}

const whyUnheard = (port: number | null): string =>
  `SSH works, but the other nodes cannot reach it${port === null ? '' : ` on UDP port ${port}`}`;

function reasonOf({
  left,
  connection,
  agentFailed,
  isAdopted = false,
  isPartial,
  engine,
  role,
  trouble,
}: AbsentMember): string {
  if (role === 'unknown' && isPartial === true) return 'the files do not have its status';
  if (role === 'unknown')
    return engine === null ? 'no connected node can tell whether it is online' : 'Corosync is not responding';
  if (role !== undefined) return `the host is reachable, but ${STRAY_STATES[role]}`;
  // Trouble with its /etc/pve or its machine does not explain why a node is absent from the ring.
  if (trouble?.part === 'engine' || trouble?.part === 'ring') return trouble.reason;
  switch (engine?.state.kind) {
    case 'down':
      return engine.state.reason;
    case 'outdated':
      return 'it is waiting for the new corosync.conf';
    case 'forming':
    case 'operational':
      return whyUnheard(engine.port ?? null);
    case undefined:
  }
  if (connection?.kind === 'unreachable') return connection.refused === true ? 'SSH refused' : 'SSH is not responding';
  if (connection?.kind === 'connected' && agentFailed)
    return isAdopted
      ? 'SSH works, but the host does not report being a member of this cluster'
      : 'SSH works, but the agent on the host is not responding';
  return left?.reason ?? 'the other nodes cannot reach it';
}
