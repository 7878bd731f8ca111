/** Rules for hosts on which a program does not run, and for those of which something is unknown. */
import { deviceOf } from '../../conf/index.ts';
import { listed } from '../../conf/named-node.ts';
import { USE_REPAIR } from '../../conf/repair-advice.ts';
import { finding, type Rule } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import { describeCorrection, describeFirstError, findOutdatedNodes, hasInvalidCopy } from './conf-faults.ts';
import type { Facts } from './facts.ts';
import { answering, inspected, type InspectedHost } from './inspected.ts';
import { strandedOf } from './stranded.ts';

const stranded: Rule<Facts> = (facts) =>
  strandedOf(answering(facts)).map(({ node: { name }, nodeId, source, version, hasMoved, clusterVersion }) => {
    const message = `${name} cannot rejoin the cluster: it has version ${version} of corosync.conf, and the cluster has version ${clusterVersion}.`;
    const loaded = source.facts.cmap.get('totem.config_version');
    // A reload fails where an address has changed. A restart of this node alone then does not bring it back.
    const canRejoin = !hasMoved || loaded === undefined || Number(loaded) >= clusterVersion;
    return finding('stranded', 'error', message, {
      nodes: [name],
      evidence: [
        { node: name, text: `/etc/corosync/corosync.conf has config_version ${version}.` },
        {
          node: source.name,
          text: `The node has quorum, and /etc/pve/corosync.conf has config_version ${clusterVersion}.`,
        },
      ],
      remedy: canRejoin
        ? {
            text: 'Copy the cluster’s corosync.conf to the node and restart Corosync. The node then starts its guests that are set to start at boot.',
            action: { kind: 'bring-back', nodeId, name },
          }
        : `Corosync on ${source.name} still uses the old address of ${name}. ${USE_REPAIR} By hand: if HA is in use, disarm it first. Copy /etc/pve/corosync.conf from ${source.name} to /etc/corosync/corosync.conf on ${name}. Run "systemctl restart corosync" on that node, and then on every other node.`,
    });
  });

/** Advises a plain start only where nothing is known to prevent it. */
function describeStart(facts: Facts, host: InspectedHost): string {
  const { conf, major, systemd } = host.facts;
  const outdated = findOutdatedNodes(facts);
  if (outdated?.names.includes(host.name) === true)
    return `corosync.conf differs from the cluster’s version. ${outdated.remedy}`;
  if (hasInvalidCopy(host.facts)) return `corosync.conf is invalid. ${describeCorrection(facts, host)}`;
  const error = major === 3 && conf !== null ? describeFirstError(conf) : null;
  if (error !== null) return `corosync.conf has an error in ${error} ${describeCorrection(facts, host)}`;
  return systemd
    ? 'Check "journalctl -b -u corosync" on the affected nodes, then run "systemctl start corosync".'
    : 'Start Corosync on the affected nodes: service corosync start.';
}

const corosyncStopped: Rule<Facts> = (facts) => {
  const hosts = answering(facts).filter(({ facts: host }) => !host.running.corosync && !host.isRunningUnknown);
  // A start of Corosync does not help a stranded node.
  const lost = hosts.length === 0 ? [] : strandedOf(answering(facts)).map(({ node }) => node.name);
  const stopped = hosts.filter(({ name }) => !lost.includes(name));
  return [...Map.groupBy(stopped, (host) => describeStart(facts, host))].map(([remedy, some]) => {
    const nodes = some.map(({ name }) => name);
    const evidence = nodes.map((node) => ({ node, text: 'No corosync process was found.' }));
    return finding('stopped', 'error', `Corosync is not running on ${listed(nodes)}.`, { nodes, evidence, remedy });
  });
};

/** Pacemaker lists such a node as pending, and recovers nothing that ran there. */
export const pacemakerStopped: Rule<Facts> = (facts) => {
  const hosts = answering(facts).filter((host) => host.facts.manager !== 'proxmox');
  // The package alone does not make a Pacemaker cluster.
  if (!hosts.some((host) => host.facts.running.pacemaker || valueOf(host.facts.observation.cib)?.hasResources === true))
    return [];
  const stopped = hosts.flatMap(({ facts: { isRunningUnknown, manager, running }, name, nodeId }) => {
    const node = facts.cluster.nodes.find((member) => member.nodeId === nodeId);
    const isStopped = manager === 'pacemaker' && running.corosync && !running.pacemaker && !isRunningUnknown;
    return isStopped && node !== undefined && node.isChanging !== true ? { name, inStandby: node.inStandby } : [];
  });
  if (stopped.length === 0) return [];
  const nodes = stopped.map(({ name }) => name);
  const severity = stopped.every(({ inStandby }) => inStandby === true) ? 'warning' : 'error';
  const message = `Pacemaker is not running on ${listed(nodes)}. Resources cannot run there, and failover may be blocked.`;
  const evidence = nodes.map((node) => ({ node, text: 'corosync is running, but pacemakerd is not.' }));
  const remedy = 'Check "journalctl -b -u pacemaker" on the affected nodes, then run "systemctl start pacemaker".';
  return [finding('pacemaker-stopped', severity, message, { nodes, evidence, remedy })];
};

const PVE_CLUSTER_ADVICE = 'Check "journalctl -b -u pve-cluster" on that node, then run "systemctl start pve-cluster".';

const treeNotMounted: Rule<Facts> = (facts) =>
  answering(facts)
    .filter(({ facts: { manager, observation } }) => manager === 'proxmox' && observation.pmxcfs.state === 'absent')
    .map(({ name }) => {
      const message = `/etc/pve is not mounted on ${name}: pve-cluster is not running. No guest can be started or changed there.`;
      const evidence = [{ node: name, text: 'No running pmxcfs serves /etc/pve.' }];
      return finding('no-tree', 'error', message, { nodes: [name], evidence, remedy: PVE_CLUSTER_ADVICE });
    });

/** Root's authorized_keys is a link into /etc/pve, so the app is often locked out of such a node. */
const treeNotSeen: Rule<Facts> = ({ nodes }) =>
  nodes
    .filter(({ faults, host, storeFault }) => host?.isLive !== true && faults[0]?.part === 'files' && !storeFault)
    .map(({ name }) =>
      finding('no-tree', 'error', `pve-cluster is not running on ${name}, or has not joined the cluster.`, {
        nodes: [name],
        evidence: [{ node: name, text: '/etc/pve/.members on the other nodes lists it with "online": 0.' }],
        remedy: `Log in with root's password, because its SSH keys are in /etc/pve. ${PVE_CLUSTER_ADVICE}`,
      }),
    );

/** Only on Proxmox VE: elsewhere the package often is installed with the others, and its service fails at every boot. */
const qdeviceLeftover: Rule<Facts> = (facts) => {
  const nodes = answering(facts).flatMap(({ facts: { conf, manager, observation }, name }) => {
    const hasFailed = valueOf(observation.units)?.['corosync-qdevice']?.state === 'failed';
    return manager === 'proxmox' && hasFailed && conf !== null && deviceOf(conf) === null ? name : [];
  });
  if (nodes.length === 0) return [];
  const message = `corosync-qdevice.service has failed on ${listed(nodes)}, and corosync.conf has no QDevice.`;
  const remedy = `A QDevice was only half removed, or never set up. ${USE_REPAIR} By hand: run "systemctl disable corosync-qdevice" and "systemctl reset-failed corosync-qdevice" there.`;
  return [finding('qdevice-leftover', 'warning', message, { nodes, remedy })];
};

/** A masked service keeps running, so nothing else shows that it cannot start again. */
const maskedServices: Rule<Facts> = (facts) => {
  const masked = answering(facts).flatMap(({ facts: { conf, manager, observation, running }, name }) => {
    const isNeeded = {
      corosync: true,
      'corosync-qdevice': conf !== null && deviceOf(conf) !== null,
      pacemaker: running.pacemaker || (manager === 'pacemaker' && valueOf(observation.cib)?.hasResources === true),
      'pve-cluster': manager === 'proxmox',
    };
    const units = valueOf(observation.units) ?? {};
    return Object.entries(isNeeded).flatMap(([unit, is]) =>
      is && units[unit]?.boot.startsWith('masked') === true ? { name, unit } : [],
    );
  });
  return [...Map.groupBy(masked, ({ unit }) => unit)].map(([unit, some]) => {
    const nodes = some.map(({ name }) => name);
    return finding('masked', 'warning', `${unit}.service is masked on ${listed(nodes)}, so systemd cannot start it.`, {
      nodes,
      remedy: `${USE_REPAIR} By hand: run "systemctl unmask ${unit}" and "systemctl unmask --runtime ${unit}" there.`,
    });
  });
};

const gaps: Rule<Facts> = (facts) =>
  inspected(facts).flatMap(({ name, isLive, facts: own }) => {
    const nodes = [name];
    if (!isLive)
      return finding('unreachable', 'info', `${name} is unreachable. Its last known state is shown.`, { nodes });
    if (own.gaps.length === 0 || !own.running.corosync) return [];
    return finding('gaps', 'info', `${name} returned incomplete data: ${own.gaps.join(' ')}`, { nodes });
  });

const notCompared: Rule<Facts> = (facts) => {
  const nodes = facts.nodes.flatMap(({ entry, host, name, state }) =>
    host === undefined && (entry === undefined || state === 'member') ? name : [],
  );
  if (!facts.hasHostList || nodes.length === 0 || inspected(facts).length === 0) return [];
  const message = `${listed(nodes)} ${nodes.length === 1 ? 'is' : 'are'} not connected to this app, so files and versions there are not compared.`;
  const remedy = 'Add these nodes as hosts to monitor them and to make cluster changes.';
  return [finding('unseen', 'info', message, { nodes, remedy })];
};

export const HOST_RULES = [
  stranded,
  corosyncStopped,
  pacemakerStopped,
  treeNotMounted,
  treeNotSeen,
  qdeviceLeftover,
  maskedServices,
  gaps,
  notCompared,
];
