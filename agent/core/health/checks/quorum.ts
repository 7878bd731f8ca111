/** The first check: one partition has quorum, with all its nodes and links. The cluster engines answer it. */
import { isOrAre } from '../../counted.ts';
import { listed } from '../../conf/named-node.ts';
import { describeQuorumRecovery, USE_DIAGNOSIS, USE_REPAIR } from '../../conf/repair-advice.ts';
import { nameStandby, type Facts, type NodeFacts } from '../cluster/facts.ts';
import { listLiveNodes } from '../cluster/live-nodes.ts';
import { findWatchdogStall } from '../cluster/proxmox-node.ts';
import { quoteOutage } from '../cluster/tool-output.ts';
import { linkSubject, LINK_FAULTS } from '../faults/links.ts';
import { listToolPaths, describeUnnamedNodes, describeDisconnections } from '../faults/partial-capture.ts';
import { explainSplit } from '../link-causes/explain-link.ts';
import { answerFor, type Probe } from './answers.ts';
import { isAgentCluster, namesOf } from '../cluster/hosts.ts';
import { isQuorumUnknown } from '../faults/missing-facts.ts';
import type { Evidence, Finding, Severity } from '../finding.ts';
import { reportFault, type Fault } from '../faults/fault.ts';

const SYMPTOM = { check: 'quorum', needs: ['engine'], isInHeadline: true } as const;

const NO_QUORUM: Fault = {
  ...SYMPTOM,
  id: 'no-quorum',
  severity: 'error',
  impact: 'service',
  explanation: 'Too few nodes reach each other. /etc/pve is read-only, and HA does not start anything.',
  fix: 'repair',
};

const RESET_COMING: Fault = {
  ...SYMPTOM,
  id: 'reset-coming',
  severity: 'error',
  impact: 'reset',
  explanation:
    'A node with an armed watchdog has lost quorum. The watchdog resets it, so that HA can recover its workloads.',
};

const NODE_ABSENT: Fault = {
  ...SYMPTOM,
  id: 'node-absent',
  severity: 'warning',
  impact: 'redundancy',
  explanation: 'A node of the nodelist is not a member of the cluster.',
};

const QDEVICE_NO_VOTE: Fault = {
  ...SYMPTOM,
  id: 'witness-no-vote',
  // The votes of the cluster are complete as long as the QDevice votes for one node.
  isInHeadline: 'unless-on-nodes',
  severity: 'warning',
  impact: 'redundancy',
  explanation: 'The QDevice is configured, but does not vote.',
  fix: 'repair',
};

export const QUORUM_FAULTS = [NO_QUORUM, RESET_COMING, NODE_ABSENT, QDEVICE_NO_VOTE];

const CLIENT_STATES = {
  none: 'No QDevice client is registered with Corosync.',
  silent: 'The QDevice client is not responding to the cluster engine.',
  answers: 'The QDevice client is running, but is not receiving a vote from the server.',
};

function checkQDevice(facts: Facts): Finding[] {
  const { nodes, partitions } = facts;
  const witness = partitions[0]?.reporters[0]?.status.quorum.witness;
  const lacking = witness?.members.filter(({ votes }) => !votes) ?? [];
  if (!witness?.votes || (lacking.length === 0 && witness.members.length > 0)) return [];
  const evidence = lacking.map(({ client, nodeId }) => ({
    node: nodes.find((node) => node.nodeId === nodeId)?.name ?? `node ${nodeId}`,
    text: CLIENT_STATES[client],
  }));
  const names = lacking.length === witness.members.length ? [] : evidence.map(({ node }) => node);
  const isOurs = isAgentCluster(facts);
  // corosync-qdevice-tool needs a running client.
  const remedy =
    !isOurs && lacking.some(({ client }) => client === 'none')
      ? {
          text: `corosync-qdevice is stopped, or has exited because of an invalid configuration or certificate. ${USE_REPAIR}`,
          command: 'journalctl -b -u corosync-qdevice -n 20',
        }
      : {
          text: `The QDevice server may be stopped or unreachable, or may reject the nodes. ${USE_REPAIR}`,
          command: isOurs ? 'pvecm qdevice status' : 'corosync-qdevice-tool -s',
        };
  const message = `The QDevice ${witness.host} is not voting${names.length === 0 ? '' : ` for ${listed(names)}`}.`;
  return [reportFault(QDEVICE_NO_VOTE, { message, nodes: names, subjects: ['QDevice'], evidence, remedy })];
}

const showVotes = ({ quorum: { expectedVotes, quorum, totalVotes }, reporter }: Facts['cluster']): Evidence[] => [
  { node: reporter.name, text: `The cluster has ${totalVotes} of ${expectedVotes} votes, and quorum needs ${quorum}.` },
];

function checkVotes({ cluster, nodes }: Facts): Finding[] {
  const { hasFiles, quorum, writeFault } = cluster;
  if (quorum.quorate || writeFault !== undefined || isQuorumUnknown({ cluster, nodes })) return [];
  const details = { evidence: showVotes(cluster), remedy: describeQuorumRecovery(hasFiles) };
  return [reportFault(NO_QUORUM, { message: 'The cluster has no quorum.', ...details })];
}

function checkWatchdogs(facts: Facts): Finding[] {
  // The second check reports a node that HA cannot keep alive for lack of /etc/pve.
  const stalled = namesOf(listLiveNodes(facts).filter(({ observation }) => findWatchdogStall(observation) !== null));
  const nodes = namesOf(
    facts.cluster.nodes.filter(({ name, resetsAtMs }) => resetsAtMs !== undefined && !stalled.includes(name)),
  );
  const fate =
    nodes.length === 1
      ? 'has no quorum, so its watchdog will reset it'
      : 'have no quorum, so their watchdogs will reset them';
  const remedy =
    'Restoring the connection to the other nodes in time averts the reset. Do not force quorum there: the other nodes may then start the same workloads.';
  return nodes.length === 0 ? [] : [reportFault(RESET_COMING, { message: `${listed(nodes)} ${fate}.`, nodes, remedy })];
}

const CUT_OFF = {
  fix: 'diagnosis',
  remedy: `Its cluster engine is running, so check the cluster network. ${USE_DIAGNOSIS}`,
} as const;

function checkNodes(facts: Facts): ReturnType<Probe> {
  const { cluster, nodes } = facts;
  const classify = ({ inStandby, isChanging, isOff, isOn, nodeId, state }: NodeFacts) => {
    if (state !== 'absent') return 'member';
    if (isOff === true) return 'marked';
    if (inStandby === true || isChanging === true) return 'planned';
    return nodes.some((node) => node.nodeId === nodeId && node.role === 'unknown') ? 'unknown' : isOn ? 'on' : 'off';
  };
  const {
    marked = [],
    member = [],
    off = [],
    on = [],
    planned = [],
    unknown = [],
  } = Object.groupBy(cluster.nodes, classify);
  // Each reachable node may have a cause of its own.
  const groups = [...on.map(({ name }) => [name]), namesOf(off)].filter(({ length }) => length > 0);
  const remedy = {
    text: 'Check that the host is powered on, and check its logs.',
    ...(isAgentCluster(facts) && { command: 'pvecm explain' }),
  };
  const isCutOff = (wanted: string): boolean =>
    nodes.some(
      ({ name, nodeId }) =>
        name === wanted && facts.partitions.slice(1).some(({ nodeIds }) => nodeIds.includes(nodeId)),
    );
  const report = (names: readonly string[], severity: Severity): Finding => {
    const cause = names.every(isCutOff) ? explainSplit(facts, names) : null;
    return reportFault(NODE_ABSENT, {
      message: `${listed(names)} ${isOrAre(names)} ${names.every(isCutOff) ? 'cut off from the other nodes' : 'offline'}.`,
      severity,
      nodes: names,
      evidence: [
        ...showVotes(cluster),
        ...(cause?.evidence ?? []),
        ...listLiveNodes(facts)
          .filter(({ name }) => names.includes(name))
          .flatMap(quoteOutage),
      ],
      ...(names.every(isCutOff) ? CUT_OFF : { remedy }),
      ...(cause && { remedy: cause.remedy }),
    });
  };
  return [
    ...answerFor('quorum', 'yes', namesOf(member)),
    ...answerFor('quorum', 'off', namesOf(planned), `The node is in ${nameStandby(cluster)}, or is being changed.`),
    ...answerFor('quorum', 'off', namesOf(marked), 'The node is off on purpose.'),
    ...answerFor('quorum', 'unknown', namesOf(unknown), 'The node has not reported its state.'),
    ...groups.map((names) => report(names, 'warning')),
    ...(planned.length === 0 ? [] : [report(namesOf(planned), 'info')]),
  ];
}

/** A partial capture knows only the links that corosync-cfgtool has listed. */
function checkPartialCapture(facts: Facts, links: readonly number[]): ReturnType<Probe> {
  const paths = listToolPaths(facts);
  const { up = [], unknown = [] } = Object.groupBy(links, (link) =>
    paths.some((path) => path.link === link && path.connected) ? 'up' : 'unknown',
  );
  const linkDown = LINK_FAULTS.filter(({ id }) => id === 'link-down');
  return [
    ...describeUnnamedNodes(facts).map((found) => reportFault(NODE_ABSENT, found)),
    ...describeDisconnections(facts).flatMap(({ link, ...found }) =>
      linkDown.map((fault) => reportFault(fault, { ...found, subjects: [linkSubject(link)] })),
    ),
    ...answerFor('quorum', 'yes', up.map(linkSubject)),
    ...answerFor('quorum', 'unknown', unknown.map(linkSubject), 'The files do not show that this link works.'),
  ];
}

export const probeQuorum: Probe = (facts) => {
  const links = new Set(facts.nodes.flatMap(({ addresses }) => addresses.map(({ link }) => link)));
  return [
    ...checkVotes(facts),
    ...checkQDevice(facts),
    ...checkWatchdogs(facts),
    ...checkNodes(facts),
    // faults/links.ts reports the links that are down.
    ...(facts.cluster.isPartial
      ? checkPartialCapture(facts, [...links])
      : answerFor('quorum', 'yes', facts.nodes.length < 2 ? [] : [...links].map(linkSubject))),
  ];
};
