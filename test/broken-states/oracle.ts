/** What is wrong with a cluster according to its own tools. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { GUESTS, HAS_QDEVICE, NODES, type ClusterType } from './cluster.ts';
import type { NodeReading } from './tool-output.ts';

const when = (condition: boolean, problem: string): string[] => (condition ? [problem] : []);

function findCorosyncProblems({ corosync, file, isFileValid, key }: NodeReading): string[] {
  const ofFiles = [...when(!isFileValid, 'corosync -t fails'), ...when(key === null, 'no authkey')];
  if (corosync === null) return ['Corosync does not answer', ...ofFiles];
  const { links, listed, members, votes } = corosync;
  // A file with names has no addresses to compare.
  const isRenumbered = !/_addr: ring-/.test(file ?? '') && links.some(({ address }) => !file?.includes(address));
  return [
    ...ofFiles,
    ...when(votes === null, 'no quorum provider'),
    ...when(votes?.isQuorate === false, 'no quorum'),
    ...when(members.length < listed.length, `members ${members.join(' ')}`),
    ...when(HAS_QDEVICE && votes !== null && votes.total <= members.length, 'no vote of the QDevice'),
    ...links.flatMap(({ down, link }) =>
      when(
        down.some((peer) => members.includes(peer)),
        `link ${link} is down`,
      ),
    ),
    ...when(isFileValid && isRenumbered, 'the file lacks a running address'),
  ];
}

function findPacemakerProblems({ corosync, pacemaker }: NodeReading): string[] {
  if (pacemaker === null) return ['Pacemaker does not answer'];
  const { dc, isInMaintenance, online, resources } = pacemaker;
  const isIn = (wanted: string, role: string): boolean => resources.some((it) => it.id === wanted && it.role === role);
  return [
    ...when(dc === null, 'no DC'),
    ...when(online.length < (corosync?.listed.length ?? 0), `online in Pacemaker: ${online.join(' ') || 'none'}`),
    ...when(isInMaintenance, 'maintenance mode'),
    ...['address', 'app'].flatMap((id) => when(!isIn(id, 'Started'), `${id} is not started`)),
    ...when(!isIn('db', 'Promoted'), 'db is not promoted'),
    ...resources.flatMap(({ id, isFailed }) => when(isFailed, `${id} has failed`)),
  ];
}

function findProxmoxProblems({ name, proxmox, stoppedHaUnits }: NodeReading): string[] {
  if (proxmox === null) return ['pmxcfs does not answer'];
  const { isDisarmed, isMasterAlive, isQuorate, master, offline, services } = proxmox;
  const isNeeded = (unit: string): boolean =>
    unit === 'pve-ha-crm' ? master === name : services.some(({ node }) => node === name);
  return [
    ...when(isQuorate !== true, '/etc/pve has no quorum'),
    ...when(offline.length > 0, `offline in /etc/pve: ${offline.join(' ')}`),
    ...when(services.length > 0 && !isMasterAlive, 'no HA master'),
    ...when(isDisarmed, 'HA is disarmed'),
    ...services.flatMap(({ id, state }) => when(['error', 'fence', 'freeze'].includes(state), `${id} is in ${state}`)),
    ...stoppedHaUnits.filter(isNeeded).map((unit) => `${unit} does not run`),
  ];
}

/** Why a cluster of which these nodes can be seen is not healthy. */
export function findProblems(type: ClusterType, nodes: readonly NodeReading[]): string[] {
  const findManagerProblems = type === 'pcs' ? findPacemakerProblems : findProxmoxProblems;
  const answered = nodes.filter(({ timedOut }) => timedOut.length === 0);
  return [
    ...answered.flatMap((node) =>
      [...findCorosyncProblems(node), ...findManagerProblems(node)].map((problem) => `${node.name}: ${problem}`),
    ),
    ...when(new Set(answered.map(({ key }) => key)).size > 1, 'the authkeys differ'),
    ...findDoubleStarts(answered).map((id) => `${id} runs twice`),
  ];
}

/** The different memberships that have quorum. */
export const findQuoratePartitions = (nodes: readonly NodeReading[]): string[] => [
  ...new Set(
    nodes.flatMap(({ corosync }) => (corosync?.votes?.isQuorate === true ? [corosync.members.join(' ')] : [])),
  ),
];

/** The majority runs with a nodelist that lacks this node, as after its removal. */
export const wasRemoved = ({ corosync: own, name }: NodeReading, nodes: readonly NodeReading[]): boolean =>
  own?.votes?.isQuorate !== true &&
  nodes.some(
    ({ corosync }) =>
      corosync?.votes?.isQuorate === true &&
      corosync.members.length === NODES.length - 1 &&
      corosync.listed.length === corosync.members.length &&
      corosync.listed.every((node) => node.name !== name),
  );

/** Two nodes of the same cluster name have quorum without each other. */
export const hasSplitBrain = (nodes: readonly NodeReading[]): boolean =>
  nodes.some(({ corosync: a }) =>
    nodes.some(
      ({ corosync: b }) =>
        a?.votes?.isQuorate === true &&
        b?.votes?.isQuorate === true &&
        a.clusterName === b.clusterName &&
        !a.members.some((nodeId) => b.members.includes(nodeId)),
    ),
  );

/** What runs on the node so that its tools show it. A resource that outlives its Pacemaker is hidden from them. */
export function listVisibleWorkloads({ name, pacemaker, running }: NodeReading): string[] {
  const isShown = (wanted: string): boolean =>
    pacemaker?.resources.some(({ id, nodes }) => id === wanted && nodes.includes(name)) === true;
  return running.filter((id) => id.startsWith('vm:') || isShown(id));
}

/** The clone `db` counts only where it is promoted. */
export function findDoubleStarts(nodes: readonly NodeReading[]): string[] {
  const ids = nodes.flatMap((node) =>
    listVisibleWorkloads(node).filter((id) => id !== 'db' || node.promoted.includes(id)),
  );
  return [...new Set(ids.filter((id, index) => ids.indexOf(id) !== index))];
}

/** What still differs from the intact cluster. Stricter than `findProblems`, which lists only what must raise an alarm. */
export function findDeviations(type: ClusterType, nodes: readonly NodeReading[]): string[] {
  const ofNode = ({ corosync, name, pacemaker, proxmox, running, stoppedHaUnits, timedOut }: NodeReading): string[] => {
    const guests = type === 'proxmox' ? GUESTS.filter(({ node }) => node === name) : [];
    const isIdle = ({ role }: { readonly role: string }): boolean => !/^(Started|Promoted|Unpromoted)$/.test(role);
    return [
      ...timedOut.map((tool) => `${tool} timed out`),
      ...when(
        corosync?.members.length !== NODES.length || corosync.votes?.expected !== NODES.length + Number(HAS_QDEVICE),
        'votes',
      ),
      ...when(pacemaker?.resources.some(isIdle) === true, 'a resource is not started'),
      ...guests.flatMap(({ vmid }) => when(!running.includes(`vm:${vmid}`), `guest ${vmid} does not run`)),
      ...when(guests.some(({ isHa }) => isHa) && proxmox?.isLrmActive !== true, 'the LRM is not active'),
      ...when(proxmox?.services.some(({ state }) => state !== 'started') === true, 'an HA guest is not started'),
      ...(proxmox?.missed ?? []).map((node) => `the HA master misses ${node}`),
      ...stoppedHaUnits.map((unit) => `${unit} does not run`),
    ].map((deviation) => `${name}: ${deviation}`);
  };
  return [...findProblems(type, nodes), ...nodes.flatMap(ofNode)];
}

/** Whether `before` was true all the time. Proxmox VE's HA reacts for minutes, so it may add problems, but none may have gone. */
export function hasHeldStill(
  type: ClusterType,
  before: readonly NodeReading[],
  after: readonly NodeReading[],
): boolean {
  const withoutHa = ({ proxmox, ...node }: NodeReading): unknown => [node, proxmox?.isQuorate, proxmox?.offline];
  const problems = findProblems(type, after);
  return (
    isDeepStrictEqual(before.map(withoutHa), after.map(withoutHa)) &&
    findProblems(type, before).every((problem) => problems.includes(problem))
  );
}
