/** The topics of quorum: the nodes that may fail, and the votes that are needed. */
import { quorumInEffect } from '../quorum-options.ts';
import { counted } from '../../counted.ts';
import { majorityOf } from '../../quorum/majority.ts';
import { votingOf, type Voting } from '../voting.ts';
import { changesVotes, isKeyOf } from '../difference.ts';
import { model } from '../model.ts';
import { entryAt, sectionsAt, type ConfDocument } from '../syntax.ts';
import { computeTolerance, nameNodes, type NamedVoter, type Tolerance } from './tolerance.ts';
import type { Judgement, Topic } from './topic.ts';

type Survival = Judgement & Tolerance;

/** The line of the setting that makes these votes unusual, or else that of the nodelist. */
export function decidingLine(document: ConfDocument): number | null {
  const { nodelist } = model(document);
  const quorum = quorumInEffect(model(document));
  const flag = (name: string, isOn: boolean) => (isOn ? entryAt(document, 'quorum', name) : null);
  const nodes = sectionsAt(document, 'nodelist.node');
  const weighted = nodes[nodelist.findIndex(({ votes }) => votes !== 1)];
  const place =
    flag('auto_tie_breaker', quorum.autoTieBreaker) ??
    flag('two_node', quorum.twoNode) ??
    flag('last_man_standing', quorum.lastManStanding) ??
    flag('expected_votes', quorum.expectedVotes !== null) ??
    sectionsAt(document, 'quorum.device')[0] ??
    weighted?.entries.findLast(({ name }) => name === 'quorum_votes') ??
    sectionsAt(document, 'nodelist')[0];
  return place?.line ?? null;
}

function describeTolerance({ atOnce, critical, inTurn, spare, unjoined, voting }: Tolerance): string | null {
  const { deciding, isCounted, quorum, qdevice } = voting;
  if (!isCounted) return 'Votes are not counted, so a network split causes a split brain.';
  if (unjoined.length > 0)
    return `The count excludes ${nameNodes(unjoined)}, which ${unjoined.length === 1 ? 'has' : 'have'} not joined the cluster.`;
  if (critical.length > 0 && spare.length > 0) return `Quorum depends on ${nameNodes(critical)}.`;
  if (quorum.flags.includes('2Node') && deciding === 'corosync')
    return 'In a network split both sides keep quorum, so fencing is required.';
  if (inTurn > atOnce) return `The number of tolerated failures rises to ${inTurn} if the nodes fail one at a time.`;
  return qdevice > 0 && atOnce > 0 ? 'This applies as long as the QDevice is reachable.' : null;
}

/** Below 0 when there is no quorum now. */
const toleratedNow = ({ atOnce, degraded }: Tolerance): number => degraded?.atOnce ?? atOnce;

export const NODES: Topic<Survival> = {
  topic: 'nodes',
  title: 'Node failures tolerated',
  concerns: (change) => changesVotes(change) || isKeyOf(change, 'quorum.device.net', 'host'),
  judge(document, facts) {
    const tolerance = computeTolerance(document, facts);
    const { atOnce, degraded, voting } = tolerance;
    // Corosync 2 needs neither a nodelist nor expected_votes.
    const isKnown = voting.ring.length > 0 && voting.isCounted;
    return {
      ...tolerance,
      words: isKnown ? String(atOnce) : 'unknown',
      now:
        degraded === null
          ? undefined
          : { words: degraded.atOnce < 0 ? 'no quorum' : String(degraded.atOnce), cause: degraded.cause },
      isSinglePointOfFailure: isKnown && toleratedNow(tolerance) < 1,
      isUnsafe: !voting.isCounted || (voting.quorum.flags.includes('2Node') && voting.deciding === 'corosync'),
      detail: describeTolerance(tolerance),
      line: decidingLine(document),
    };
  },
  harm(before, after) {
    // A cluster without quorum tolerates nothing safely. The row of the votes reports that.
    if (!before.voting.isCounted || !after.voting.isCounted) return null;
    const isNew = ({ name, nodeId }: NamedVoter): boolean =>
      !before.critical.some((node) => node.nodeId === nodeId || node.name === name);
    const why =
      before.critical.length > 0
        ? `Without this change, quorum depends only on ${nameNodes(before.critical)}.`
        : `Without this change, the cluster tolerates ${counted(before.atOnce, 'node failure')}.`;
    const cause = after.degraded !== null && toleratedNow(after) < toleratedNow(before) ? after.degraded.cause : null;
    const repair = 'Fix that problem before you change the votes.';
    if (cause !== null && toleratedNow(after) < 0)
      return { message: `The cluster would have no quorum, because ${cause}.`, why: repair };
    if (before.spare.length > 0 && after.critical.some(isNew)) {
      const who = after.spare.length === 0 ? 'any one node' : nameNodes(after.critical, 'or');
      return { message: `The cluster would lose quorum when ${who} fails.`, why };
    }
    if (after.atOnce < before.atOnce)
      return { message: `The cluster would tolerate only ${counted(after.atOnce, 'node failure')}.`, why };
    if (cause !== null) {
      const left =
        toleratedNow(after) === 0 ? 'no further node failure' : `only ${counted(toleratedNow(after), 'node failure')}`;
      return { message: `The cluster would tolerate ${left} while ${cause}.`, why: repair };
    }
    return after.inTurn < before.inTurn
      ? {
          message: `The cluster would tolerate the loss of only ${counted(after.inTurn, 'node')}, even if the nodes fail one at a time.`,
          why: `Without this change, the cluster tolerates the loss of up to ${before.inTurn} of its nodes, one at a time.`,
        }
      : null;
  },
};

interface Needed extends Judgement {
  readonly voting: Voting;
}

export const VOTES: Topic<Needed> = {
  topic: 'votes',
  title: 'Votes needed',
  concerns: changesVotes,
  judge(document, facts) {
    const voting = votingOf(model(document), facts);
    const { isCounted, quorum, qdevice } = voting;
    const detail = !quorum.quorate
      ? 'The cluster can never reach quorum.'
      : quorum.flags.includes('AutoTieBreaker')
        ? 'Half of the votes are enough for quorum if they include the vote of the tie-breaker node.'
        : qdevice > 0
          ? `The QDevice has ${counted(qdevice, 'vote')}.`
          : null;
    const words = isCounted ? `${quorum.quorum} of ${quorum.totalVotes}` : 'none: votes are not counted';
    return { words, detail, line: decidingLine(document), voting };
  },
  harm(before, after) {
    if (!before.voting.isCounted) return null;
    if (!after.voting.isCounted)
      return { message: 'Votes would no longer be counted.', why: 'A network split would cause a split brain.' };
    // More votes are needed with every second node that joins. It is a loss only when they are more than a majority.
    const excess = ({ voting: { quorum } }: Needed): number =>
      Math.max(0, quorum.quorum - majorityOf(quorum.totalVotes));
    return excess(after) > excess(before)
      ? {
          message: `Quorum would need ${after.words} votes, which is more than a simple majority.`,
          why: `Without this change, quorum needs ${before.words}.`,
        }
      : null;
  },
};
