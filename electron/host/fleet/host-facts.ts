/** Facts that our agent reports, and that follow from the observation on any other host. Pure. */
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import type { ArmedWatchdog } from '../../../agent/core/health/cluster/facts.ts';
import { faultsOf } from '../../../agent/core/health/cluster/nodes.ts';
import { healthProblemOf, type HealthProblem } from '../../../agent/core/health/node/reported.ts';
import { hasLocalPmxcfs } from '../../../agent/core/health/observation/host-state.ts';
import { statusOf, valueOf, type Observation } from '../../../agent/core/health/observation/observation.ts';
import { isFinished, type TrialState } from '../../../agent/core/health/observation/trial-state.ts';
import { armedWatchdogOf } from '../../../agent/core/health/observation/watchdog.ts';
import type { OpenApply, OpenFirewallChange } from '../../../agent/rpc/api.ts';
import type { ReportedHost } from './host-report.ts';

type Host = Pick<ReportedHost, 'observation' | 'report'>;

export const diskVersionOf = ({ observation, report }: Host): number | null =>
  report === null ? versionOf(valueOf(observation.diskConf)) : report.localConfigVersion;

export const troubleOn = ({ observation, report }: Host): HealthProblem | null =>
  report === null
    ? healthProblemOf(faultsOf(observation).filter(({ part }) => part === 'files'))
    : (report.trouble ?? null);

/** The armed watchdog of a node that is known to lack quorum. */
export function expiringWatchdogOf(host: Host): ArmedWatchdog | null {
  const { observation, report } = host;
  if (report !== null) return report.watchdog ?? null;
  const lacksQuorum = statusOf(observation)?.quorum.quorate === false && observation.engine.state !== 'unreadable';
  // In local mode, the lock of HA does not depend on the quorum.
  return lacksQuorum && !hasLocalPmxcfs(observation) ? (armedWatchdogOf(observation) ?? null) : null;
}

/** A rollback timer counts the seconds since the boot. */
const remainingMsOf = ({ deadline }: TrialState, { clock }: Observation): number =>
  Math.max(0, deadline - Math.floor(valueOf(clock)?.uptimeS ?? 0)) * 1000;

/** The apply that is on trial on this host; null when it is over. */
export function openApplyOf({ observation, report }: Host): OpenApply | null {
  if (report !== null) return report.apply;
  const trial = valueOf(observation.trial);
  if (trial?.decided !== 'open' || trial.meta.firewall !== undefined) return null;
  const { confirmWithinMs: _, ...meta } = trial.meta;
  return { ...meta, phase: trial.phase, remainingMs: remainingMsOf(trial, observation) };
}

/** A trial of the firewall on this host, until the rules are kept or the old ones are back. */
export function openFirewallChangeOf({ observation, report }: Host): OpenFirewallChange | null {
  if (report !== null) return report.firewallChange ?? null;
  const trial = valueOf(observation.trial);
  if (trial?.meta.firewall === undefined || trial.decided === 'confirmed') return null;
  const { id, author, leader, startedMs, firewall, warnings = [] } = trial.meta;
  const paths = firewall.map(({ path }) => path);
  const change = { id, author, leader, startedMs, paths, ...(warnings.length > 0 && { warnings }) };
  if (trial.decided !== 'open') return isFinished(trial) ? null : { ...change, phase: 'undo', remainingMs: null };
  return {
    ...change,
    phase: trial.phase === 'effect' ? 'load' : 'confirm',
    remainingMs: remainingMsOf(trial, observation),
  };
}
