/** Says how many votes a cluster has after a join, and which failures it then survives. Pure. */
import { survivableFailures } from '../../agent/quorum/failures.ts';
import { quorumSettingsOf, rulesOf, type QuorumSettings } from '../../agent/quorum/settings.ts';
import type { ClusterView } from '../../electron/host/api.ts';
import { count } from '../words/time.ts';

type Joined = Pick<ClusterView, 'facts' | 'members' | 'quorum'> & {
  readonly capabilities: Pick<ClusterView['capabilities'], 'adjustsQDeviceVotes'>;
};

export interface Gain {
  /** The expected votes, those of the nodes that are present, and the quorum. */
  readonly expected: number;
  readonly present: number;
  readonly needed: number;
  /** `4 votes, 3 needed` */
  readonly votes: string;
  /** `still survives one failure` */
  readonly survives: string;
  /** A sentence about the witness; null where it makes no difference. */
  readonly witness: string | null;
}

const failures = (amount: number): string =>
  `${['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine'][amount] ?? amount} ${amount === 1 ? 'failure' : 'failures'}`;

/** Each host brings one vote. `hasWitnessJoining`: one of them is the cluster's witness, and stops being that. */
export function gainOf(cluster: Joined, hosts: number, hasWitnessJoining = false): Gain {
  const { facts, members, quorum } = cluster;
  const highest = Math.max(0, ...members.map((one) => one.nodeId));
  const newcomers = Array.from({ length: hosts }, (_, index) => ({ nodeId: highest + 1 + index, votes: 1 }));
  const present = members.filter(({ state }) => state === 'member');
  const ring = [...present, ...newcomers];
  const all: ReadonlyMap<number, number> = new Map([...members, ...newcomers].map((one) => [one.nodeId, one.votes]));
  const has = (flag: string): boolean => quorum.flags.some((one) => one === flag);
  const keys = { autoTieBreaker: has('AutoTieBreaker'), waitForAll: has('WaitForAll'), device: {} };
  const rules = rulesOf(quorumSettingsOf(all as QuorumSettings['votes'], keys));

  const after = (witness: number, doesVote = true) => {
    const expected = rules.allVotes + witness;
    const needed = Math.floor(expected / 2) + 1;
    const totalVotes = ring.reduce((sum, { votes }) => sum + votes, doesVote ? witness : 0);
    // two_node ends with the third node, and a witness excludes both other rules (votequorum(5)).
    const flags = [
      ...(witness === 0 && rules.tieBreaker !== null ? ['AutoTieBreaker'] : []),
      ...(witness === 0 && has('LastManStanding') ? ['LastManStanding'] : []),
    ];
    const votes = { quorate: totalVotes >= needed, expectedVotes: expected, totalVotes, quorum: needed, flags };
    return { expected, needed, present: totalVotes, survived: survivableFailures(ring, votes, facts.deciding) };
  };

  const witness = hasWitnessJoining ? undefined : quorum.witness;
  const given = witness === undefined ? 0 : witnessVotes(cluster, witness.votes, rules.witness, all.size);
  const isSilent = witness !== undefined && witness.votes > 0 && !witness.members.some(({ votes }) => votes);
  const { survived, ...votes } = after(given, !isSilent);
  const before = survivableFailures(present, quorum, facts.deciding);
  const helped = after(rules.witness).survived;
  return {
    ...votes,
    votes: `${count(votes.expected, 'vote')}, ${votes.needed} needed`,
    survives:
      survived === before
        ? `still tolerates ${failures(survived)}`
        : `tolerates ${failures(survived)} instead of ${before === 0 ? 'none' : failures(before).split(' ')[0]}`,
    witness:
      witness === undefined
        ? helped > survived
          ? `With a QDevice, the cluster would tolerate ${failures(helped)}.`
          : null
        : given === 0 && witness.votes > 0
          ? 'The QDevice will stop voting, because the nodes will have an odd number of votes.'
          : given > 0 && witness.votes === 0
            ? 'The QDevice will vote again after the join.'
            : null,
  };
}

/**
 * Our agent lets the witness vote only while the nodes can divide into halves (conf/device.ts). Elsewhere its settings stay. The
 * algorithm lms has one vote less than there are nodes (corosync-qdevice(8)).
 */
function witnessVotes({ capabilities }: Joined, now: number, forHalves: number, nodes: number): number {
  if (capabilities.adjustsQDeviceVotes && forHalves > 0) return forHalves;
  if (now > 1) return nodes - 1;
  return capabilities.adjustsQDeviceVotes ? 0 : now;
}
