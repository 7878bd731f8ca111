/** The topics of quorum: the nodes that may fail, and the votes that are needed. */
import { counted } from '../../counted.ts';
import { afterFailures, survivableAtOnce, survivableFailures } from '../../quorum/failures.ts';
import { votingOf, type Voting } from '../voting.ts';
import { changesVotes } from '../difference.ts';
import { model } from '../model.ts';
import { listed } from '../named-node.ts';
import { entryAt, sectionsAt, type ConfDocument } from '../syntax.ts';
import { unjoinedNodes } from './absent-nodes.ts';
import type { Judgement, Topic } from './topic.ts';

interface NamedVoter {
  readonly nodeId: number;
  readonly name: string;
}

interface Survival extends Judgement {
  /** So many nodes may fail at once, whichever they are. */
  readonly atOnce: number;
  readonly inTurn: number;
  /** The loss of one of these nodes ends the quorum. */
  readonly critical: readonly NamedVoter[];
  readonly spare: readonly NamedVoter[];
  readonly isCounted: boolean;
}

/** Names at most three nodes, so that the words stay short. */
const some = (nodes: readonly NamedVoter[]): string => {
  const names = nodes.map(({ name }) => name);
  return listed(names.length <= 3 ? names : [...names.slice(0, 2), `${names.length - 2} more`]);
};

const anyOf = (count: number): string =>
  count === 0 ? 'no node' : `any ${count === 1 ? 'one node' : `${count} nodes`}`;

/** The line of the setting that makes these votes unusual, or else that of the nodelist. */
function decidingLine(document: ConfDocument): number | null {
  const { nodelist, quorum } = model(document);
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

function survivalDetail(
  { deciding, isCounted, quorum, witness }: Voting,
  atOnce: number,
  inTurn: number,
): string | null {
  if (!isCounted) return 'Votes are not counted, so every part of a divided cluster goes on.';
  if (quorum.flags.includes('2Node'))
    return deciding === 'corosync'
      ? 'When only the network fails, both sides go on: that needs fencing.'
      : 'Only the node with the lower id goes on alone.';
  if (inTurn > atOnce) return `One after the other, ${counted(inTurn, 'node')} may fail.`;
  return witness > 0 ? 'That holds while the witness answers.' : null;
}

export const NODES: Topic<Survival> = {
  topic: 'nodes',
  title: 'Survives losing',
  concerns: changesVotes,
  judge(document, facts) {
    const conf = model(document);
    const voting = votingOf(conf, facts);
    const { deciding, isCounted } = voting;
    const unjoined = unjoinedNodes(document, facts);
    const isPresent = ({ nodeId }: { readonly nodeId: number }): boolean =>
      !unjoined.some((node) => node.nodeId === nodeId);
    const listedNodes = voting.ring.map(({ nodeId }, index) => {
      const { name = null, addresses = [] } = conf.nodelist[index] ?? {};
      return { nodeId, name: name ?? addresses[0]?.address ?? `node ${Math.abs(nodeId)}` };
    });
    const nodes = listedNodes.filter(isPresent);
    const absent = listedNodes.filter((node) => !isPresent(node));
    const ring = voting.ring.filter(isPresent);
    const totalVotes = unjoined.reduce((left, { votes }) => left - votes, voting.quorum.totalVotes);
    const quorum = { ...voting.quorum, totalVotes };
    const critical = nodes.filter(({ nodeId }) => !afterFailures([nodeId], ring, quorum, deciding).quorate);
    const spare = nodes.filter((node) => !critical.includes(node));
    const atOnce = survivableAtOnce(ring, quorum, deciding);
    const inTurn = quorum.flags.includes('LastManStanding') ? survivableFailures(ring, quorum, deciding) : atOnce;
    const words =
      critical.length === 0 || spare.length === 0
        ? anyOf(atOnce)
        : critical.length < spare.length
          ? `any node but ${some(critical)}`
          : `only ${some(spare).replace(' and ', ' or ')}`;
    const detail =
      absent.length > 0 && isCounted
        ? `That is without ${some(absent)}, which ${absent.length === 1 ? 'has' : 'have'} not joined.`
        : survivalDetail(voting, atOnce, inTurn);
    return { words, detail, line: decidingLine(document), atOnce, inTurn, critical, spare, isCounted };
  },
  harm(before, after) {
    // A cluster without quorum survives nothing safely. The topic of votes tells of that.
    if (!before.isCounted || !after.isCounted) return null;
    const isNew = ({ nodeId }: NamedVoter): boolean => !before.critical.some((one) => one.nodeId === nodeId);
    const why = `Until now it survives losing ${before.words}.`;
    if (before.spare.length > 0 && after.critical.some(isNew)) {
      const who = after.spare.length === 0 ? 'any one node' : some(after.critical).replace(' and ', ' or ');
      return { message: `The cluster would lose quorum when ${who} fails.`, why };
    }
    if (after.atOnce < before.atOnce)
      return { message: `The cluster would survive losing only ${counted(after.atOnce, 'node')}.`, why };
    return after.inTurn < before.inTurn
      ? {
          message: `Only ${counted(after.inTurn, 'node')} could fail one after the other.`,
          why: `Until now ${before.inTurn} can.`,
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
    const { isCounted, quorum, witness } = voting;
    const detail = !quorum.quorate
      ? 'The cluster never has quorum.'
      : quorum.flags.includes('AutoTieBreaker')
        ? 'Half of the votes are enough with the node that breaks ties.'
        : witness > 0
          ? `The witness gives ${witness} of them.`
          : null;
    const words = isCounted ? `${quorum.quorum} of ${quorum.totalVotes}` : 'none: votes are not counted';
    return { words, detail, line: decidingLine(document), voting };
  },
  harm(before, after) {
    if (!before.voting.isCounted) return null;
    if (!after.voting.isCounted)
      return { message: 'Votes would no longer be counted.', why: 'Every part of a divided cluster would go on.' };
    // More votes are needed with every second node that joins. It is a loss only when they are more than a majority.
    const excess = ({ voting: { quorum } }: Needed): number =>
      Math.max(0, quorum.quorum - (Math.floor(quorum.totalVotes / 2) + 1));
    return excess(after) > excess(before)
      ? {
          message: `Quorum would need ${after.words} votes, more than a majority.`,
          why: `Until now it needs ${before.words}.`,
        }
      : null;
  },
};
