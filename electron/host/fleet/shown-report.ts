/** Fills the field `report` of a host in the snapshot, which has the same form for every host. Pure. */
import { armedWatchdogOf } from '../../../agent/core/health/observation/watchdog.ts';
import { addressesOf, clockOf, hasSystemd } from '../../../agent/core/health/observation/host-state.ts';
import { hostnameOf, valueOf, type Observation } from '../../../agent/core/health/observation/observation.ts';
import type { NodeReport } from '../../../agent/rpc/api.ts';
import type { ShownReport } from '../api.ts';
import { diskVersionOf, expiringWatchdogOf, openApplyOf, openFirewallChangeOf, troubleOn } from './host-facts.ts';

export const shownReport = ({
  guests: _,
  engine: __,
  findings: ___,

  ...own
}: NodeReport): ShownReport => own;

export function showObservation(observation: Observation): ShownReport {
  const host = { observation, report: null };
  const standby = valueOf(observation.standby);
  const armedWatchdog = armedWatchdogOf(host.observation) ?? null;
  const watchdog = expiringWatchdogOf(host);
  const trouble = troubleOn(host);
  return {
    hostname: hostnameOf(observation),
    agentVersion: '',
    os: valueOf(observation.system)?.os ?? '',
    supervision: hasSystemd(observation) ? 'systemd' : 'self',
    clockMs: clockOf(observation),
    addresses: addressesOf(observation).map((own) => ({ ...own, family: own.address.includes(':') ? 6 : 4 })),
    services: [],
    fileSystem: null,
    leftCluster: null,
    localConfigVersion: diskVersionOf(host),
    rejectedConf: null,
    ...(standby !== null && { standby }),
    ...(armedWatchdog !== null && { armedWatchdog }),
    ...(watchdog !== null && { watchdog }),
    apply: openApplyOf(host),
    firewallChange: openFirewallChangeOf(host),
    ...(trouble !== null && { trouble }),
  };
}
