/**
 * Finds the partitions of a cluster. Each node is the authority on its own state: a ring that most of its members say they have left
 * no longer exists, even if a hung or isolated node still reports it. Pure.
 */
import { isMajority } from '../../quorum/majority.ts';
import { valueOf } from '../observation/observation.ts';
import { isProvenFork, listMembers, ringOf, type Reporter } from './identify.ts';

export interface Partition<R extends Reporter = Reporter> {
  readonly nodeIds: readonly number[];
  readonly quorate: boolean;
  /** As this partition counts them. */
  readonly votes: { readonly total: number; readonly expected: number; readonly needed: number };
  /** The hosts that report it, the best informed first. */
  readonly reporters: readonly R[];
}

/** Nodes that report the same ring, or the same state without a ring. */
interface Group<R> {
  readonly reporters: readonly [R, ...R[]];
  readonly votes: number;
  /** Nodes outside the group that it reports as members of its ring. */
  readonly leavers: readonly R[];
}

/** `primary` tells the nodelist and the votes that stand for the whole cluster. Its partition comes first, if it is in one. */
export function findPartitions<R extends Reporter>(
  reporters: readonly R[],
): { readonly primary: R | undefined; readonly partitions: readonly Partition<R>[] } {
  const groups = [...Map.groupBy(reporters, ringOf).values()]
    .flatMap((own): Group<R> | [] => {
      const [first, ...rest] = own.toSorted(compareWithinGroup);
      const leavers = reporters.filter((host) => !own.includes(host) && own.some((other) => hasMember(other, host)));
      return first === undefined ? [] : { reporters: [first, ...rest], votes: votesOf(own), leavers };
    })
    .sort(compareGroups);
  const taken = new Set<number>();
  const partitions = groups.flatMap(({ reporters: all }): Partition<R> | [] => {
    const own = all.filter(({ status }) => !taken.has(status.localNode));
    const { members, quorum, state } = (own[0] ?? all[0]).status;
    if (state.kind !== 'operational' || own.length === 0) return [];
    const ring = members.filter((node) => node.state === 'member');
    // A node that has yet to notice the split still counts the votes of another partition.
    const lost = ring.reduce((sum, { nodeId, votes }) => (taken.has(nodeId) ? sum + votes : sum), 0);
    const nodeIds = ring.flatMap(({ nodeId }) => (taken.has(nodeId) ? [] : nodeId));
    for (const nodeId of nodeIds) taken.add(nodeId);
    const votes = { total: quorum.totalVotes - lost, expected: quorum.expectedVotes, needed: quorum.quorum };
    return { nodeIds, quorate: quorum.quorate && lost === 0, votes, reporters: own };
  });
  return { primary: groups[0]?.reporters[0], partitions };
}

export interface RankedPartition<R extends Reporter = Reporter> extends Omit<Partition<R>, 'votes'> {
  /** It has quorum by the votes of its configuration, and not only because the expected votes were lowered. */
  readonly hasMajority: boolean;
  /** It has quorum only because the other nodes were deleted from its corosync.conf. */
  readonly isFork: boolean;
}

/**
 * The partitions in the order in which they deserve to keep running: a majority, then one with quorum, then the larger one. The order
 * does not depend on ring ids, which change. A node that runs and has no settled ring counts as a partition of its own.
 */
export function rankPartitions<R extends Reporter>(reporters: readonly R[]): RankedPartition<R>[] {
  const { partitions } = findPartitions(reporters);
  const unsettled = reporters
    .filter((host) => host.status.state.kind !== 'down' && !partitions.some((found) => found.reporters.includes(host)))
    .map((host) => ({ nodeIds: [host.status.localNode], quorate: false, reporters: [host] }));
  return [...partitions, ...unsettled]
    .map((partition) => {
      const { quorate, reporters: own } = partition;
      const isFork = quorate && own.slice(0, 1).some((host) => isProvenFork(host, reporters));
      return { ...partition, isFork, hasMajority: quorate && !isFork && own.some(hasUnforcedQuorum) };
    })
    .sort(
      (a, b) =>
        Number(b.hasMajority) - Number(a.hasMajority) ||
        Number(a.isFork) - Number(b.isFork) ||
        Number(b.quorate) - Number(a.quorate) ||
        b.nodeIds.length - a.nodeIds.length ||
        Math.min(...a.nodeIds) - Math.min(...b.nodeIds),
    );
}

function hasUnforcedQuorum({ observation, status: { members, quorum } }: Reporter): boolean {
  // The status lacks a QDevice whose client has never started, once the expected votes were lowered.
  const device = quorum.witness?.votes ?? Number(valueOf(observation.runningConf)?.['quorum.device.votes'] ?? 0);
  const all = members.reduce((sum, { votes }) => sum + votes, device);
  return isMajority(quorum.totalVotes, all) || quorum.expectedVotes >= all;
}

/** A node still lists a member that reports another membership, or whose Corosync has stopped. That ends with the token timeout. */
export const isMembershipChanging = (reporters: readonly Reporter[]): boolean =>
  reporters.some((host) =>
    reporters.some(
      (other) =>
        other !== host &&
        host.status.state.kind !== 'down' &&
        listMembers(host).includes(other.status.localNode) &&
        (other.status.state.kind !== 'operational' || listMembers(other).join() !== listMembers(host).join()),
    ),
  );

export const contradictEachOther = (reporters: readonly Reporter[]): boolean => new Set(reporters.map(ringOf)).size > 1;

const votesOf = (reporters: readonly Reporter[]): number =>
  reporters.reduce(
    (sum, { status }) => sum + (status.members.find(({ nodeId }) => nodeId === status.localNode)?.votes ?? 1),
    0,
  );

const hasMember = ({ status }: Reporter, other: Reporter): boolean =>
  status.state.kind === 'operational' &&
  status.members.some(({ nodeId, state }) => state === 'member' && nodeId === other.status.localNode);

const stateOf = ({ reporters }: Group<Reporter>) => reporters[0].status.state.kind;
const sequenceOf = ({ status }: Reporter): number => status.ringId?.sequence ?? 0;

/**
 * Has the majority of the ring left it? On a tie, a node that forms or has a newer ring decides. A node whose engine is
 * down does not: the others notice only after about a second, and their report is right until then.
 */
function isAbandoned({ leavers, reporters, votes }: Group<Reporter>): boolean {
  // An engine that has not answered may well be in the ring.
  const gone = leavers.filter(({ observation }) => observation.engine.state !== 'unreadable');
  if (votesOf(gone) !== votes) return votesOf(gone) > votes;
  return gone.some((host) => host.status.state.kind === 'forming' || sequenceOf(host) > sequenceOf(reporters[0]));
}

const isQuorate = (group: Group<Reporter>): boolean =>
  stateOf(group) === 'operational' && group.reporters.some(({ status }) => status.quorum.quorate);

/** The votes of the nodelist count too, because the expected votes may have been lowered. */
const hasMajority = ({ votes, reporters }: Group<Reporter>): boolean =>
  reporters.every(({ status: { members, quorum } }) =>
    isMajority(
      votes,
      Math.max(
        quorum.expectedVotes,
        members.reduce((sum, node) => sum + node.votes, 0),
      ),
    ),
  );

function compareGroups(a: Group<Reporter>, b: Group<Reporter>): number {
  const rank = { operational: 0, forming: 0, outdated: 1, down: 2 } as const;
  const first = (holds: (group: Group<Reporter>) => boolean): number => Number(holds(b)) - Number(holds(a));
  const sizeOf = ({ reporters }: Group<Reporter>): number => reporters[0].status.members.length;
  return (
    rank[stateOf(a)] - rank[stateOf(b)] ||
    -first(isAbandoned) ||
    first(isQuorate) ||
    // In a split brain, a node that has cut its nodelist down must not hide the others.
    (isQuorate(a) ? sizeOf(b) - sizeOf(a) : 0) ||
    first(hasMajority) ||
    b.votes - a.votes ||
    first((group) => stateOf(group) === 'operational') ||
    sequenceOf(b.reporters[0]) - sequenceOf(a.reporters[0])
  );
}

/** Nodes that serve /etc/pve, first those that can write to it, then the newest configuration, then the lowest node id. */
function compareWithinGroup(a: Reporter, b: Reporter): number {
  const filesOf = ({ observation }: Reporter): number => {
    const fileSystem = valueOf(observation.agent)?.fileSystem ?? null;
    return fileSystem === null ? 0 : fileSystem.writability.kind === 'writable' ? 2 : 1;
  };
  // A damaged file may have lost some of its nodes.
  const listedBy = ({ status }: Reporter): number =>
    status.state.kind === 'down' ? status.members.length : Number.MAX_SAFE_INTEGER;
  return (
    filesOf(b) - filesOf(a) ||
    Number(listedBy(b) > 0) - Number(listedBy(a) > 0) ||
    b.status.configVersion - a.status.configVersion ||
    listedBy(b) - listedBy(a) ||
    a.status.localNode - b.status.localNode
  );
}
