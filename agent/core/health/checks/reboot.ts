/** The sixth check: each node would come back after a reboot. Its files, its host name and its units answer it. */
import { familyOf } from '../../conf/address.ts';
import { deviceOf } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { ADOPT_NODE_ADDRESS } from '../../conf/repair-advice.ts';
import type { Facts } from '../cluster/facts.ts';
import { namesOf } from '../cluster/hosts.ts';
import { listLiveNodes, listProxmoxNodes, type LiveNode } from '../cluster/live-nodes.ts';
import { haOf } from '../cluster/proxmox-ha.ts';
import { reportFault, type Fault } from '../faults/fault.ts';
import {
  checkOwnName,
  checkRingNames,
  CORRECT_HOSTS,
  HOST_RENAMED,
  isLoopback,
  OWN_NAME_FOREIGN,
  quoteLookup,
  resolverOf,
} from '../faults/names.ts';
import type { Finding, FixStep } from '../finding.ts';
import { shortName } from '../observation/configured-cluster.ts';
import { hasAgent, hasSystemd, isProxmox, runsPacemaker } from '../observation/host-state.ts';
import { hostnameOf, valueOf } from '../observation/observation.ts';
import { answerFor, type Probe } from './check.ts';
import { isForeignAddress, publishedAddressOf } from './management.ts';

export const NOT_ENABLED: Fault = {
  id: 'not-enabled',
  check: 'reboot',
  needs: [],
  severity: 'warning',
  impact: 'redundancy',
  during: ['membership', 'ha', 'host'],
  explanation: 'A service that the cluster needs does not start at boot on a node.',
};

/** The name by which the cluster software looks for this host. Pacemaker needs the host name only if the nodelist has no name for it. */
function findRequiredName({ nodeId, observation: host }: LiveNode): string | null {
  const { addresses = [], name = null } =
    valueOf(host.configured)?.members.find((node) => node.nodeId === nodeId) ?? {};
  if (hasAgent(host) || isProxmox(host)) return name;
  if (name !== null || addresses.some(({ address }) => familyOf(address) === null)) return null;
  return valueOf(host.pacemaker)?.nodes.find((node) => node.nodeId === nodeId)?.name ?? null;
}

function checkHostName(node: LiveNode): Finding[] {
  const { faults, name, observation: host } = node;
  const required = findRequiredName(node);
  if (required === null || faults.some(({ id }) => id === 'hostname')) return [];
  const differs = (other: string | null | undefined): other is string =>
    Boolean(other) && shortName(other ?? '').toLowerCase() !== shortName(required).toLowerCase();
  const current = hostnameOf(host);
  const atBoot = hasSystemd(host) ? valueOf(host.hostNames)?.atBoot : null;
  const atStart = isProxmox(host) ? valueOf(host.pmxcfsView)?.nodeName : null;
  const evidence = Object.entries({
    '"uname -n" prints': current,
    '/etc/hostname has': atBoot,
    '/etc/pve/.members has the nodename': atStart,
  })
    .filter(([, other]) => differs(other))
    .map(([source, other]) => ({ node: name, text: `${source} ${other}.` }));
  if (evidence.length === 0) return [];
  const needsRestart = differs(atStart) || (isProxmox(host) && host.pmxcfs.state === 'absent');
  const steps = [
    differs(current) || differs(atBoot)
      ? `Run "hostnamectl set-hostname ${required}" there, and make sure that /etc/hosts maps ${required} to its address.`
      : '',
    needsRestart ? `Restart the services that have the wrong name: "${RESTART_AFTER_RENAME}".` : '',
  ];
  const isActive = differs(current) || differs(atStart);
  const harm = hasAgent(host) || isProxmox(host) ? 'find its guests' : 'be the same node for Pacemaker';
  return [
    reportFault(HOST_RENAMED, {
      message: differs(current)
        ? `The host name of the node ${name} is ${current}, so it cannot ${harm}.`
        : differs(atStart)
          ? `The services on ${name} still run under the name ${atStart}, so it cannot ${harm}.`
          : `${name} would boot with the host name ${atBoot}, and could not ${harm}.`,
      severity: isActive ? 'error' : 'warning',
      nodes: [name],
      evidence,
      remedy: steps.join(' ').trim(),
    }),
  ];
}

const RESTART_AFTER_RENAME =
  'systemctl restart pve-cluster && systemctl try-restart pvedaemon pveproxy pvestatd pvescheduler pve-ha-crm pve-ha-lrm';

/** pmxcfs announces the first address of the host name that is no loopback (lookup_node_ip in src/pmxcfs/pmxcfs.c). */
function checkOwnAddress(facts: Facts, node: LiveNode): Finding[] {
  const { name, observation } = node;
  const resolver = resolverOf(node);
  const hostname = shortName(hostnameOf(observation));
  const address = resolver.resolved.get(hostname)?.find((found) => !isLoopback(found));
  if (address === undefined) return checkOwnName(resolver, hostname, observation.pmxcfs.state === 'absent');
  if (!isForeignAddress(facts, node, address)) return [];
  const isPublished = publishedAddressOf(node) === address;
  const harm = isPublished
    ? 'Migrations and consoles fail.'
    : 'After a restart of pve-cluster, migrations and consoles would fail.';
  return [
    reportFault(OWN_NAME_FOREIGN, {
      message: `${hostname} resolves to ${address} on ${name}, which is not an address of that node. ${harm}`,
      nodes: [name],
      evidence: [quoteLookup(resolver, hostname)],
      remedy: isPublished ? `${CORRECT_HOSTS} Then ${ADOPT_NODE_ADDRESS}` : CORRECT_HOSTS,
    }),
  ];
}

function checkNames(facts: Facts, live: readonly LiveNode[]): Finding[] {
  const addresses = live
    .flatMap(({ observation }) => valueOf(observation.configured)?.members ?? [])
    .flatMap((node) => node.addresses);
  const ringNames = [...new Set(addresses.map(({ address }) => address))].filter((word) => familyOf(word) === null);
  const isReported = (name: string, id: string): boolean =>
    live.some((node) => node.name === name && node.faults.some((fault) => fault.id === id));
  return [
    ...live.flatMap(checkHostName),
    ...checkRingNames(live.map(resolverOf), ringNames, isReported),
    ...listProxmoxNodes(facts).flatMap((node) => checkOwnAddress(facts, node)),
  ];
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
    const usesHa = hasAgent(node.observation) && runsPacemaker(node.observation);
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
    return reportFault(NOT_ENABLED, {
      message: `${listed(units)} would not start on ${node.name} after a reboot.`,
      nodes: [node.name],
      evidence: units.map((unit) => ({
        node: node.name,
        text: `"systemctl is-enabled ${unit}" prints ${bootOf(node, unit)}.`,
      })),
      remedy: { text: 'Enabling a service does not start or restart it.', steps: listEnableSteps(node, units) },
    });
  });
}

/** faults/conf-files.ts and keys.ts read the files. */
const isVerified = ({ observation: { diskConf, hostNames, keyDigest, units } }: LiveNode): boolean =>
  [diskConf, hostNames, keyDigest, units].every((fact) => fact !== undefined && fact.state !== 'unreadable');

export const probeReboot: Probe = (facts) => {
  const live = listLiveNodes(facts);
  const main = findMainUnit(live);
  const verified = namesOf(live.filter(isVerified));
  const isManual = isStartedByHand(live, main);
  return [
    ...checkNames(facts, live),
    ...(isManual ? [] : checkUnits(live, main)),
    ...answerFor('reboot', 'yes', isManual ? [] : verified),
    ...answerFor('reboot', 'off', isManual && main === 'corosync' ? verified : [], 'No node starts Corosync at boot.'),
    ...answerFor(
      'reboot',
      'unknown',
      namesOf(facts.nodes).filter((name) => !verified.includes(name)),
    ),
  ];
};
