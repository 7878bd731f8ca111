/** Decides which nodes keep running, which reload and which restart. A majority keeps running whenever it can. */
import { quorumInEffect } from '../conf/quorum-options.ts';
import { changesVotes } from '../conf/difference.ts';
import { methodOf } from '../conf/effects.ts';
import { configVersionOf, model, parse, plannedChanges } from '../conf/index.ts';
import { listed } from '../conf/named-node.ts';
import { hasSystemd, runsDaemon } from '../health/observation/host-state.ts';
import type { RankedPartition } from '../health/cluster/partitions.ts';
import { isMajority } from '../quorum/majority.ts';
import { isBoundToOldAddress } from './addresses.ts';
import { hasHiddenKey, isKeyNewerThanProcess, type KeyRepair } from './authkey.ts';
import { haveSameSettings, listChanges } from './conf-files.ts';
import type { ClusterEvidence, RepairHost } from './evidence.ts';
import { findClusterVersion } from './handover.ts';
import { isRunning, isIn, engineOf, hasQDeviceVote, resourcesOf, isQuorate } from './host.ts';
import type { Findings } from './plan-types.ts';
import { nodeNames, withoutNodes, causeOn, diagnosed, countVotes, type Member, type Roster } from './roster.ts';

export interface Restarts extends Findings {
  /** The version that the cluster runs. Null unless the repaired file has a higher one. */
  readonly clusterVersion: number | null;
  /** The one partition that keeps running; null when Corosync starts on every node. */
  readonly anchor: RankedPartition | null;
  readonly staying: readonly Member[];
  /** Every other member. Those that run are all stopped before the first one starts. */
  readonly starting: readonly Member[];
  /** They keep Corosync running, and stop Pacemaker until all nodes are online. */
  readonly pausing: readonly Member[];
  readonly needsReload: boolean;
  /** A reload cannot change an address. So the running nodes load a nodelist without these nodes first, and then the full one. */
  readonly relisted: readonly Member[];
  /** Nodes that run Corosync but cannot reach the others, although their files and keys match. */
  readonly isolated: readonly Member[];
}

interface Situation {
  readonly evidence: ClusterEvidence;
  /** `original` is corosync.conf before the repair, and `text` is the file that the repair installs. */
  readonly original: string;
  readonly text: string;
  /** The file on every disk, if its settings may wait for the next restart. */
  readonly agreed: string | null;
  readonly roster: Roster;
  readonly running: ReadonlyMap<string, string>;
  readonly partitions: readonly RankedPartition[];
  readonly key: KeyRepair;
  /** The nodes whose Corosync has resolved a host name wrongly. */
  readonly misled: readonly string[];
}

export function planRestarts(situation: Situation): Restarts {
  const { evidence, key, misled, partitions, roster, running, text } = situation;
  const { members } = roster;
  const membersOf = (partition: RankedPartition): Member[] => members.filter(({ node }) => isIn(partition, node));
  const isOutdated = ({ node }: Member): boolean => {
    const loaded = running.get(node.id);
    if (loaded === undefined) return engineOf(node)?.configVersion !== (configVersionOf(text) ?? 0);
    return (
      configVersionOf(loaded) !== configVersionOf(text) ||
      (situation.agreed !== text && !haveSameSettings(loaded, text))
    );
  };
  const hasWrongKey = (partition: RankedPartition): boolean =>
    key.isNew || (!partition.hasMajority && membersOf(partition).every((member) => key.receivers.includes(member)));
  const mayHaveOldKey = (partition: RankedPartition): boolean =>
    key.source !== null && !hasHiddenKey(text) && membersOf(partition).every(({ node }) => isKeyNewerThanProcess(node));
  const rebound = members.filter((member) => !misled.includes(member.name) && isBoundToOldAddress(member));
  const mustRestart = (partition: RankedPartition): boolean =>
    rebound.length > 0 ||
    partition.isFork ||
    hasWrongKey(partition) ||
    membersOf(partition).some((member) => needsRestart(member, partition, situation, []));

  const candidates = partitions.filter((partition) => !mustRestart(partition));
  const [first] = partitions;
  const spared =
    first === undefined || candidates.includes(first) || hasWrongKey(first)
      ? null
      : spareMajority(first, rebound, situation);
  // A quorate partition that restarts must not be replaced by a smaller one that has different data.
  const anchor =
    first?.quorate === true
      ? (partitions.find((partition) => partition === first && (spared !== null || candidates.includes(first))) ?? null)
      : (candidates.find((partition) => !mayHaveOldKey(partition)) ?? candidates[0] ?? null);
  const { relisted, staying } = spared ?? { relisted: [], staying: anchor === null ? [] : membersOf(anchor) };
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
    ...causeOn('address-changed', rebound, 'Corosync still uses an old address on'),
    ...causeOn('authkey', notReloaded, 'The authkey was replaced after Corosync had started on'),
  ];
  // Corosync 3.1 reads the authkey again at a reload. Without that, the nodes that start could have another key than the running ones.
  const reloadsKey =
    anchor !== null && evidence.kind !== 'agent' && mayHaveOldKey(anchor) && starting.length + key.receivers.length > 0;
  const needsReload = staying.some(isOutdated) || relisted.length > 0 || reloadsKey;
  const changesRemote = roster.remote.filter(({ nodeId }) => needsReload || anchor?.nodeIds.includes(nodeId) !== true);
  const blockers = [
    ...changesRemote.map(
      ({ name }) =>
        `${name} is online and needs the same change, but the app cannot log in to it. Add it as a host first.`,
    ),
    ...starting.flatMap((member) => findStopObstacles(member, evidence)),
  ];
  // Pacemaker would get quorum with the first nodes that join, and fence those that the repair has yet to start.
  const pausing =
    anchor?.quorate === false && starting.length > 0
      ? staying.filter(
          ({ node }) => isRunning(node, 'pacemaker') && (evidence.kind !== 'agent' || hasSystemd(node.observation)),
        )
      : [];
  const confirmations = confirmResourceStops([...pausing, ...starting], evidence);
  const warnings =
    first?.quorate === true && anchor === null
      ? ['Corosync restarts on all nodes, so the cluster has no quorum for a few seconds.']
      : [];
  return {
    anchor,
    staying,
    starting,
    pausing,
    needsReload,
    relisted,
    isolated,
    clusterVersion: findClusterVersion(situation.original, text, members, anchor, evidence),
    causes: diagnosed(causes, 'Restart Corosync on'),
    blockers,
    confirmations,
    warnings,
  };
}

/** Finds a majority of this partition that can keep running while the others restart. */
function spareMajority(
  partition: RankedPartition,
  rebound: readonly Member[],
  situation: Situation,
): Pick<Restarts, 'relisted' | 'staying'> | null {
  const { evidence, original, roster, text } = situation;
  if (!partition.hasMajority || evidence.dialect !== 'corosync3') return null;
  const changed = listChanges(original, text).flatMap((change) =>
    change.kind === 'address' ? change.node.nodeId : [],
  );
  const relisted = roster.members.filter((member) => rebound.includes(member) || changed.includes(member.nodeId));
  const staying = roster.members.filter(
    (member) =>
      isIn(partition, member.node) &&
      !relisted.includes(member) &&
      !needsRestart(member, partition, situation, relisted),
  );
  const { nodelist, quorum } = model(parse(text));
  const deviceVotes = quorum.device?.votes ?? 0;
  const hasDeviceVote = staying.some(({ node }) => hasQDeviceVote(node));
  const present = [...staying, ...roster.remote.filter(({ nodeId }) => partition.nodeIds.includes(nodeId))];
  const votes = present.reduce((sum, { entry }) => sum + entry.votes, hasDeviceVote ? deviceVotes : 0);
  const keepsQuorum =
    isMajority(votes, countVotes(text)) || (quorumInEffect(model(parse(text))).twoNode && nodelist.length === 2);
  return staying.length > 0 && keepsQuorum ? { relisted, staying } : null;
}

/** Address changes of the `relisted` nodes are ignored, because two reloads apply them without a restart. */
function needsRestart(
  { name, node }: Member,
  { quorate }: RankedPartition,
  { agreed, evidence, misled, running, text }: Situation,
  relisted: readonly Member[],
): boolean {
  const loaded = running.get(node.id);
  if (misled.includes(name)) return true;
  if (agreed !== null && haveSameSettings(agreed, text)) return false;
  if (loaded === undefined) return !quorate && engineOf(node)?.configVersion !== (configVersionOf(text) ?? 0);
  // A reload does not end wait_for_all, and the bundled engine does not take new votes without quorum.
  if (!quorate && listChanges(loaded, text).some(changesVotes)) return true;
  const [before = loaded, after = text] = [loaded, text].map((conf) => withoutNodes(conf, relisted));
  return methodOf(plannedChanges(before, after, evidence.dialect)) !== 'reload';
}

const listResources = (name: string, host: RepairHost): string[] =>
  resourcesOf(host).flatMap(({ id, nodes }) => (nodes.includes(name) ? id : []));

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
  if (runsDaemon(node.observation, 'dlm_controld') === true)
    return [`${subject}, where DLM is running. Unmount its cluster file systems and stop DLM first.`];
  // With quorum, HA would move or shut down running guests. Without systemd, a stop also disables Pacemaker at boot.
  if (kind === 'agent' && isRunning(node, 'pacemaker') && (isQuorate(node) || !hasSystemd(node.observation)))
    return [
      `${subject}, where Pacemaker is running. First run "${agentProgram} service stop pacemaker" on that node to move or shut down its HA guests. After the repair, run "${agentProgram} service start pacemaker".`,
    ];
  return [];
}
