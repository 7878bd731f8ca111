/** The quorum of a draft's cluster after failures or a network split. Pure. */
import { BUNDLED } from '../../../../agent/core/conf/engines.ts';

import { votingOf, type Reader } from '../../../../agent/core/conf/voting.ts';
import { afterFailures } from '../../../../agent/core/quorum/failures.ts';
import { connectedParts } from '../../../../agent/core/quorum/part-after.ts';
import { decideQDeviceVote, type Partition, type QDeviceVote } from '../../../../agent/core/quorum/qdevice-vote.ts';
import type { BrokenPair } from '../../../shared/words/member-links.ts';
import type { DraftRing } from './draft-ring.ts';

export interface PartitionVotes {
  readonly nodeIds: readonly number[];
  /** Includes `deviceVotes`. */
  readonly votes: number;
  readonly deviceVotes: number;
  readonly quorate: boolean;
  /** Corosync reports quorum, but our /etc/pve accepts no writes (quorum/tree-votes.ts). */
  readonly isReadOnly: boolean;
}

export interface Outcome {
  /** If the QDevice's choice is unpredictable, each candidate is counted as if it had won. */
  readonly partitions: readonly PartitionVotes[];
  readonly expectedVotes: number;
  readonly quorum: number;
  /** False without a quorum provider. */
  readonly isCounted: boolean;
  /** Null without a QDevice that casts votes. */
  readonly device: QDeviceVote | null;
  /** More than one partition has quorum at the same time. */
  readonly isSplitBrain: boolean;
}

/** `members`: the nodes that ran just before the split. `connected`: the partitions that reach the QDevice. */
function countVotes(
  { conf }: DraftRing,
  reader: Reader,
  members: Partition,
  partitions: readonly Partition[],
  connected: readonly Partition[],
): Outcome {
  const voting = votingOf(conf, reader);
  const engine = voting.deciding === 'tree' ? votingOf(conf, { ...reader, hasTree: false }) : voting;
  const rule = {
    algorithm: voting.deciding === BUNDLED ? 'bundled' : (conf.quorum.device?.algorithm ?? ''),
    tieBreaker: conf.deviceKeys.get('quorum.device.net.tie_breaker') ?? 'lowest',
  };
  const device = voting.qdevice === 0 ? null : decideQDeviceVote(rule, voting.ring, connected);
  const winners: readonly Partition[] = device?.partitions ?? [];
  const memberVotes = members.reduce((sum, { votes }) => sum + votes, 0);
  const counted = partitions.map((partition): PartitionVotes => {
    const deviceVotes = winners.includes(partition) ? voting.qdevice : 0;
    const lost = members.filter((node) => !partition.includes(node)).map(({ nodeId }) => nodeId);
    const countFor = ({ quorum, deciding }: typeof voting) =>
      afterFailures(lost, members, { ...quorum, totalVotes: memberVotes + deviceVotes }, deciding);
    const { votes, quorate } = countFor(voting);
    const isReadOnly = !quorate && countFor(engine).quorate;
    return { nodeIds: partition.map(({ nodeId }) => nodeId), votes, deviceVotes, quorate, isReadOnly };
  });
  const running = counted.filter(({ quorate, isReadOnly }) => quorate || isReadOnly);
  return {
    partitions: counted,
    expectedVotes: voting.quorum.expectedVotes,
    quorum: voting.quorum.quorum,
    isCounted: voting.isCounted,
    device,
    isSplitBrain: running.length > 1 && device?.reason !== 'unpredictable',
  };
}

/** Picks the voters of the nodes with these keys. `voters` is in the order of the nodelist. */
const pickVoters = ({ nodes }: DraftRing, voters: Partition, keys: readonly string[]): Partition =>
  nodes.flatMap(({ key, index }) => (keys.includes(key) ? (voters[index ?? -1] ?? []) : []));

export interface DraftVotes extends Pick<Outcome, 'expectedVotes' | 'quorum' | 'isCounted' | 'isSplitBrain'> {
  /** The votes of the partition with quorum, or else of the largest one. */
  readonly totalVotes: number;
  readonly quorate: boolean;
  /** The votes that the QDevice can cast: 0 if corosync-qdevice rejects the file. */
  readonly deviceVotes: number;
  /** The ids of the nodes that still run, but cannot reach the partition counted in `totalVotes`. */
  readonly cutOff: readonly number[];
}

/** `failed`: the keys of nodes, links and the QDevice. `broken`: links that are down already, by the places in `ring.nodes`. */
export function votesWithout(
  ring: DraftRing,
  reader: Reader,
  failed: readonly string[],
  broken: readonly BrokenPair[] = [],
): DraftVotes {
  const { ring: voters, qdevice: deviceVotes } = votingOf(ring.conf, reader);
  const gone = pickVoters(ring, voters, failed);
  const running = voters.filter((voter) => !gone.includes(voter));
  const failedLinks = ring.links.filter(({ key }) => failed.includes(key)).map(({ link }) => link);
  const placeOf = new Map(ring.nodes.map(({ index }, place) => [voters[index ?? -1], place]));
  const downBetween = new Map(broken.map(({ nodes, links }) => [nodes.toSorted((a, b) => a - b).join(), links]));
  const linksAt = (place: number): number[] => ring.nodes[place]?.addresses.map(({ link }) => link) ?? [];
  const isConnected = (a: number, b: number): boolean => {
    const down = [...failedLinks, ...(downBetween.get(`${Math.min(a, b)},${Math.max(a, b)}`) ?? [])];
    return down.length === 0 || linksAt(a).some((link) => !down.includes(link) && linksAt(b).includes(link));
  };
  const partitions = connectedParts(running, (a, b) => isConnected(placeOf.get(a) ?? -1, placeOf.get(b) ?? -1));
  const outcome = countVotes(ring, reader, voters, partitions, failed.includes('qdevice') ? [] : partitions);
  const [best] = outcome.partitions.toSorted((a, b) => Number(b.quorate) - Number(a.quorate) || b.votes - a.votes);
  return {
    totalVotes: best?.votes ?? 0,
    expectedVotes: outcome.expectedVotes,
    quorum: outcome.quorum,
    quorate: best?.quorate ?? false,
    isCounted: outcome.isCounted,
    isSplitBrain: outcome.isSplitBrain,
    deviceVotes,
    cutOff: running.flatMap(({ nodeId }) => (best?.nodeIds.includes(nodeId) === true ? [] : nodeId)),
  };
}

export interface Side {
  /** The keys of its nodes. */
  readonly keys: readonly string[];
  readonly reachesDevice: boolean;
}

/** The outcome has one partition for each side. A node on no side was offline before the split. */
export function splitNetwork(ring: DraftRing, reader: Reader, sides: readonly Side[]): Outcome {
  const voters = votingOf(ring.conf, reader).ring;
  const partitions = sides.map(({ keys }) => pickVoters(ring, voters, keys));
  const connected = partitions.filter((nodes, index) => nodes.length > 0 && sides[index]?.reachesDevice === true);
  return countVotes(ring, reader, partitions.flat(), partitions, connected);
}
