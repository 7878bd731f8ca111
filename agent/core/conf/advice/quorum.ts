/** Design advice on nodes, votes and the QDevice. */
import { decidingLine } from '../consequences/quorum.ts';
import { computeTolerance, nameNodes, type Tolerance } from '../consequences/tolerance.ts';
import { setValue } from '../edits.ts';
import { model, wholeNumber } from '../model.ts';
import { editing, type Fix } from '../rules/report.ts';
import { entryAt, sectionsAt, valueRange, type ConfDocument } from '../syntax.ts';
import type { DesignFacts, Weakness } from './advice.ts';

interface Subject extends Tolerance {
  readonly document: ConfDocument;
  readonly facts: DesignFacts;
  /** The line of the setting that decides the votes. */
  readonly line: number | null;
}

const ADD_VOTE = {
  remedy: 'Add a QDevice on a host outside the cluster, or a third node.',
  actions: ['add-qdevice', 'add-node'],
} as const;

export function reviewQuorum(document: ConfDocument, facts: DesignFacts): Weakness[] {
  // The design does not depend on which nodes are online.
  const tolerance = computeTolerance(document, { ...facts, ring: undefined }, facts.machines);
  const subject = { ...tolerance, document, facts, line: decidingLine(document) };
  const { isCounted, quorum, ring, qdevice } = tolerance.voting;
  if (ring.length === 1) return [describeSingleNode(subject)];
  if (!isCounted) return [describeMissingProvider(subject)];
  // These files have errors, and their votes say nothing about the intended design.
  if (ring.length === 0 || !quorum.quorate || (model(document).quorum.device !== null && qdevice === 0)) return [];
  const main =
    checkDeviceHost(subject) ??
    checkCriticalNodes(subject) ??
    checkTwoNodeMode(subject) ??
    checkEvenSplit(subject) ??
    checkOddDevice(subject) ??
    checkUnequalVotes(subject);
  return [main, checkLastManStanding(subject)].filter((weakness) => weakness !== null);
}

const describeSingleNode = ({ document }: Subject): Weakness => ({
  rule: 'single-node',
  line: sectionsAt(document, 'nodelist')[0]?.line ?? null,
  message: 'The cluster has only one node.',
  why: 'If the node fails, no other node can take over.',
  remedy: 'Add two more nodes, or one node and a QDevice.',
  isSinglePointOfFailure: true,
  actions: ['add-node'],
  coveredBy: ['worse-nodes'],
});

const describeMissingProvider = ({ document }: Subject): Weakness => ({
  rule: 'no-quorum-provider',
  line: sectionsAt(document, 'quorum')[0]?.line ?? null,
  message: 'The cluster does not use quorum.',
  why: 'A network split causes a split brain.',
  remedy: 'Set "provider: corosync_votequorum" in the quorum section.',
  isSinglePointOfFailure: false,
  coveredBy: ['no-quorum', 'worse-votes'],
});

/** The upgrade check of Proxmox VE warns of this too. */
function checkUnequalVotes({ document }: Subject): Weakness | null {
  const entries = sectionsAt(document, 'nodelist.node').flatMap((node) =>
    node.entries.filter(({ name, value }) => name === 'quorum_votes' && Number(value) !== 1),
  );
  if (entries[0] === undefined) return null;
  return {
    rule: 'unequal-votes',
    line: entries[0].line,
    message: 'Not every node has exactly one vote.',
    why: 'Which failures the cluster survives then depends on the nodes that fail, and ffsplit and last_man_standing cannot be used.',
    remedy: 'Give every node one vote. To break a tie, add a QDevice.',
    isSinglePointOfFailure: false,
    fix: { title: 'Give every node one vote', edits: entries.map((entry) => ({ ...valueRange(entry), text: '1' })) },
    coveredBy: ['worse-nodes', 'last-man-votes'],
  };
}

function checkDeviceHost({ critical, deviceHost, document }: Subject): Weakness | null {
  if (deviceHost === null) return null;
  const isCritical = critical.includes(deviceHost);
  return {
    rule: 'qdevice-on-node',
    line: entryAt(document, 'quorum.device.net', 'host')?.line ?? null,
    message: `The QDevice runs on ${deviceHost.name}, which is a cluster node.`,
    why: `When ${deviceHost.name} fails, the QDevice fails with it${isCritical ? ' and the cluster loses quorum' : ''}.`,
    remedy: 'Run corosync-qnetd on a host outside the cluster.',
    isSinglePointOfFailure: critical.length > 0,
    coveredBy: ['worse-nodes'],
  };
}

function checkCriticalNodes(subject: Subject): Weakness | null {
  const { critical, document, facts, line, spare, voting } = subject;
  const [first] = critical;
  if (first === undefined) return null;
  const { quorum, ring, qdevice } = voting;
  const shared = { line, isSinglePointOfFailure: true, coveredBy: ['worse-nodes', 'expected-votes'] };
  const isEqual = ring.every(({ votes }) => votes === first.votes);
  if (ring.length === 2 && qdevice === 0 && isEqual && spare.length === 0) {
    const allowsTwoNode = facts.proxmox !== true && !facts.hasTree;
    return {
      ...shared,
      ...ADD_VOTE,
      rule: 'two-nodes-no-qdevice',
      message: 'A two-node cluster without a QDevice cannot tolerate a node failure.',
      why: 'When either node fails or reboots, the other one loses quorum.',
      remedy: `${ADD_VOTE.remedy}${allowsTwoNode ? ' With Pacemaker and working fencing, "two_node: 1" is an alternative.' : ''}`,
    };
  }
  if (ring.length === 2 && qdevice === 0 && isEqual)
    return {
      ...shared,
      ...ADD_VOTE,
      rule: 'tie-breaker-required',
      message: `The cluster stops when ${first.name} fails.`,
      why: `${first.name} is the tie-breaker, so ${nameNodes(spare)} cannot continue alone.`,
    };
  if (isEqual)
    return {
      ...shared,
      rule: 'no-failure-tolerated',
      message: 'The cluster loses quorum when any node fails.',
      why: `Quorum needs ${quorum.quorum} of ${quorum.totalVotes} votes.`,
      remedy: 'Remove expected_votes, so that the expected votes are calculated from the nodelist.',
    };
  const holder = critical.find(({ votes }) => votes >= quorum.quorum);
  const needsVote = ring.length === 2 && qdevice === 0;
  const unusual = sectionsAt(document, 'nodelist.node')[(holder ?? first).index]?.entries.findLast(
    ({ name, value }) => name === 'quorum_votes' && wholeNumber(value) !== 1,
  );
  return {
    ...shared,
    rule: holder === undefined ? 'node-required' : 'node-holds-majority',
    line: unusual?.line ?? line,
    message:
      holder === undefined
        ? `The cluster loses quorum when ${nameNodes(critical, 'or')} fails.`
        : `${holder.name} holds the majority: ${holder.votes} of ${quorum.totalVotes} votes.`,
    why:
      holder === undefined
        ? `The votes are unevenly distributed, so the remaining nodes would have fewer than the ${quorum.quorum} votes required for quorum.`
        : 'If that node fails or reboots, all other nodes lose quorum.',
    remedy: `Give every node one vote${needsVote ? ', and add a QDevice or a third node' : ''}.`,
    // With two nodes, equal votes alone would make both of them required.
    ...(needsVote ? { actions: ADD_VOTE.actions } : { fix: equalizeVotes(subject) }),
  };
}

/** Null where other settings count on the present votes. */
function equalizeVotes({ document }: Subject): Fix | null {
  const { device, expectedVotes, twoNode } = model(document).quorum;
  if (expectedVotes !== null || twoNode || (device !== null && device.votes !== 1)) return null;
  const edits = sectionsAt(document, 'nodelist.node')
    .flatMap(({ entries }) => entries)
    .filter(({ name, value }) => name === 'quorum_votes' && wholeNumber(value) !== 1)
    .map((entry) => ({ ...valueRange(entry), text: '1' }));
  return { title: 'Give every node one vote', edits };
}

function checkTwoNodeMode({ facts, line, voting }: Subject): Weakness | null {
  if (!voting.quorum.flags.includes('2Node') || voting.ring.length !== 2 || voting.qdevice > 0) return null;
  const isProxmox = facts.proxmox === true;
  return {
    rule: 'two-node-split',
    line,
    message: 'With two_node, both nodes keep quorum in a network split.',
    why: isProxmox
      ? 'Both nodes can then write to /etc/pve. Proxmox VE HA fences only a node that has lost quorum, so a guest can run on both nodes at once.'
      : 'Only fencing prevents a split brain, and the nodes race to fence each other. Proxmox VE has no such fencing.',
    remedy: isProxmox
      ? 'Replace two_node with a QDevice on a host outside the cluster, or with a third node.'
      : 'Add a QDevice. Otherwise, test Pacemaker fencing and set a fencing delay (priority-fencing-delay or pcmk_delay_max).',
    isSinglePointOfFailure: false,
    actions: ADD_VOTE.actions,
  };
}

function checkEvenSplit({ line, spare, voting: { quorum, qdevice } }: Subject): Weakness | null {
  const voters = spare.filter(({ votes }) => votes > 0);
  const isEven = voters.length % 2 === 0 && voters.every(({ votes }) => votes === voters[0]?.votes);
  if (qdevice > 0 || voters.length < 4 || !isEven || quorum.flags.includes('2Node')) return null;
  const half = voters.length / 2;
  const tieBreaker = spare.find(({ nodeId }) => nodeId === quorum.tieOrder?.[0]);
  return {
    rule: 'even-split',
    line,
    message: `In a ${half}:${half} split, ${tieBreaker === undefined ? 'neither side' : `only the side with ${tieBreaker.name}`} keeps quorum.`,
    why:
      tieBreaker === undefined
        ? `If the nodes are spread evenly over two rooms or switches, losing either one stops the cluster.`
        : 'If the side with the tie-breaker node loses power, the other side loses quorum.',
    remedy: 'Add a QDevice in a third location.',
    isSinglePointOfFailure: false,
    actions: ['add-qdevice'],
  };
}

function checkOddDevice({ document, line, voting: { quorum, ring, qdevice } }: Subject): Weakness | null {
  const nodeVotes = quorum.totalVotes - qdevice;
  if (qdevice === 0 || nodeVotes % 2 === 0 || ring.length % 2 === 0) return null;
  const isLastMan = model(document).quorum.device?.algorithm === 'lms' && qdevice >= nodeVotes - 1;
  return {
    rule: 'qdevice-odd-nodes',
    line,
    message: `A QDevice ${isLastMan ? 'is a trade-off' : 'does not help'} with an odd number of nodes.`,
    why: isLastMan
      ? 'A single node can keep quorum, but while the QDevice is down, any node failure causes a loss of quorum. Proxmox VE discourages this setup.'
      : `The QDevice raises the number of votes required for quorum to ${quorum.quorum}, so the cluster tolerates fewer failures while the QDevice is down.`,
    remedy: isLastMan
      ? 'Remove the QDevice, unless the cluster must keep quorum with only one node left.'
      : 'Remove the QDevice, or add a node.',
    isSinglePointOfFailure: false,
    coveredBy: ['device-outweighs'],
  };
}

function checkLastManStanding({ document, voting }: Subject): Weakness | null {
  const { device, lastManStanding, waitForAll } = model(document).quorum;
  if (!lastManStanding || waitForAll || device !== null || voting.deciding !== 'corosync') return null;
  return {
    rule: 'last-man-without-wait',
    line: entryAt(document, 'quorum', 'last_man_standing')?.line ?? null,
    message: 'last_man_standing is set without wait_for_all.',
    why: 'Nodes that restart while isolated can form their own quorate partition alongside the running cluster, which causes a split brain.',
    remedy:
      'Set "wait_for_all: 1". After a full shutdown, all nodes must then be online before the cluster has quorum.',
    isSinglePointOfFailure: false,
    fix: editing('Set wait_for_all', document, (text) => setValue(text, 'quorum', 'wait_for_all', '1')),
    coveredBy: ['tie-breaker-odd'],
  };
}
