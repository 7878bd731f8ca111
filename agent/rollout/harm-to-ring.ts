/** Whether a new corosync.conf would cut a running node off, or cost the quorum. Pure. */
import type { CorosyncConf } from '../conf/index.ts';
import type { EngineStatus, MemberStatus } from '../engine/engine.ts';
import { quote, quoteAll } from '../shell-word.ts';
import { listed, nameOrId } from '../conf/named-node.ts';

export interface HarmOptions {
  /** Nodes that the file adds and that start as soon as it runs: they count as present. */
  readonly joining: readonly number[];
  /** The nodes have our agent: expected votes hold over a reload there (rollout/expected-votes.ts), and it has our pvecm. */
  readonly isOurs: boolean;
  /** Engines restart with this change, and forget the votes that "pvecm expected" has set. */
  readonly restarts: boolean;
}

/** A sentence without its full stop; null where it does no harm. */
export const harmToRing = (
  status: EngineStatus,
  before: CorosyncConf,
  after: CorosyncConf,
  options: HarmOptions,
): string | null => cutOff(status, before, after) ?? quorumAfterwards(status, after, options);

function cutOff(status: EngineStatus, before: CorosyncConf, after: CorosyncConf): string | null {
  for (const member of status.members) {
    const name = member.name ?? `node ${member.nodeId}`;
    const isListed = after.nodelist.some(({ nodeId }) => nodeId === member.nodeId);
    if (isListed || member.state !== 'member') continue;
    const was = before.nodelist.find(({ nodeId }) => nodeId === member.nodeId);
    const renumbered = after.nodelist.find((node) => node.name !== null && node.name === was?.name);
    return renumbered === undefined
      ? `${name} is in the ring: it would be cut off. Choose "Remove from the cluster" for it, or run "pvecm delnode ${quote(nameOrId(member))}".`
      : `the nodeid of ${name} would change from ${member.nodeId} to ${renumbered.nodeId ?? 'none'}: a running node keeps its number`;
  }
  return null;
}

function quorumAfterwards(
  status: EngineStatus,
  after: CorosyncConf,
  { isOurs, joining, restarts }: HarmOptions,
): string | null {
  const { device } = after.quorum;
  const expected =
    after.quorum.expectedVotes ?? after.nodelist.reduce((sum, { votes }) => sum + votes, device?.votes ?? 0);
  const needed = after.quorum.twoNode ? 1 : Math.floor(expected / 2) + 1;
  const inRing = new Set<number | null>([
    ...status.members.filter(({ state }) => state === 'member').map(({ nodeId }) => nodeId),
    ...joining,
  ]);
  const { localNode, quorum } = status;
  const hasWitness =
    quorum.witness !== undefined &&
    quorum.witness.host === device?.host &&
    quorum.witness.members.some(({ nodeId, votes }) => nodeId === localNode && votes);
  const present = after.nodelist
    .filter(({ nodeId }) => inRing.has(nodeId))
    .reduce((sum, { votes }) => sum + votes, hasWitness ? device.votes : 0);
  // A half with the node that breaks ties has quorum now, and keeps it.
  const isHalf = after.quorum.autoTieBreaker && quorum.quorate && present * 2 === expected && !restarts;
  if (present >= needed || isHalf) return null;
  const lowered = isOurs && !restarts ? loweredVotes(status) : null;
  if (lowered !== null && present * 2 > lowered) return null;
  const missing = quorum.quorate ? 'would lose quorum' : 'has no quorum, and would have none afterwards';
  return `the cluster ${missing}: ${needed} votes would be needed, and the nodes in the ring have ${present}${
    isOurs ? wayOut(status) : ''
  }`;
}

/**
 * Why the file must wait for a node that is not in the ring, or null. Only that node can check its new address, and with
 * a wrong address the others would never reach it again.
 */
export function changesAbsentNode(
  before: CorosyncConf,
  after: CorosyncConf,
  members: readonly Pick<MemberStatus, 'nodeId' | 'name' | 'state'>[],
): string | null {
  const entry = (conf: CorosyncConf, id: number): string =>
    JSON.stringify(conf.nodelist.find(({ nodeId }) => nodeId === id)?.addresses ?? null);
  const changed = members.find(
    ({ nodeId, state }) =>
      state === 'absent' && entry(after, nodeId) !== 'null' && entry(before, nodeId) !== entry(after, nodeId),
  );
  if (changed === undefined) return null;
  const name = changed.name ?? `node ${changed.nodeId}`;
  return `the address of ${name} would change while it is not in the ring, so it cannot say whether the new one is its own`;
}

/** The part of an engine's status from which votes are counted. */
export interface CountedVotes {
  readonly members: readonly Pick<EngineStatus['members'][number], 'state' | 'votes'>[];
  readonly quorum: Pick<EngineStatus['quorum'], 'expectedVotes' | 'quorate'>;
}

/** The expected votes of a quorate ring, where they are lower than the votes of its nodes; null otherwise. */
export function loweredVotes({ members, quorum }: CountedVotes): number | null {
  const all = members.reduce((sum, { votes }) => sum + votes, 0);
  return quorum.quorate && quorum.expectedVotes < all ? quorum.expectedVotes : null;
}

/** Whether the absent nodes have quorum by themselves, if they still run. Then two clusters could change the same files. */
export function mayGoOnElsewhere({ members, quorum }: Pick<EngineStatus, 'members' | 'quorum'>): boolean {
  const sum = (nodes: typeof members): number => nodes.reduce((total, { votes }) => total + votes, 0);
  return sum(members.filter(({ state }) => state === 'absent')) * 2 > sum(members) + (quorum.witness?.votes ?? 0);
}

/** Names the command that removes all absent nodes: the present ones always have quorum after it. */
function wayOut(status: EngineStatus): string {
  const { members, quorum } = status;
  const away = members.filter(({ state }) => state === 'absent').map(nameOrId);
  if (away.length === 0) return '';
  const them = away.length === 1 ? 'it' : 'them together';
  const command = `pvecm delnode ${quoteAll(away)}${quorum.quorate && !mayGoOnElsewhere(status) ? '' : ' --off'}`;
  return `. If ${listed(away)} ${away.length === 1 ? 'is' : 'are'} switched off and will not come back, remove ${them}: ${command}`;
}
