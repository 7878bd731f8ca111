/** The first check: one partition has quorum, with all its nodes and links. The cluster engines answer it. */
import { listed } from '../../conf/named-node.ts';
import type { Facts, NodeFacts } from '../cluster/facts.ts';
import { listHaltedGuests } from '../cluster/halted-guests.ts';
import { listLiveNodes } from '../cluster/live-nodes.ts';
import { findWatchdogStall } from '../cluster/proxmox-node.ts';
import { isHaltExpected } from '../cluster/running-changes.ts';
import { linkSubject } from '../faults/links.ts';
import { NODE_ABSENT, probeNodes, showVotes } from './absent-nodes.ts';
import { answerFor, type Probe } from './answers.ts';
import { probePartial } from './partial-quorum.ts';
import { isAgentCluster, namesOf } from '../cluster/hosts.ts';
import { isQuorumUnknown } from '../faults/missing-facts.ts';
import { askForNetwork, withFate, type Finding, type Remedy } from '../finding.ts';
import { reportFault, type Fault } from '../faults/fault.ts';
import { UNKNOWN_QDEVICE } from '../observation/partial-facts.ts';

const SYMPTOM = { check: 'quorum', needs: ['engine'], isInHeadline: true } as const;

const NO_QUORUM: Fault = {
  ...SYMPTOM,
  id: 'no-quorum',
  severity: 'error',
  impact: 'service',
  explanation: 'Too few nodes reach each other. /etc/pve is read-only, and HA does not start anything.',
  fixSummary:
    'Bring the other nodes back. *Repair* can force quorum, but do that only if you are sure that they are powered off. Follow [Recover from lost quorum](guides/lost-quorum.md).',
  fix: 'repair',
};

const RESET_COMING: Fault = {
  ...SYMPTOM,
  id: 'reset-coming',
  severity: 'error',
  impact: 'reset',
  explanation:
    'A node with an armed watchdog has lost quorum. The watchdog resets it, so that HA can recover its workloads.',
  fixSummary:
    "Restore the node's connection to the others before the countdown ends. Force quorum on it only if you are sure that all other nodes are powered off, because they may otherwise start the same workloads.",
};

const QDEVICE_NO_VOTE: Fault = {
  ...SYMPTOM,
  id: 'witness-no-vote',
  // The headline omits a fault of single nodes, because the cluster has all its votes while the QDevice votes for any node.
  isInHeadline: 'unless-on-nodes',
  severity: 'warning',
  impact: 'redundancy',
  explanation: 'The QDevice is configured, but does not vote.',
  fixSummary:
    '*Repair* starts the QDevice client or server if it is stopped, and replaces certificates that do not match. If a server without SSH has lost its CA, [reconnect the QDevice](guides/add-qdevice.md#if-the-server-has-lost-its-certificates). Also check that the nodes can reach the server, by default on TCP port 5403.',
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
  const qdevice = partitions[0]?.reporters[0]?.status.quorum.witness;
  const lacking = qdevice?.members.filter(({ votes }) => !votes) ?? [];
  if (!qdevice?.votes || (lacking.length === 0 && qdevice.members.length > 0)) return [];
  const evidence = lacking.map(({ client, nodeId }) => ({
    node: nodes.find((node) => node.nodeId === nodeId)?.name ?? `node ${nodeId}`,
    text: CLIENT_STATES[client],
  }));
  // A side without quorum cannot tell whether the QDevice votes for the other side.
  const isOneSide = facts.cluster.isPartial === true && !facts.cluster.quorum.quorate;
  const names = lacking.length === qdevice.members.length && !isOneSide ? [] : evidence.map(({ node }) => node);
  const isOurs = isAgentCluster(facts);
  // corosync-qdevice-tool needs a running client.
  const remedy =
    !isOurs && lacking.some(({ client }) => client === 'none')
      ? {
          text: 'corosync-qdevice is stopped, or has exited because of an invalid configuration or certificate.',
          command: 'journalctl -b -u corosync-qdevice -n 20',
        }
      : {
          text: `${isOneSide ? 'After a split, the QDevice votes for only one side. Otherwise its' : 'The QDevice'} server may be stopped or unreachable, or may reject the nodes.`,
          command: isOurs ? 'pvecm qdevice status' : 'corosync-qdevice-tool -s',
        };
  const message = `${['The QDevice', qdevice.host === UNKNOWN_QDEVICE ? [] : qdevice.host].flat().join(' ')} is not voting${names.length === 0 ? '' : ` for ${listed(names)}`}.`;
  return [reportFault(QDEVICE_NO_VOTE, { message, nodes: names, subjects: ['QDevice'], evidence, remedy })];
}

const responds = ({ hasReported, isOn }: NodeFacts): boolean => hasReported === true || isOn === true;

/** Returns the absent nodes that may be powered off. Returns none if another partition is running, because forcing quorum is then unsafe. */
function listMaybeOff({ cluster: { nodes, quorum } }: Facts): string[] {
  const absent = nodes.filter(({ state }) => state === 'absent');
  const isRunning = ({ status: { state } }: NodeFacts): boolean => state === 'cut-off';
  return quorum.quorate || absent.some(isRunning) ? [] : namesOf(absent.filter((node) => !responds(node)));
}

function adviseOnQuorum(facts: Facts): Remedy {
  const { hasFiles, nodes, quorum } = facts.cluster;
  const off = listMaybeOff(facts);
  if (quorum.totalVotes >= quorum.expectedVotes && nodes.every(({ state }) => state !== 'absent'))
    return {
      text: 'No node and no vote is missing. If this lasts for more than a few seconds, check the logs of the nodes.',
    };
  if (nodes.some(({ status }) => status.state === 'cut-off'))
    return {
      ...askForNetwork('Restore the connection between the nodes.'),
      doNot:
        'Do not force quorum while nodes are running in another partition, because both sides could then run the same workloads.',
    };
  // A node that responds can rejoin and vote, which is safer than forcing quorum.
  const canReturn = off.length === 0 || nodes.some((node) => node.state === 'absent' && responds(node));
  return {
    text: canReturn
      ? 'Bring the other nodes back into the cluster.'
      : `Bring ${listed(off)} back, or force quorum if you are sure that ${off.length === 1 ? 'it is' : 'they are'} powered off.`,
    ...(off.length > 0 && { task: { kind: 'power-on', nodes: off } }),
    byHand: `If you are sure that the other nodes are powered off, you can restore quorum with "${hasFiles ? 'pvecm expected' : 'corosync-quorumtool -e'} VOTES", where VOTES is the total of the online nodes' votes.`,
  };
}

/** The nodes that the files do not show may have quorum, so this speaks only of the partitions that they do show. */
const checkPartitions = (facts: Facts): Finding[] =>
  facts.partitions.flatMap(({ nodeIds, reporters, votes }) => {
    const nodes = namesOf(facts.nodes.filter(({ nodeId }) => nodeIds.includes(nodeId)));
    const summary = `No quorum on ${nodes.length > 2 ? `${nodes.length} nodes` : listed(nodes)}`;
    const subject = `There is no quorum on ${listed(nodes)}.`;
    const isWaiting = votes.total >= votes.needed && reporters[0]?.status.quorum.flags.includes('WaitForAll') === true;
    const count = `${nodes.length === 1 ? 'It has' : 'They have'} ${votes.total} of ${votes.expected} votes`;
    const detail = isWaiting
      ? `${count}, which is enough, but wait_for_all requires that all nodes have been online at the same time.`
      : votes.needed === 0
        ? ''
        : `${count}, and quorum needs ${votes.needed}.`;
    return reportFault(NO_QUORUM, {
      message: subject,
      detail,
      cause: isWaiting ? `There is no quorum on ${listed(nodes)} because of wait_for_all.` : subject,
      summary,
      nodes,
      fix: 'remedy',
      remedy: {
        text: 'Start the other nodes, or restore the connection to them.',
        doNot:
          'Do not force quorum unless you are sure that the other nodes are powered off: both sides could then run the same workloads.',
      },
    });
  });

function checkVotes(facts: Facts): ReturnType<Probe> {
  const { cluster } = facts;
  if (cluster.quorum.quorate || cluster.writeFault !== undefined) return [];
  if (isQuorumUnknown(facts)) return cluster.isPartial ? checkPartitions(facts) : [];
  if (isHaltExpected(cluster))
    return answerFor('quorum', 'unknown', namesOf(cluster.nodes), 'A change is in progress.');
  const halted = listHaltedGuests(facts);
  const details = {
    ...(halted.length > 0 && { workloads: withFate(halted, 'down') }),
    evidence: showVotes(cluster),
    remedy: adviseOnQuorum(facts),
  };
  return [reportFault(NO_QUORUM, { message: 'The cluster has no quorum.', ...details })];
}

function adviseOnReset(facts: Facts): Remedy {
  const off = listMaybeOff(facts);
  if (off.length === 0)
    return {
      ...askForNetwork('Restoring the connection to the other nodes in time averts the reset.'),
      doNot: 'Do not force quorum on a node that is cut off: the other nodes may then start the same workloads.',
    };
  const they = off.length === 1 ? 'it is' : 'they are';
  return {
    text: `Only quorum averts the reset. Bring ${listed(off)} back in time, or force quorum if you are sure that ${they} powered off.`,
    task: { kind: 'power-on', nodes: off },
    doNot: `Do not force quorum if ${listed(off)} may still be running: both sides could then run the same workloads.`,
  };
}

function checkWatchdogs(facts: Facts): Finding[] {
  // The check "Shared configuration" already reports a node whose watchdog expires because /etc/pve does not work.
  const stalled = namesOf(listLiveNodes(facts).filter(({ observation }) => findWatchdogStall(observation) !== null));
  const nodes = namesOf(
    facts.cluster.nodes.filter(({ name, resetsAtMs }) => resetsAtMs !== undefined && !stalled.includes(name)),
  );
  if (nodes.length === 0) return [];
  const fate =
    nodes.length === 1
      ? 'has no quorum, so its watchdog will reset it'
      : 'have no quorum, so their watchdogs will reset them';
  const message = `${listed(nodes)} ${fate}.`;
  return [reportFault(RESET_COMING, { message, nodes, resets: nodes, remedy: adviseOnReset(facts) })];
}

export const probeQuorum: Probe = (facts) => {
  const links = new Set(facts.nodes.flatMap(({ addresses }) => addresses.map(({ link }) => link)));
  return [
    ...checkVotes(facts),
    ...checkQDevice(facts),
    ...checkWatchdogs(facts),
    // faults/links.ts reports the links that are down.
    ...(facts.cluster.isPartial
      ? probePartial(facts, [...links], probeNodes(facts))
      : [
          ...probeNodes(facts),
          ...answerFor('quorum', 'yes', facts.nodes.length < 2 ? [] : [...links].map(linkSubject)),
        ]),
  ];
};
