/** The new node waits for the ring and for the tree as long as the members wait for it (rollout/joining.ts), and no longer. */
import { capitalizeCommonWord } from '../../core/typography.ts';
import type { Node } from '../../node/node.ts';
import { DOOR_PORT, type JoinCalls } from '../../node/peers/join-calls.ts';
import { waitAtMost, type Look } from '../../node/wait-for.ts';
import { enginePorts } from '../../core/probe/plan.ts';
import { Failure, fullSentence } from '../../core/procedure.ts';
import { ARRIVAL_MS, LONGEST_JOIN_MS, SILENCE_MS } from '../../rollout/joining.ts';
import { isOpen, joiningOf } from '../../core/rollout/record.ts';
import { lastRollout } from '../../rollout/store.ts';
import { formatRingId } from '../../core/totem/ids.ts';
import type { JoinTicket } from '../../core/changes/join/ticket.ts';

/** A program that was started may take so long until it answers. */
const ENGINE_MS = 30_000;
/** Real Corosync needs 3.8 s from its start until all nodes are online (measured). */
const RING_MS = 10_000;
/** The members' clocks run a little apart from that of this node. */
const MARGIN_MS = 5_000;

interface Arrival {
  readonly node: Node;
  readonly ticket: JoinTicket;
  readonly calls: JoinCalls;
  /** The further time of a large cluster. */
  readonly allowance: number;
  readonly signal: AbortSignal;
}

const seconds = (ms: number): string => `${Math.round(ms / 1000)} s`;

/** One member alone may be cut off from the others, which still wait. */
function whyRolledBack(calls: JoinCalls): string | null {
  const reasons = calls.answers().map(({ rolledBack }) => rolledBack);
  return reasons.length === 0 || reasons.includes(null)
    ? null
    : `the cluster members have rolled back the join: ${reasons[0]}`;
}

function ownPause(calls: JoinCalls): string | null {
  const pauseMs = calls.longestPauseMs();
  return pauseMs < SILENCE_MS / 2
    ? null
    : `The join stalled on this node for ${seconds(pauseMs)}, but the cluster members wait only ${seconds(SILENCE_MS)} for an unresponsive node. Try again.`;
}

const sentences = (...all: readonly (string | null)[]): string =>
  all.flatMap((one) => (one === null ? [] : fullSentence(one))).join(' ');

/** Throws when the members no longer wait for this node. */
export function refuseRolledBack(calls: JoinCalls): void {
  const why = whyRolledBack(calls);
  if (why !== null) throw new Error(sentences(why, ownPause(calls)));
}

/** Resolves to the id of the ring. Call it when the engine and pmxcfs have been started. */
export function untilMember({ allowance, calls, node, signal, ticket }: Arrival): Promise<string> {
  const { clock } = node;
  const begun = clock.monotonic();
  let answeredAt: number | null = null;
  let startedAt: number | null = null;

  /** Suspects the network only when the engine ran while the members waited, as far as this node can know that. */
  const failure = (what: string, { cause, missing }: Extract<Look<string>, { missing: string }>): Failure => {
    const seen = capitalizeCommonWord(missing);
    const startMs = (answeredAt ?? clock.monotonic()) - calls.begunAt;
    const late =
      calls.answers().length === 0 && startMs > ARRIVAL_MS - RING_MS
        ? `This node took ${seconds(startMs)} to start. No member responded on UDP port ${DOOR_PORT}. Members that receive no progress reports wait only ${seconds(ARRIVAL_MS)}. Try again.`
        : ownPause(calls);
    const hadTime = late === null && answeredAt !== null && clock.monotonic() - answeredAt >= RING_MS;
    const check = `Check that UDP port ${enginePorts(ticket.conf)(0)} is open between the nodes, in both directions.`;
    const advice = hadTime && cause?.code === 'network' ? check : late;
    return new Failure(sentences(what, seen, advice), hadTime ? cause : undefined);
  };

  return waitAtMost(node, signal, LONGEST_JOIN_MS + allowance, 'this node did not become a member', () => {
    const seen = lookForMembership(node, ticket.nodeId, ticket.rejoin?.awaitsOthers !== true);
    if ('found' in seen) {
      calls.started();
      return seen;
    }
    const now = clock.monotonic();
    if (node.engine.status()?.state.kind !== 'down') answeredAt ??= now;
    if (now >= (answeredAt === null ? begun + ENGINE_MS : answeredAt + RING_MS + allowance)) {
      calls.started();
      startedAt ??= now;
    }
    const why = whyRolledBack(calls);
    if (why !== null) throw failure(why, seen);
    if (startedAt !== null && now - startedAt >= ARRIVAL_MS + allowance + MARGIN_MS)
      throw failure(`this node did not become a member within ${seconds(now - begun)}`, seen);
    return seen;
  });
}

/** Resolves to the number of entries in the tree. While this node is in the ring, the members decide when its time is over. */
export function untilInSync({ allowance, calls, node, signal, ticket: { nodeId } }: Arrival): Promise<number> {
  let outSince: number | null = null;
  return waitAtMost(node, signal, LONGEST_JOIN_MS + allowance, '/etc/pve was not synchronized', async () => {
    const seen = await lookForTree(node, nodeId);
    if ('found' in seen) return seen;
    refuseRolledBack(calls);
    const ring = lookForMembership(node, nodeId);
    const now = node.clock.monotonic();
    outSince = 'found' in ring ? null : (outSince ?? now);
    if ('missing' in ring && outSince !== null && now - outSince >= ARRIVAL_MS + allowance) {
      const lost = `this node joined the cluster, but then lost its connection ${seconds(now - outSince)} ago: ${ring.missing}`;
      throw new Error(
        sentences(lost, 'The cluster rolls back the join if the new node does not connect in time.', ownPause(calls)),
      );
    }
    return seen;
  });
}

async function lookForTree(node: Node, nodeId: number): Promise<Look<number>> {
  const tree = await node.tree.status();
  if (tree === null) return { missing: 'pmxcfs is not responding' };
  if (tree.mode === 'local') return { missing: 'pmxcfs is running in local mode' };
  const rollout = await lastRollout(node.tree);
  const isOpenJoin = isOpen(rollout) && joiningOf(rollout).some((one) => one.nodeId === nodeId);
  // The members drop this node when they roll back, so it may be out of sync when it reads their reason.
  if (isOpenJoin && rollout.undo !== null) throw new Error(rollout.undo.reason);
  if (!tree.synced) return { missing: 'the cluster state has not been received' };
  if (tree.writability.kind === 'read-only') return { missing: tree.writability.reason };
  return isOpenJoin ? { missing: 'the members have not confirmed the join' } : { found: tree.entries };
}

function lookForMembership(node: Node, nodeId: number, needsQuorum = true): Look<string> {
  const status = node.engine.status();
  if (status === null) return { missing: `the file ${node.paths.conf} is gone` };
  if (status.state.kind === 'down') return { missing: `the cluster engine is not responding: ${status.state.reason}` };
  const own = status.members.find((member) => member.nodeId === nodeId);
  const others = status.members.filter((member) => member.state === 'member' && member.nodeId !== nodeId);
  if (own?.state !== 'member' || status.ringId === null) return { missing: 'no membership has formed' };
  // A node with several votes could be quorate alone without having joined.
  if (others.length === 0) return { missing: 'no other member has responded', cause: { code: 'network' } };
  if (needsQuorum && !status.quorum.quorate) {
    return {
      missing: `${status.quorum.totalVotes} of the ${status.quorum.quorum} votes needed for quorum are present`,
      cause: { code: 'no-quorum' },
    };
  }
  return { found: formatRingId(status.ringId) };
}
