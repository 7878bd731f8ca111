/** Reports the nodes that are outside the cluster, as part of the check "Quorum and links". Pure. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { nameStandby, type Facts, type NodeFacts } from '../cluster/facts.ts';
import { isAgentCluster, namesOf } from '../cluster/hosts.ts';
import { listLiveNodes, listProxmoxNodes } from '../cluster/live-nodes.ts';
import { isLockedOut, NODE_STATES } from '../cluster/node-state.ts';
import { staysDisarmed } from '../cluster/proxmox-ha.ts';
import { quoteOutage } from '../cluster/tool-output.ts';
import { reportFault, type Fault, type Occurrence } from '../faults/fault.ts';
import { describeDeadPorts, findCuttingPorts } from '../faults/dead-ports.ts';
import { askForNetwork, type Evidence, type Finding, type Remedy } from '../finding.ts';
import { explainSplit } from '../link-causes/explain-link.ts';
import { answerFor, type Probe } from './answers.ts';

export const NODE_ABSENT: Fault = {
  id: 'node-absent',
  check: 'quorum',
  needs: ['engine'],
  isInHeadline: true,
  severity: 'warning',
  impact: 'redundancy',
  explanation: 'A node of the nodelist is not a member of the cluster.',
  fixSummary:
    'Check that the node is powered on, and read its logs. If it is running but cut off from the others, restore its network: the diagnosis looks for the cause. While quorum is forced, [protect the data first](guides/lost-quorum.md#bring-the-other-nodes-back).',
};

export const showVotes = ({
  lacksVotes,
  quorum: { expectedVotes, quorum, totalVotes },
  reporter,
}: Facts['cluster']): Evidence[] =>
  lacksVotes
    ? []
    : [
        {
          node: reporter.name,
          text: `The cluster has ${totalVotes} of ${expectedVotes} votes, and quorum needs ${quorum}.`,
        },
      ];

/** A finding lists at most this many reasons. The details of each node show the others. */
const MAX_REASONS = 3;

const isPlanned = ({ inStandby, isChanging }: NodeFacts): boolean => inStandby === true || isChanging === true;

function describeState(group: readonly NodeFacts[], { reporter }: Facts['cluster']): string {
  const names = namesOf(group);
  const subject = `${listed(names)} ${isOrAre(names)}`;
  const state = group[0]?.status.state ?? 'unknown';
  if (state === 'unknown') return `${subject} not connected to ${reporter.name}.`;
  if (state === 'cut-off') return `${subject} cut off from the other nodes.`;
  // The host is still running, and its guests may be too, so the sentence must not call it offline.
  if (state === 'stopped') return `The cluster engine is stopped on ${listed(names)}.`;
  if (state === 'stray') return `${subject} no longer configured for this cluster.`;
  return `${subject} ${NODE_STATES[state].phrase}${group.every(isPlanned) ? ', and out of the cluster' : ''}.`;
}

function describeReasons(group: readonly NodeFacts[], { cluster, nodes }: Facts): string {
  const reasons = new Set(group.flatMap(({ status }) => status.why ?? []));
  const assessed = nodes.filter(({ nodeId }) => group.some((node) => node.nodeId === nodeId));
  // The sentence about a lost connection names no node, so all nodes of the group can share it.
  const isShared = reasons.size === 1 && assessed.every(({ entry }) => entry?.lostAtMs !== undefined);
  if (group.length === 1 || isShared) return [...reasons].join(' ');
  if (reasons.size === 1 && group.every(({ hasReported, status }) => hasReported && status.state === 'cut-off'))
    return `${cluster.isPartial ? 'Corosync is running there' : 'SSH works'}, but the other nodes cannot reach them.`;
  const told = group.flatMap(({ isOn, name, status: { why } }) => (isOn && why ? `${name}: ${why}` : []));
  return told.length > MAX_REASONS ? '' : told.join(' ');
}

/** Returns the cause and the advice for nodes that are cut off while their cluster engines run. */
function explainCut(facts: Facts, names: readonly string[]): Partial<Occurrence> {
  const ports = findCuttingPorts(facts, names);
  const diagnosis = explainSplit(facts, names);
  if (ports.length > 0) {
    const dead = describeDeadPorts(facts.cluster, ports);
    return { fix: 'diagnosis', ...dead, remedy: askForNetwork(dead.remedy), cause: dead.detail, ...diagnosis };
  }
  const remedy = askForNetwork('Check the cables, switches and firewalls between the nodes.');
  return { fix: 'diagnosis', remedy, ...diagnosis };
}

const isDead = (node: NodeFacts): boolean =>
  node.isOn !== true && node.isOff !== true && !isPlanned(node) && node.status.state !== 'unknown';

/** An absent node that stays in the cluster would miss the new corosync.conf, so it must return before a removal. A disarmed HA recovers no guest. */
function offerRemoval(facts: Facts): Pick<Remedy, 'action'> {
  const { cluster } = facts;
  const absent = cluster.nodes.filter(({ state }) => state === 'absent');
  if (!cluster.quorum.quorate || !absent.every(isDead) || staysDisarmed(listProxmoxNodes(facts))) return {};
  return { action: { kind: 'remove-nodes', nodes: absent.map(({ name, nodeId }) => ({ name, nodeId })) } };
}

function adviseOn(group: readonly NodeFacts[], facts: Facts): Partial<Occurrence> {
  if (group[0]?.status.state === 'cut-off') return explainCut(facts, namesOf(group));
  const hosts = group.length === 1 ? 'the host is' : 'the hosts are';
  const logs = `${group.length === 1 ? 'its' : 'their'} logs`;
  const lacksLogin = ({ nodeId }: NodeFacts): boolean =>
    isLockedOut(facts.nodes.find((node) => node.nodeId === nodeId)?.entry);
  const text = group.every(({ isOn }) => isOn)
    ? `Check ${logs} for the reason, and then start the cluster services there.`
    : group.every(lacksLogin)
      ? 'Connect to it under Hosts, which shows the reason. A host that was reinstalled has a new host key.'
      : `Check that ${hosts} powered on, and check ${logs}.`;
  const off = group.filter(isDead);
  return {
    remedy: {
      text,
      ...(off.length > 0 && { task: { kind: 'power-on', nodes: namesOf(off) }, ...offerRemoval(facts) }),
      ...(isAgentCluster(facts) && { command: 'pvecm explain' }),
    },
  };
}

/** All nodes in `group` have the same state. */
function reportAbsence(group: readonly NodeFacts[], facts: Facts): Finding {
  const nodes = namesOf(group);
  const { evidence = [], ...advice } = adviseOn(group, facts);
  const outages = listLiveNodes(facts).flatMap((node) => (nodes.includes(node.name) ? quoteOutage(node) : []));
  return reportFault(NODE_ABSENT, {
    message: describeState(group, facts.cluster),
    detail: describeReasons(group, facts),
    ...(group.every(isPlanned) && { severity: 'info' }),
    nodes,
    evidence: [...showVotes(facts.cluster), ...evidence, ...outages],
    ...advice,
  });
}

export const probeNodes: Probe = (facts) => {
  const { cluster, nodes } = facts;
  const classify = (node: NodeFacts) => {
    if (node.state !== 'absent') return node.status.state === 'unknown' ? 'unknown' : 'member';
    if (node.isOff === true) return 'marked';
    if (isPlanned(node)) return 'planned';
    return nodes.some(({ nodeId, role }) => nodeId === node.nodeId && role === 'unknown') ? 'unknown' : 'failed';
  };
  const { failed = [], marked = [], member = [], planned = [], unknown = [] } = Object.groupBy(cluster.nodes, classify);
  // Each reachable node gets its own finding, because it may have its own cause. joinAbsences() merges those that stay unexplained.
  const groups = Map.groupBy([...failed, ...planned], (node) =>
    node.isOn === true && !isPlanned(node) ? node.nodeId : node.status.state,
  );
  return [
    ...answerFor('quorum', 'yes', namesOf(member)),
    ...answerFor('quorum', 'off', namesOf(planned), `The node is in ${nameStandby(cluster)}, or is being changed.`),
    ...answerFor('quorum', 'off', namesOf(marked), 'The node is off on purpose.'),
    ...answerFor('quorum', 'unknown', namesOf(unknown), 'The node has not reported its state.'),
    ...[...groups.values()].map((group) => reportAbsence(group, facts)),
  ];
};

/** Merges the unexplained absences into one finding for each node state. `causes` has the findings that are no effect of another. */
export function joinAbsences(causes: readonly Finding[], facts: Facts): Finding[] {
  const listNodes = (some: readonly Finding[]): NodeFacts[] =>
    facts.cluster.nodes.filter(({ name }) => some.some(({ nodes }) => nodes.includes(name)));
  const groups = Map.groupBy(causes, (found) =>
    found.fault === NODE_ABSENT.id ? (listNodes([found])[0]?.status.state ?? found) : found,
  );
  return [...groups.values()].flatMap((same) => {
    if (same.length === 1) return same;
    const effects = same.flatMap((found) => found.effects ?? []);
    return { ...reportAbsence(listNodes(same), facts), ...(effects.length > 0 && { effects }) };
  });
}
