/** The first check: one partition has quorum, with all its nodes and links. The cluster engines answer it. */
import { isOrAre } from '../../counted.ts';
import { listed } from '../../conf/named-node.ts';
import { describeQuorumRecovery } from '../../conf/repair-advice.ts';
import type { Facts, NodeFacts } from '../cluster/facts.ts';
import { listLiveNodes } from '../cluster/live-nodes.ts';
import { findWatchdogStall } from '../cluster/proxmox-node.ts';
import { quoteOutage } from '../cluster/tool-output.ts';
import { linkSubject } from '../faults/links.ts';
import { answerFor, type Probe } from './check.ts';
import { namesOf } from '../cluster/hosts.ts';
import { isQuorumUnknown } from '../faults/missing-facts.ts';
import type { Finding } from '../finding.ts';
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
  fix: 'remedy',
};

const NODE_ABSENT: Fault = {
  ...SYMPTOM,
  id: 'node-absent',
  severity: 'warning',
  impact: 'redundancy',
  explanation: 'A node of the nodelist is not a member of the cluster.',
  fix: 'remedy',
};

const QDEVICE_NO_VOTE: Fault = {
  ...SYMPTOM,
  id: 'witness-no-vote',
  severity: 'warning',
  impact: 'redundancy',
  explanation: 'The QDevice is configured, but does not vote.',
  fix: 'repair',
};

export const QUORUM_FAULTS = [NO_QUORUM, RESET_COMING, NODE_ABSENT, QDEVICE_NO_VOTE];

function checkVotes({ cluster, nodes }: Facts): Finding[] {
  const { hasFiles, quorum, reporter, witnessAway, writeFault } = cluster;
  const found = witnessAway
    ? [reportFault(QDEVICE_NO_VOTE, { message: 'The QDevice is not voting.', subjects: ['QDevice'] })]
    : [];
  if (quorum.quorate || writeFault !== undefined || isQuorumUnknown(nodes)) return found;
  const text = `The cluster has ${quorum.totalVotes} of ${quorum.expectedVotes} votes, and quorum needs ${quorum.quorum}.`;
  const details = { evidence: [{ node: reporter.name, text }], remedy: describeQuorumRecovery(hasFiles) };
  return [reportFault(NO_QUORUM, { message: 'The cluster has no quorum.', ...details }), ...found];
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
  return nodes.length === 0 ? [] : [reportFault(RESET_COMING, { message: `${listed(nodes)} ${fate}.`, nodes })];
}

function checkNodes({ cluster, nodes }: Facts): ReturnType<Probe> {
  const classify = ({ inStandby, isChanging, isOn, nodeId, state }: NodeFacts) => {
    if (state !== 'away') return 'member';
    if (inStandby === true || isChanging === true) return 'planned';
    return nodes.some((node) => node.nodeId === nodeId && node.role === 'unknown') ? 'unknown' : isOn ? 'on' : 'off';
  };
  const { member = [], off = [], on = [], planned = [], unknown = [] } = Object.groupBy(cluster.nodes, classify);
  // Each reachable node may have a cause of its own.
  const groups = [...on.map(({ name }) => [name]), namesOf(off)].filter(({ length }) => length > 0);
  const remedy = 'Check that the host is powered on, and check its logs.';
  return [
    ...answerFor('quorum', 'yes', namesOf(member)),
    ...answerFor('quorum', 'off', namesOf(planned), 'The node is in standby, or is being changed.'),
    ...answerFor('quorum', 'unknown', namesOf(unknown), 'The node has not reported its state.'),
    ...groups.map((names) =>
      reportFault(NODE_ABSENT, {
        message: `${listed(names)} ${isOrAre(names)} offline.`,
        nodes: names,
        remedy,
        evidence: listLiveNodes({ nodes })
          .filter(({ name }) => names.includes(name))
          .flatMap(quoteOutage),
      }),
    ),
  ];
}

export const probeQuorum: Probe = (facts) => {
  const links = new Set(facts.nodes.flatMap(({ addresses }) => addresses.map(({ link }) => link)));
  return [
    ...checkVotes(facts),
    ...checkWatchdogs(facts),
    ...checkNodes(facts),
    // faults/links.ts reports the links that are down.
    ...answerFor('quorum', 'yes', facts.nodes.length < 2 ? [] : [...links].map(linkSubject)),
  ];
};
