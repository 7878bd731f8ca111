/** The first step of the forecast: who keeps quorum after a loss, and who is reset. It needs only the facts that the page has. Pure. */
import { loweredVotes, type CountedVotes } from '../../quorum/absent-votes.ts';
import { survivableFailures, type Votes } from '../../quorum/failures.ts';
import { isMajority, majorityOf } from '../../quorum/majority.ts';
import { partAfter, type PartLeft } from '../../quorum/part-after.ts';
import type { ClusterFacts, NodeFacts } from '../cluster/facts.ts';

/** What is lost at one moment, in addition to all that is down already. */
export interface Loss {
  readonly nodeIds: readonly number[];
  /** The nodes shut down cleanly, and tell the others that they leave. */
  readonly isShutdown?: true;
  /** The nodes go into standby before they shut down. */
  readonly isDrained?: true;
  /** The ends of links. */
  readonly ports?: readonly { readonly nodeId: number; readonly link: number }[];
  /** The nodes that no longer reach the QDevice. */
  readonly withoutQDevice?: readonly number[];
  /** Pacemaker Remote nodes, which have neither an id nor a vote. */
  readonly remoteNodes?: readonly string[];
  /** The outcome of the votes, where the caller has counted them already, or for a draft of corosync.conf. */
  readonly counted?: { readonly isQuorate: boolean; readonly cutOff: readonly number[] };
}

/** may-stop reports the votes by themselves, so its forecast for the workloads takes quorum for granted. */
export const shutdownOf = (nodeIds: readonly number[]): Loss => ({
  nodeIds,
  isShutdown: true,
  counted: { isQuorate: true, cutOff: [] },
});

export const drainOf = (nodeIds: readonly number[]): Loss => ({ ...shutdownOf(nodeIds), isDrained: true });

export interface Remainder extends PartLeft {
  /** The members that still run, outside of the partition `nodeIds`. */
  readonly cutOff: readonly number[];
  /** The members that lose quorum with an armed watchdog. */
  readonly resets: readonly number[];
  /** The members that lose quorum, and whose watchdog could not be read. */
  readonly possibleResets: readonly number[];
}

function withoutLostVotes(quorum: Votes, lost: readonly number[] = []): Votes {
  if (quorum.witness === undefined || lost.length === 0) return quorum;
  const members = quorum.witness.members.map(({ nodeId, votes }) => ({
    nodeId,
    votes: votes && !lost.includes(nodeId),
  }));
  return { ...quorum, witness: { ...quorum.witness, members } };
}

function findConnections({ apart, links = [], linksDown }: ClusterFacts, { ports = [] }: Loss) {
  const lost = new Set(ports.map(({ link, nodeId }) => `${nodeId} ${link}`));
  const down = new Set(ports.length === 0 ? [] : linksDown.map(({ link, nodes }) => `${nodes.join()} ${link}`));
  const works = (a: number, b: number, link: number): boolean =>
    !lost.has(`${a} ${link}`) && !lost.has(`${b} ${link}`) && !down.has(`${Math.min(a, b)},${Math.max(a, b)} ${link}`);
  return (a: number, b: number): boolean =>
    !apart.some((pair) => pair.includes(a) && pair.includes(b)) &&
    (ports.length === 0 || links.some((link) => works(a, b, link)));
}

const listMembers = ({ nodes }: ClusterFacts): NodeFacts[] => nodes.filter(({ state }) => state !== 'absent');

export function forecastMembership(cluster: ClusterFacts, loss: Loss): Remainder {
  const { counted, isShutdown = false, nodeIds } = loss;
  const members = listMembers(cluster);
  const part = partAfter(members, withoutLostVotes(cluster.quorum, loss.withoutQDevice), cluster.deciding, {
    gone: [...nodeIds, ...(counted?.cutOff ?? [])],
    isJoined: findConnections(cluster, loss),
    inOrder: isShutdown,
  });
  const quorate = counted?.isQuorate ?? part.quorate;
  const running = members.filter(({ nodeId }) => !nodeIds.includes(nodeId));
  const cutOff = running.filter(({ nodeId }) => !part.nodeIds.includes(nodeId));
  // Corosync keeps its quorum where only /etc/pve refuses writes, and the watchdog follows Corosync.
  const withoutQuorum = quorate || part.lacksStores ? cutOff : running;
  return {
    ...part,
    quorate,
    cutOff: cutOff.map(({ nodeId }) => nodeId),
    resets: withoutQuorum.flatMap(({ isWatchdogArmed, nodeId }) => (isWatchdogArmed ? nodeId : [])),
    possibleResets: withoutQuorum.flatMap(({ isWatchdogUnknown, nodeId }) => (isWatchdogUnknown ? nodeId : [])),
  };
}

/** The votes once the members `leaving` are removed. It counts on no QDevice and no tie-breaker, because a removal may change their settings. */
export function countAfterRemoval<Member extends CountedVotes['members'][number]>(
  before: { readonly members: readonly Member[]; readonly quorum: CountedVotes['quorum'] },
  leaving: readonly Member[],
): { readonly present: number; readonly expected: number; readonly quorum: number } {
  const rest = before.members.filter((member) => !leaving.includes(member));
  const [all = 0, present = 0] = [rest, rest.filter(({ state }) => state === 'member')].map((members) =>
    members.reduce((sum, { votes }) => sum + votes, 0),
  );
  // Expected votes that somebody has lowered stay so while the remaining members need that.
  const lowered = loweredVotes(before);
  const expected = isMajority(present, all) || lowered === null ? all : Math.max(lowered, present);
  return { present, expected, quorum: majorityOf(expected) };
}

export function forecastRemoval(
  cluster: ClusterFacts,
  nodeIds: readonly number[],
): Remainder & { readonly quorum: Votes } {
  const rest = { ...cluster, nodes: cluster.nodes.filter(({ nodeId }) => !nodeIds.includes(nodeId)) };
  const members = cluster.nodes.map(({ nodeId, state, votes }) => ({
    nodeId,
    votes,
    state: state === 'absent' ? state : ('member' as const),
  }));
  const leaving = members.filter(({ nodeId }) => nodeIds.includes(nodeId));
  const counted = countAfterRemoval({ members, quorum: cluster.quorum }, leaving);
  const { expected: expectedVotes, present: totalVotes, quorum: needed } = counted;
  const { notStoring } = cluster.quorum;
  const votes = { expectedVotes, totalVotes, quorum: needed, quorate: totalVotes >= needed, flags: [] };
  const quorum = { ...votes, ...(notStoring && { notStoring }) };
  return { ...forecastMembership({ ...rest, quorum }, { nodeIds: [] }), quorum };
}

/** The members whose failure alone would end the quorum, each with what follows from it. */
export const listCriticalNodes = (cluster: ClusterFacts): (NodeFacts & { readonly after: Remainder })[] =>
  listMembers(cluster).flatMap((node) => {
    const after = forecastMembership(cluster, { nodeIds: [node.nodeId] });
    return after.quorate ? [] : { ...node, after };
  });

/** The number of further members that may fail, one after the other, when only the nodes `left` remain with these votes. */
export function countTolerated(cluster: ClusterFacts, left: Pick<PartLeft, 'nodeIds' | 'votes'>): number {
  const nodes = cluster.nodes.filter(({ nodeId }) => left.nodeIds.includes(nodeId));
  const quorum = { ...cluster.quorum, totalVotes: left.votes };
  // The failing member may be the one that connects the others.
  const canSplit = cluster.apart.length > 0 && listCriticalNodes({ ...cluster, nodes, quorum }).length > 0;
  return canSplit ? 0 : survivableFailures(nodes, quorum, cluster.deciding);
}

export const nameNodes = ({ nodes }: Pick<ClusterFacts, 'nodes'>, nodeIds: readonly number[]): string[] =>
  nodes.flatMap(({ name, nodeId }) => (nodeIds.includes(nodeId) ? name : []));
