/** Says what would happen to the cluster of a file if some of its nodes and a link failed together. Pure. */
import { votingOf, type Reader } from '../../../agent/conf/voting.ts';
import { partAfter } from '../../../agent/quorum/part-after.ts';
import type { DraftRing } from './draft-ring.ts';

export interface DraftVotes {
  /** The votes of the part that goes on, or else of the largest one. */
  readonly totalVotes: number;
  readonly expectedVotes: number;
  readonly quorum: number;
  readonly quorate: boolean;
  /** False without a quorum provider. */
  readonly isCounted: boolean;
  /** The number of nodes that still run and that this part does not hear. */
  readonly cutOff: number;
}

/** `failed`: the keys of nodes, of links and of the witness. */
export function votesWithout({ conf, links, nodes }: DraftRing, reader: Reader, failed: readonly string[]): DraftVotes {
  const { deciding, isCounted, quorum: all, ring, witness } = votingOf(conf, reader);
  const quorum = failed.includes('witness') ? { ...all, totalVotes: all.totalVotes - witness } : all;
  const gone = nodes.filter(({ key }) => failed.includes(key)).flatMap(({ index }) => ring[index ?? -1]?.nodeId ?? []);
  const down = links.filter(({ key }) => failed.includes(key)).map(({ link }) => link);
  const working = new Map(
    ring.map(({ nodeId }, index) => [
      nodeId,
      conf.nodelist[index]?.addresses.map(({ link }) => link).filter((link) => !down.includes(link)) ?? [],
    ]),
  );
  const isJoined = (a: number, b: number): boolean =>
    down.length === 0 || (working.get(a) ?? []).some((link) => working.get(b)?.includes(link));
  const left = partAfter(ring, quorum, deciding, { gone, isJoined });
  return {
    totalVotes: left.votes,
    expectedVotes: quorum.expectedVotes,
    quorum: quorum.quorum,
    quorate: left.quorate,
    isCounted,
    cutOff: ring.length - gone.length - left.nodeIds.length,
  };
}
