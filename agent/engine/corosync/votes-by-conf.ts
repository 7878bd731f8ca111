/** Reads from corosync.conf what Corosync's libraries do not tell of its votes. */
import { model, parse, remembered } from '../../core/conf/index.ts';
import { tieNode } from '../../core/quorum/electorate.ts';
import { quorumSettingsOf } from '../../core/quorum/quorum.ts';
import type { NodeId } from '../../core/totem/ids.ts';
import { listedNodes } from '../../core/engine/settings.ts';

/** auto_tie_breaker: the node whose half of all nodes goes on. `text`: the node's corosync.conf. Null when it breaks no ties. */
export const tieNodeOf = remembered((text): NodeId | null => {
  const { quorum } = model(parse(text));
  const { nodes } = listedNodes(text);
  const votes = new Map(nodes.map(({ nodeId, votes: own }) => [nodeId, own]));
  const { autoTieBreaker, tieBreaker } = quorumSettingsOf(votes, quorum);
  return autoTieBreaker ? tieNode(tieBreaker, [...votes.keys()]) : null;
});

interface VotesByConf {
  readonly votes: number;
  /** With last_man_standing and allow_downscale Corosync also expects fewer without an administrator. */
  readonly lowersItself: boolean;
}

/** The votes that Corosync expects by this text. When it expects fewer and does not do that itself, the administrator has set them. */
export const votesByConf = remembered((text): VotesByConf => {
  const { allowDownscale, expectedVotes, lastManStanding } = model(parse(text)).quorum;
  return {
    votes: expectedVotes ?? listedNodes(text).nodes.reduce((sum, { votes }) => sum + votes, 0),
    lowersItself: allowDownscale || lastManStanding,
  };
});
