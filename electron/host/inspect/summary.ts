/** Summarizes a host without our agent for the page. The snapshot has the same fields for every host. Pure. */
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import { PROXMOX_WATCHDOG } from '../../../agent/core/conf/watchdogs/proxmox-limits.ts';
import { watchdogOfSbd } from '../../../agent/core/conf/watchdogs/self-fencing.ts';
import { faultsOf } from '../../../agent/core/health/cluster/nodes.ts';
import { healthProblemOf } from '../../../agent/core/health/node/reported.ts';
import type { Inspection } from '../../../agent/core/health/observation/inspection.ts';
import { valueOf } from '../../../agent/core/health/observation/observation.ts';
import { isFinished } from '../../../agent/core/health/observation/trial-state.ts';
import type { OpenApply, OpenFirewallChange } from '../../../agent/rpc/api.ts';
import type { ShownReport } from '../api.ts';

export function summarize(facts: Inspection): ShownReport {
  const { ha, observation, sbd, status } = facts;
  const standby = valueOf(observation.standby);
  const armedWatchdog = ha?.isWatchdogArmed === true ? PROXMOX_WATCHDOG : watchdogOfSbd(sbd);
  const lacksQuorum = status?.quorum.quorate === false && observation.engine.state !== 'unreadable';
  const trouble = healthProblemOf(faultsOf(observation).filter(({ part }) => part === 'files'));
  return {
    hostname: facts.hostname,
    agentVersion: '',
    os: valueOf(observation.system)?.os ?? '',
    supervision: facts.systemd ? 'systemd' : 'self',
    clockMs: facts.clockMs,
    addresses: facts.addresses.map((own) => ({ ...own, family: own.address.includes(':') ? 6 : 4 })),
    services: [],
    fileSystem: null,
    leftCluster: null,
    localConfigVersion: versionOf(facts.conf),
    rejectedConf: null,
    ...(standby !== null && { standby }),
    ...(armedWatchdog !== null && { armedWatchdog, ...(lacksQuorum && { watchdog: armedWatchdog }) }),
    apply: openApply(facts),
    firewallChange: openFirewallChange(facts),
    ...(trouble !== null && { trouble }),
  };
}

/** The trial on this host as the apply that it is part of; null when it is over. */
function openApply({ trial, uptime }: Inspection): OpenApply | null {
  if (trial?.decided !== 'open' || trial.meta.firewall !== undefined) return null;
  const { confirmWithinMs: _, ...meta } = trial.meta;
  return { ...meta, phase: trial.phase, remainingMs: Math.max(0, trial.deadline - uptime) * 1000 };
}

/** A trial of the firewall on this host, until the rules are kept or the old ones are back. */
function openFirewallChange({ trial, uptime }: Inspection): OpenFirewallChange | null {
  if (trial?.meta.firewall === undefined || trial.decided === 'confirmed') return null;
  const { id, author, leader, startedMs, firewall, warnings = [] } = trial.meta;
  const change = {
    id,
    author,
    leader,
    startedMs,
    paths: firewall.map(({ path }) => path),
    ...(warnings.length > 0 && { warnings }),
  };
  if (trial.decided === 'open') {
    const remainingMs = Math.max(0, trial.deadline - uptime) * 1000;
    return { ...change, phase: trial.phase === 'effect' ? 'load' : 'confirm', remainingMs };
  }
  return isFinished(trial) ? null : { ...change, phase: 'undo', remainingMs: null };
}
