/** Decides which nodes keep running, which reload and which restart, and finds the nodes whose state no known cause explains. */
import { changesVotes } from '../conf/difference.ts';
import { methodOf } from '../conf/effects.ts';
import { configVersionOf, plannedChanges } from '../conf/index.ts';
import { listed } from '../conf/named-node.ts';
import { isBoundToOldAddress } from './addresses.ts';
import { hasHiddenKey, type KeyRepair } from './authkey.ts';
import { haveSameSettings, listChanges } from './conf-files.ts';
import { isRunning, type ClusterEvidence, type NodeEvidence } from './evidence.ts';
import { nodeNames, type Member, type Partition, type Roster } from './members.ts';
import type { Findings, RepairCause } from './plan-types.ts';

export interface Restarts extends Findings {
  /** The one partition that keeps running; null when Corosync starts on every node. */
  readonly anchor: Partition | null;
  readonly staying: readonly Member[];
  /** Every other member. Those that run are all stopped before the first one starts. */
  readonly starting: readonly Member[];
  /** They keep Corosync running, and stop Pacemaker until all nodes are online. */
  readonly pausing: readonly Member[];
  readonly needsReload: boolean;
}

interface Situation {
  readonly evidence: ClusterEvidence;
  readonly text: string;
  /** The file on every disk, if its settings may wait for the next restart. */
  readonly agreed: string | null;
  readonly roster: Roster;
  readonly running: ReadonlyMap<NodeEvidence, string>;
  readonly partitions: readonly Partition[];
  readonly key: KeyRepair;
}

export function planRestarts(situation: Situation): Restarts {
  const { evidence, key, partitions, roster, running, text } = situation;
  const { members } = roster;
  const membersOf = (partition: Partition): Member[] => members.filter(({ node }) => partition.nodes.includes(node));
  const isOutdated = ({ node }: Member): boolean => {
    const loaded = running.get(node);
    if (loaded === undefined) return node.ring?.version !== configVersionOf(text);
    return (
      configVersionOf(loaded) !== configVersionOf(text) ||
      (situation.agreed !== text && !haveSameSettings(loaded, text))
    );
  };
  const hasWrongKey = (partition: Partition): boolean =>
    key.isNew || (!partition.hasMajority && membersOf(partition).every((member) => key.receivers.includes(member)));
  const mayHaveOldKey = (partition: Partition): boolean =>
    key.source !== null &&
    !hasHiddenKey(text) &&
    partition.nodes.every((node) => node.key?.isNewerThanProcess === true);
  const rebound = members.filter(isBoundToOldAddress);
  const mustRestart = (partition: Partition): boolean =>
    rebound.length > 0 ||
    hasWrongKey(partition) ||
    partition.nodes.some((node) => needsRestart(node, partition, situation));

  const candidates = partitions.filter((partition) => !mustRestart(partition));
  const [first] = partitions;
  // A quorate partition that restarts must not be replaced by a smaller one that has different data.
  const anchor =
    first?.isQuorate === true
      ? (candidates.find((partition) => partition === first) ?? null)
      : (candidates.find((partition) => !mayHaveOldKey(partition)) ?? candidates[0] ?? null);
  const staying = anchor === null ? [] : membersOf(anchor);
  const others = partitions.filter((partition) => partition !== anchor);
  const unexplained = others.filter(
    (partition) =>
      anchor !== null && !mustRestart(partition) && ![...staying, ...membersOf(partition)].some(isOutdated),
  );
  const oldKey = unexplained.filter(
    (partition) => mayHaveOldKey(partition) || membersOf(partition).every((member) => key.receivers.includes(member)),
  );
  const isolated = unexplained.filter((partition) => !oldKey.includes(partition)).flatMap(membersOf);
  const starting = members.filter((member) => !staying.includes(member));
  const notReloaded = oldKey.flatMap(membersOf).filter((member) => !key.receivers.includes(member));
  const causes = [
    ...describe('address-changed', rebound, 'Corosync still uses an old address on', []),
    ...describe('authkey', notReloaded, 'The authkey was replaced after Corosync had started on', []),
    ...describeIsolated(isolated, staying),
  ];
  const needsReload = staying.some(isOutdated);
  const changesRemote = roster.remote.filter(
    ({ nodeId }) => needsReload || anchor?.memberIds.includes(nodeId) !== true,
  );
  const blockers = [
    ...changesRemote.map(
      ({ name }) =>
        `${name} is online and needs the same change, but the app cannot log in to it. Add it as a host first.`,
    ),
    ...starting.flatMap((member) => findStopObstacles(member, evidence)),
  ];
  // Pacemaker would get quorum with the first nodes that join, and fence those that the repair has yet to start.
  const pausing =
    anchor?.isQuorate === false && starting.length > 0
      ? staying.filter(({ node }) => isRunning(node, 'pacemaker') && (evidence.kind !== 'agent' || node.hasSystemd))
      : [];
  const confirmations = confirmResourceStops([...pausing, ...starting], evidence);
  const warnings =
    first?.isQuorate === true && anchor === null
      ? ['Corosync restarts on all nodes, so the cluster has no quorum for a few seconds.']
      : [];
  return { anchor, staying, starting, pausing, needsReload, causes, blockers, confirmations, warnings };
}

function needsRestart(
  node: NodeEvidence,
  { isQuorate }: Partition,
  { agreed, evidence, running, text }: Situation,
): boolean {
  const loaded = running.get(node);
  if (agreed !== null && haveSameSettings(agreed, text)) return false;
  if (loaded === undefined) return !isQuorate && node.ring?.version !== configVersionOf(text);
  // A reload does not end wait_for_all, and the bundled engine does not take new votes without quorum.
  if (!isQuorate && listChanges(loaded, text).some(changesVotes)) return true;
  return methodOf(plannedChanges(loaded, text, evidence.dialect)) !== 'reload';
}

const listResources = (name: string, { ha }: NodeEvidence): string[] =>
  (ha?.resources ?? []).flatMap(({ id, nodes }) => (nodes.includes(name) ? id : []));

function confirmResourceStops(
  members: readonly Member[],
  { kind }: ClusterEvidence,
): Required<Findings>['confirmations'] {
  const affected = members.filter(
    ({ name, node }) => isRunning(node, 'pacemaker') && (kind === 'agent' || listResources(name, node).length > 0),
  );
  if (affected.length === 0) return [];
  const ids = new Set(affected.flatMap(({ name, node }) => listResources(name, node)));
  const resources = kind === 'agent' ? 'the HA resources' : listed([...ids].sort());
  const text = `Pacemaker restarts on ${listed(nodeNames(affected))}, which stops ${resources} there until the cluster is running again.`;
  return [{ id: 'stop-resources', text }];
}

function findStopObstacles({ name, node }: Member, { agentProgram, kind }: ClusterEvidence): string[] {
  if (!isRunning(node, 'corosync')) return [];
  const subject = `Corosync must restart on ${name}`;
  if (node.hasDlm) return [`${subject}, where DLM is running. Unmount its cluster file systems and stop DLM first.`];
  // With quorum, HA would move or shut down running guests. Without systemd, a stop also disables Pacemaker at boot.
  if (kind === 'agent' && isRunning(node, 'pacemaker') && (node.ring?.isQuorate === true || !node.hasSystemd))
    return [
      `${subject}, where Pacemaker is running. First run "${agentProgram} service stop pacemaker" on that node to move or shut down its HA guests. After the repair, run "${agentProgram} service start pacemaker".`,
    ];
  return [];
}

function describe(
  kind: RepairCause['kind'],
  members: readonly Member[],
  title: string,
  details: string[],
): RepairCause[] {
  const nodes = nodeNames(members);
  return nodes.length === 0 ? [] : [{ kind, nodes, title: `${title} ${listed(nodes)}`, details, advice: null }];
}

function describeIsolated(isolated: readonly Member[], staying: readonly Member[]): RepairCause[] {
  const details = [
    `${listed(nodeNames(isolated))} cannot reach ${listed(nodeNames(staying))}, although the configuration, the authkey and the addresses match.`,
    ...isolated.flatMap(({ name, node }) => node.log.slice(-3).map((line) => `${name}: ${line}`)),
  ];
  const advice =
    'Check the network between the nodes: cables, switches, MTU, and firewall rules for the UDP ports of Corosync.';
  return describe('unknown', isolated, 'No known cause found for', details).map((cause) => ({ ...cause, advice }));
}
