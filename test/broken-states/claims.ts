/** Compares what the app says with what the cluster's own tools say. Pure. */
import type { ClusterMember, ClusterState } from '../../electron/host/api.ts';
import { isCalledHealthy } from '../called-healthy.ts';
import type { ClusterType } from './cluster.ts';
import {
  findDoubleStarts,
  findProblems,
  findQuoratePartitions,
  hasSplitBrain,
  listVisibleWorkloads,
  wasRemoved,
} from './oracle.ts';
import type { NodeReading } from './tool-output.ts';

export interface AppView {
  readonly clusters: readonly ClusterState[];
  /** The hosts that the app is logged in to. `name` is that of the node. */
  readonly hosts: readonly { readonly id: string; readonly name: string; readonly clusterId: string | null }[];
}

interface Mistakes {
  /** Statements that are false at any time. */
  readonly falseClaims: readonly string[];
  /** What the app must say, but may need a second reading for. */
  readonly omissions: readonly string[];
}

interface Evidence {
  readonly cluster: ClusterState;
  /** All nodes. */
  readonly nodes: readonly NodeReading[];
  /** The nodes that the app is logged in to. */
  readonly connected: readonly NodeReading[];
  /** Those of them that the app counts to this cluster. */
  readonly sources: readonly NodeReading[];
}

const when = (condition: boolean, mistake: string): string[] => (condition ? [mistake] : []);

/** A damaged nodelist gives a node another name, or only its address. */
function isAmong({ corosync, name }: NodeReading, names: readonly string[]): boolean {
  const listed = corosync?.listed.find(({ nodeId }) => nodeId === corosync.nodeId)?.name;
  return names.some((shown) => shown === name || shown === (listed || corosync?.links[0]?.address));
}

const ringsOf = (nodes: readonly NodeReading[]) => nodes.flatMap(({ corosync }) => corosync ?? []);

function checkAbsence({ name, nodeId, status }: ClusterMember, { connected, nodes, sources }: Evidence): string[] {
  const rings = ringsOf(sources);
  const node = nodes.find((candidate) => candidate.name === name);
  const isConnected = connected.some((candidate) => candidate === node);
  const isSeen = rings.length > 0 && rings.every(({ members }) => members.includes(nodeId));
  const quorate = findQuoratePartitions(sources);
  const isInQuorum = quorate.length === 1 && quorate.join().split(' ').includes(`${nodeId}`);
  const { role, state } = status;
  if (state === 'unknown') return [];
  const isUnseenButUp = rings.length === 0 && !isConnected && node?.corosync?.votes?.isQuorate === true;
  return [
    ...when(isSeen || isInQuorum, `${name} is called absent, but is a member`),
    ...when(isUnseenButUp, `${name} is called down without evidence, but has quorum`),
    ...when(isConnected && status.responds !== true, `${name} is called unreachable, but the app is logged in`),
    ...when(
      (role === 'wiped' || role === 'standalone') && node?.file !== null,
      `${name} is called ${role}, but has a file`,
    ),
    ...when(
      role === 'other-cluster' && node?.file === null,
      `${name} is said to be in another cluster, but has no file`,
    ),
  ];
}

function checkPresence(
  { addresses, links, name, nodeId }: ClusterMember,
  { connected, nodes, sources }: Evidence,
): string[] {
  if (!ringsOf(sources).some(({ members }) => members.includes(nodeId)))
    return [`${name} is called a member, but is none`];
  const [node, twin] = nodes.filter(({ corosync }) => corosync?.nodeId === nodeId);
  if (node === undefined || twin !== undefined) return [];
  return (node.corosync?.links ?? []).flatMap(({ address, down, link }) => {
    const shown = addresses.find((candidate) => candidate.link === link)?.address ?? '';
    // Only a node that the app can ask tells the address that it has bound. Its peers may have another one for it.
    const isComparable = connected.includes(node) && /^[\d.]+$/.test(shown) && !address.startsWith('127.');
    const peers = links.find((candidate) => candidate.link === link)?.peers ?? [];
    const isFalselyUp = peers.some(({ peer, state }) => state === 'up' && down.includes(peer));
    return [
      ...when(
        isComparable && shown !== address,
        `link ${link} of ${name} is shown as ${shown}, but runs on ${address}`,
      ),
      ...when(connected.includes(node) && isFalselyUp, `link ${link} of ${name} is shown as up, but is down`),
    ];
  });
}

function checkQuorum({ cluster: { islands, quorum }, sources }: Evidence): string[] {
  const rings = ringsOf(sources);
  const counts = rings.flatMap(({ votes }) => votes ?? []);
  // corosync-quorumtool fails after a reload without a quorum provider. Pacemaker and pmxcfs still know their quorum.
  const isQuorate = sources.some(({ corosync, pacemaker, proxmox }) =>
    corosync?.votes === null ? (pacemaker ?? proxmox)?.isQuorate === true : corosync?.votes.isQuorate === true,
  );
  // On Proxmox VE the app may count a node without /etc/pve as not quorate.
  const isWritable = sources.some(
    ({ corosync, pacemaker, proxmox }) =>
      corosync?.votes?.isQuorate === true && (pacemaker !== null || proxmox?.isQuorate === true),
  );
  const hasVotes = counts.some(
    ({ expected, total }) => total === quorum.totalVotes && expected === quorum.expectedVotes,
  );
  const shown = islands.map(
    ({ nodeIds, quorate }) => `${nodeIds.toSorted((a, b) => a - b).join(' ')}${quorate ? ' (quorate)' : ''}`,
  );
  const real = new Set(
    rings.map(({ members, votes }) => `${members.join(' ')}${votes?.isQuorate === true ? ' (quorate)' : ''}`),
  );
  return [
    ...when(quorum.quorate && !isQuorate, 'called quorate, but no node that the app sees is'),
    ...when(!quorum.quorate && isWritable && !hasSplitBrain(sources), 'called not quorate, but it is'),
    ...when(
      counts.length === rings.length && counts.length > 0 && !hasVotes,
      `no node counts ${quorum.totalVotes} of ${quorum.expectedVotes} votes`,
    ),
    ...shown.flatMap((island) => when(!real.has(island), `the partition ${island} does not exist`)),
    ...[...real].flatMap((island) =>
      when(real.size > 1 && !shown.includes(island), `the partition ${island} is not shown`),
    ),
  ];
}

function checkWorkloads({ cluster, connected, nodes }: Evidence): string[] {
  const isReported = (wanted: string, name: string, role?: string): boolean =>
    connected.some(({ pacemaker }) =>
      pacemaker?.resources.some((it) => it.id === wanted && it.nodes.includes(name) && it.role === (role ?? it.role)),
    );
  return (cluster.workloads ?? []).flatMap(({ id, nodes: shown, promotedOn }) =>
    nodes.flatMap(({ name, promoted, running }) => [
      ...when(
        shown.includes(name) && !running.includes(id) && !isReported(id, name),
        `${id} is shown on ${name}, but does not run there`,
      ),
      ...when(
        promotedOn.includes(name) && !promoted.includes(id) && !isReported(id, name, 'Promoted'),
        `${id} is shown as promoted on ${name}, but is not`,
      ),
    ]),
  );
}

function checkLrms({ cluster, nodes }: Evidence): string[] {
  const blamed = cluster.findings.flatMap((finding) => (finding.id === 'ha-stopped' ? finding.nodes : []));
  return nodes.flatMap(({ isLrmPaused, name, proxmox, stoppedHaUnits }) => {
    const isWorking =
      proxmox?.isQuorate === true && proxmox.isLrmActive && !isLrmPaused && !stoppedHaUnits.includes('pve-ha-lrm');
    return when(isWorking && blamed.includes(name), `the LRM of ${name} is called stopped, but works`);
  });
}

function findUnlistedWorkloads({ cluster: { workloads }, sources }: Evidence): string[] {
  if (workloads === undefined) return [];
  return sources.flatMap((node) =>
    listVisibleWorkloads(node)
      .filter((wanted) => !workloads.some(({ id, nodes }) => id === wanted && isAmong(node, nodes)))
      .map((id) => `${id} runs on ${node.name}, but is not shown there`),
  );
}

function checkCluster(type: ClusterType, evidence: Evidence): string[] {
  const { cluster, sources } = evidence;
  // The app needs two readings to tell a double start from a migration, so that is an omission at first.
  const problems = findProblems(type, sources).filter((problem) => !problem.endsWith(' runs twice'));
  const ofHealth = when(isCalledHealthy(cluster) && problems.length > 0, `called Healthy, but ${problems.join(', ')}`);
  // A tool that ran out of time may have answered the app.
  if (sources.some(({ timedOut }) => timedOut.some((tool) => ['quorum', 'cmap', 'links'].includes(tool))))
    return ofHealth;
  return [
    ...ofHealth,
    ...cluster.members.flatMap((member) =>
      (member.state === 'member' ? checkPresence : checkAbsence)(member, evidence),
    ),
    ...checkQuorum(evidence),
    ...checkWorkloads(evidence),
    ...checkLrms(evidence),
  ];
}

/** `nodes` must have been the same before and after the view was taken. */
export function findMistakes(type: ClusterType, nodes: readonly NodeReading[], { clusters, hosts }: AppView): Mistakes {
  const hostOf = (node: NodeReading) => hosts.find(({ name }) => name === node.name);
  const connected = nodes.filter((node) => node.isOn && hostOf(node) !== undefined);
  const evidence = clusters.map((cluster) => {
    const sources = connected.filter((node) => hostOf(node)?.clusterId === cluster.id && !wasRemoved(node, connected));
    return { cluster, nodes, connected, sources };
  });
  const isNamed = (wanted: string): boolean =>
    clusters.some(({ findings, health }) => health.level === wanted || findings.some(({ id }) => id === wanted));
  const doubleStarts = findDoubleStarts(connected);
  return {
    falseClaims: evidence.flatMap((ofCluster) => checkCluster(type, ofCluster)),
    omissions: [
      ...connected.flatMap((node) =>
        when(
          node.file !== null && hostOf(node)?.clusterId === null,
          `${node.name} has a corosync.conf, but is shown as free`,
        ),
      ),
      ...when(hasSplitBrain(connected) && !isNamed('split-brain'), 'the split brain is not named'),
      ...when(
        doubleStarts.length > 0 && !isNamed('running-twice'),
        `the double start of ${doubleStarts.join(' ')} is not named`,
      ),
      ...evidence.flatMap(findUnlistedWorkloads),
    ],
  };
}

/** For a cluster that its tools find intact. It must be called Healthy, or that label's absence in a broken state would prove nothing. */
export function findFalseAlarms(type: ClusterType, nodes: readonly NodeReading[], view: AppView): string[] {
  const { falseClaims, omissions } = findMistakes(type, nodes, view);
  return [
    ...when(view.clusters.length !== 1, `${view.clusters.length} clusters are shown`),
    ...view.clusters.flatMap((cluster) =>
      when(!isCalledHealthy(cluster), `${cluster.health.label}: ${cluster.health.headline}`),
    ),
    ...falseClaims,
    ...omissions,
  ];
}
