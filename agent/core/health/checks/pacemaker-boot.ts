/** A part of the sixth check: Pacemaker starts at boot, unless the administrator starts the cluster by hand. Pure. */
import type { Facts } from '../cluster/facts.ts';
import { hasAgent, hasSystemd, runsPacemaker } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import { namesOf } from '../cluster/hosts.ts';
import { onNodes, reportFault } from '../faults/fault.ts';
import type { Probe } from './answers.ts';
import { HA_NOT_ENABLED, NOT_ENABLED } from './reboot.ts';

/** The unit of Pacemaker starts Corosync, so crmsh enables only that one. */
function listBootStates({ nodes }: Facts) {
  const live = nodes.flatMap(({ host, name }) => (host?.isLive === true ? { name, host: host.observation } : []));
  // A node on which it is disabled may not run it for that very reason.
  if (!live.some(({ host }) => runsPacemaker(host))) return [];
  return live.flatMap(({ host, name }) => {
    const { corosync, pacemaker } = valueOf(host.units) ?? {};
    if (pacemaker === undefined || !hasSystemd(host) || hasAgent(host)) return [];
    return { name, boot: pacemaker.boot, startsCorosync: corosync?.boot === 'enabled' };
  });
}

export const probePacemakerBoot: Probe = (facts) => {
  const states = listBootStates(facts);
  const enabled = states.filter(({ boot }) => boot === 'enabled');
  const disabled = states.filter(({ boot }) => boot === 'disabled');
  if (enabled.length === 0) {
    const message = 'The cluster services are disabled at boot. After a reboot or a fencing, you must start them.';
    return disabled.length === 0 ? [] : [{ check: 'reboot', answer: 'off', subjects: namesOf(disabled), message }];
  }
  const fault = disabled.every(({ startsCorosync }) => startsCorosync) ? HA_NOT_ENABLED : NOT_ENABLED;
  return onNodes(disabled, (names) => ({
    message: `Pacemaker does not start at boot on ${names}, although it does on the other nodes.`,
    summary: `Pacemaker is disabled at boot on ${names}`,
    evidence: disabled.map(({ name }) => ({ node: name, text: 'pacemaker.service is disabled.' })),
    remedy: {
      text: `If you start the cluster by hand, disable Pacemaker on all nodes. Otherwise enable it on ${names}.`,
      commands: ['systemctl enable pacemaker'],
    },
  })).map((found) => reportFault(fault, found));
};
