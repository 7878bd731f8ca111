/** The sixth check: each node would come back after a reboot. It reads the files, the host name and the units of each node. */
import { familyOf } from '../../conf/address.ts';
import { deviceOf } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import type { Facts } from '../cluster/facts.ts';
import { namesOf } from '../cluster/hosts.ts';
import { listLiveNodes, type LiveNode } from '../cluster/live-nodes.ts';
import { haOf } from '../cluster/proxmox-ha.ts';
import { reportFault, type Fault } from '../faults/fault.ts';
import { checkRingNames, resolverOf } from '../faults/names.ts';
import type { Finding, FixStep } from '../finding.ts';
import { hasAgent, hasSystemd, isProxmox, runsPacemaker } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import { answerFor, type Probe } from './answers.ts';
import { checkOwnNames } from './own-names.ts';
import type { NodeFindingId } from '../finding-ids.ts';

export const NOT_ENABLED: Fault = {
  id: 'not-enabled',
  check: 'reboot',
  needs: [],
  severity: 'warning',
  impact: 'redundancy',
  during: ['membership', 'ha', 'host'],
  explanation: 'A service that the cluster needs does not start at boot on a node.',
  fixSummary: '*Repair* enables the service, which does not start or restart it.',
};

export const HA_NOT_ENABLED: Fault = {
  ...NOT_ENABLED,
  id: 'ha-not-enabled',
  releasedId: 'not-enabled',
  explanation: 'A node would rejoin the cluster after a reboot, but its HA service does not start at boot.',
};

const HA_UNITS = ['pacemaker', 'pve-ha-crm', 'pve-ha-lrm', 'watchdog-mux'];

function checkNames(facts: Facts, live: readonly LiveNode[]): Finding[] {
  const addresses = live
    .flatMap(({ observation }) => valueOf(observation.configured)?.members ?? [])
    .flatMap((node) => node.addresses);
  const ringNames = [...new Set(addresses.map(({ address }) => address))].filter((word) => familyOf(word) === null);
  const isReported = (name: string, id: string): boolean =>
    live.some((node) => node.name === name && node.faults.some((fault) => fault.id === id));
  return [...checkOwnNames(facts), ...checkRingNames(live.map(resolverOf), ringNames, isReported)];
}

const bootOf = ({ observation }: LiveNode, unit: string): string => valueOf(observation.units)?.[unit]?.boot ?? '';

/** The unit that brings up the others. On Proxmox VE, pveproxy wants pve-cluster, which wants Corosync, so neither needs to be enabled. */
function findMainUnit(live: readonly LiveNode[]): string | null {
  if (live.some(({ observation }) => hasAgent(observation))) return 'ringmaster-pmxcfs';
  if (live.some(({ observation }) => isProxmox(observation))) return null;
  return live.some(({ observation }) => runsPacemaker(observation)) ? 'pacemaker' : 'corosync';
}

/** Many administrators start the cluster by hand after a fencing, and pcs does not enable it by default. */
const isStartedByHand = (live: readonly LiveNode[], unit: string | null): boolean =>
  (unit === 'pacemaker' || unit === 'corosync') && live.every((node) => bootOf(node, unit) === 'disabled');

function listEnableSteps(node: LiveNode, units: readonly string[]): FixStep[] {
  const masked = units.filter((unit) => bootOf(node, unit) === 'masked');
  const enable = hasSystemd(node.observation)
    ? `systemctl enable ${units.join(' ')}`
    : units.map((unit) => `update-rc.d ${unit} defaults && update-rc.d ${unit} enable`).join(' && ');
  const unmask = {
    node: node.name,
    title: `Unmask ${listed(masked)}`,
    command: `systemctl unmask ${masked.join(' ')}`,
  };
  return [
    ...(masked.length > 0 ? [unmask] : []),
    { node: node.name, title: `Start ${listed(units)} at boot`, command: enable },
  ];
}

function checkUnits(live: readonly LiveNode[], main: string | null): Finding[] {
  const hasHaGuests = live.some((node) =>
    Object.values(haOf(node)?.requested ?? {}).some((state) => state !== 'ignored'),
  );
  const listMissing = (node: LiveNode): string[] => {
    const conf = valueOf(node.observation.diskConf);
    const hasQDevice = conf !== null && !hasAgent(node.observation) && deviceOf(conf) !== null;
    const usesHa = hasAgent(node.observation) && live.some(({ observation }) => runsPacemaker(observation));
    // pacemaker-boot.ts answers for Pacemaker on other clusters.
    const needed = [
      main === null || main === 'pacemaker' ? [] : main,
      hasQDevice ? 'corosync-qdevice' : [],
      hasHaGuests ? 'pve-ha-lrm' : [],
      usesHa ? 'pacemaker' : [],
    ].flat();
    // pve-ha-lrm wants these two, so only a mask keeps them down. faults/services.ts reports the masks of the others.
    const masked = hasHaGuests
      ? ['pve-ha-crm', 'pve-ha-lrm', 'watchdog-mux'].filter((unit) => bootOf(node, unit) === 'masked')
      : [];
    // systemd calls a disabled unit indirect while it has an alias, as ringmaster-pmxcfs has.
    return [...needed.filter((unit) => /^(disabled|enabled-runtime|indirect)$/.test(bootOf(node, unit))), ...masked];
  };
  return live.flatMap((node) => {
    const units = listMissing(node);
    if (units.length === 0) return [];
    return reportFault(units.every((unit) => HA_UNITS.includes(unit)) ? HA_NOT_ENABLED : NOT_ENABLED, {
      message: `${listed(units)} would not start on ${node.name} after a reboot.`,
      nodes: [node.name],
      evidence: units.map((unit) => ({
        node: node.name,
        text: `"systemctl is-enabled ${unit}" prints ${bootOf(node, unit)}.`,
      })),
      remedy: {
        text: 'Enable the services at boot. This does not start or restart them.',
        steps: listEnableSteps(node, units),
      },
    });
  });
}

/** A node passes only if these facts were read. faults/conf-files.ts and faults/keys.ts report the faults in the files. */
const isVerified = ({ observation: { diskConf, hostNames, keyDigest, units } }: LiveNode): boolean =>
  [diskConf, hostNames, keyDigest, units].every((fact) => fact !== undefined && fact.state !== 'unreadable');

/** The faults that a node reports while one of its programs exits at each start, or has yet to start. */
const FAILED_STARTS: readonly NodeFindingId[] = ['database-damaged', 'failed', 'starting', 'not-mounted', 'port-taken'];

/** Nobody knows whether a failed service would start after a reboot. A service that was only stopped does start again. */
function hasFailedService({ faults, observation }: LiveNode): boolean {
  if (hasAgent(observation)) return faults.some(({ id }) => FAILED_STARTS.includes(id));
  return ['corosync', 'pve-cluster', 'pacemaker'].some(
    (unit) => valueOf(observation.units)?.[unit]?.state === 'failed',
  );
}

export const probeReboot: Probe = (facts) => {
  const live = listLiveNodes(facts);
  const main = findMainUnit(live);
  const failed = namesOf(live.filter(hasFailedService));
  const verified = namesOf(live.filter(isVerified)).filter((name) => !failed.includes(name));
  const isManual = isStartedByHand(live, main);
  return [
    ...checkNames(facts, live),
    ...(isManual ? [] : checkUnits(live, main)),
    ...answerFor('reboot', 'yes', isManual ? [] : verified),
    ...answerFor('reboot', 'off', isManual && main === 'corosync' ? verified : [], 'No node starts Corosync at boot.'),
    ...answerFor('reboot', 'unknown', failed, 'A cluster service has failed, or has not started.'),
    ...answerFor(
      'reboot',
      'unknown',
      namesOf(facts.nodes).filter((name) => !verified.includes(name) && !failed.includes(name)),
    ),
  ];
};
