/**
 * Gives hosts that have joined together their votes, one after the other. Nodes that do not hear each other may run two
 * versions of corosync.conf for a while, and only one of the two parts may have quorum. That is certain when the versions
 * differ by the vote of one node, or by two added to an even number. So the file that adds several hosts gives them no vote, and each gets its vote by a change of
 * its own once all have joined.
 */
import { fitExpectedVotes, raiseConfigVersion, setNodeKey } from '../../core/conf/index.ts';
import { listed } from '../../core/conf/named-node.ts';
import { modelOf } from '../../core/conf/read-model.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { listedNodes } from '../../core/engine/settings.ts';
import { couldBothHaveQuorum } from '../../core/conf/two-quorums.ts';
import { ConfChanged } from '../../node/conf-write.ts';
import type { TreeAccess } from '../../node/node.ts';
import type { Clock } from '../../core/procedure.ts';
import type { Look } from '../../rollout/follower.ts';
import { voteStages } from '../../rollout/joining.ts';
import { isOfConf, type ConfRollout, type Rollout } from '../../core/rollout/record.ts';
import type { ConfChange } from '../../core/rollout/kinds/conf-change.ts';
import { newRollout } from '../../rollout/run-rollout.ts';
import { beginRollout, endedRollouts, RolloutOpen } from '../../rollout/store.ts';

/** The node with the lowest id gives the votes. Each next node takes over after this time. Milliseconds. */
const SUCCESSION_MS = 2_000;
/** The nodes wait this long after a failure before they try again. Milliseconds. */
const PAUSE_MS = 30_000;
const PAIRS_FROM_NODES = 8;

interface Owed {
  readonly nodeIds: readonly number[];
  readonly author: string;
}

/**
 * Finds the nodes that still have to get a vote; null when there are none. `ended`: rollouts, the newest first. Pure.
 */
export function owedVotes(ended: readonly Rollout[], conf: string): Owed | null {
  const last = ended.find(
    (one): one is ConfRollout =>
      isOfConf(one) && one.change.voteless !== undefined && one.outcome?.kind === 'confirmed',
  );
  const { nodes } = listedNodes(conf);
  const nodeIds = (last?.change.voteless ?? []).filter((id) =>
    nodes.some(({ nodeId, votes }) => nodeId === id && votes === 0),
  );
  return last === undefined || nodeIds.length === 0 ? null : { nodeIds, author: last.author };
}

/**
 * Returns the file with a vote for the first of these nodes that is in the ring; null while none of them is. In a large cluster, where
 * a change takes seconds, the second node gets its vote too if the two files cannot give quorum to two parts. Pure.
 */
export function withNextVote(conf: string, voteless: readonly number[], ring: ReadonlySet<number>): ConfChange | null {
  const present = voteless.filter((nodeId) => ring.has(nodeId));
  const pair = ring.size >= PAIRS_FROM_NODES ? withVotes(conf, voteless, present.slice(0, 2)) : null;
  if (pair !== null && !couldBothHaveQuorum(modelOf(conf), modelOf(pair.after))) return pair;
  return withVotes(conf, voteless, present.slice(0, 1));
}

function withVotes(conf: string, voteless: readonly number[], voters: readonly number[]): ConfChange | null {
  let text = conf;
  for (const nodeId of voters) {
    const edited = setNodeKey(text, nodeId, 'quorum_votes', '1');
    if (!edited.ok) return null;
    text = edited.value;
  }
  if (voters.length === 0) return null;
  const { configVersion: fromVersion, nodes } = listedNodes(conf);
  const names = voters.map((voter) => nodes.find(({ nodeId }) => nodeId === voter)?.name ?? `node ${voter}`);
  const { text: after, version } = raiseConfigVersion(fitExpectedVotes(text), fromVersion);
  return {
    kind: 'conf',
    fromVersion,
    version,
    before: conf,
    after,
    method: 'reload',
    sentences: names.map((name) => `${name} now has a vote.`),
    asked: `Give ${listed(names)} ${voters.length === 1 ? 'its vote' : 'their votes'}`,
    voteless: voteless.filter((nodeId) => !voters.includes(nodeId)),
  };
}

export interface FirstVotesPorts {
  readonly self: { readonly nodeId: number; readonly name: string };
  readonly tree: TreeAccess;
  readonly clock: Clock;
  status(): EngineStatus;
}

export class FirstVotes {
  readonly #ports: FirstVotesPorts;
  #dueSince: number | null = null;
  /** Remembers the missing votes after each rollout, so that the history is read once. */
  #known: { readonly key: string; readonly owed: Owed | null } = { key: '', owed: null };

  constructor(ports: FirstVotesPorts) {
    this.#ports = ports;
  }

  /** Called while no rollout is open. True to be called again soon. */
  async give({ now, ring, rollout, self, since, treeConf, treeWritable }: Look): Promise<boolean> {
    const { clock, self: own, status, tree } = this.#ports;
    const owed = treeWritable && treeConf !== null ? await this.#owed(treeConf, rollout) : null;
    const change = owed === null || treeConf === null ? null : withNextVote(treeConf, owed.nodeIds, ring);
    if (owed === null || change === null) {
      this.#dueSince = null;
      return false;
    }
    const hasFailed = rollout !== null && isOfConf(rollout) && rollout.change.voteless !== undefined;
    if (hasFailed && rollout.outcome?.kind !== 'confirmed' && now - since < PAUSE_MS) return false;
    this.#dueSince ??= now;
    const rank = [...ring].filter((node) => node < self).length;
    if (now - this.#dueSince < rank * SUCCESSION_MS) return true;
    const node = { hostname: own.name, clock };
    try {
      await beginRollout(
        tree,
        newRollout({ node, status: status(), author: owed.author, change, stages: voteStages() }),
      );
    } catch (error) {
      // Somebody else was quicker.
      if (!(error instanceof ConfChanged || error instanceof RolloutOpen)) throw error;
    }
    return true;
  }

  async #owed(conf: string, last: Rollout | null): Promise<Owed | null> {
    if (!listedNodes(conf).nodes.some(({ votes }) => votes === 0)) return null;
    const key = `${last?.id} ${conf}`;
    if (key !== this.#known.key) this.#known = { key, owed: owedVotes(await endedRollouts(this.#ports.tree), conf) };
    return this.#known.owed;
  }
}
