/** The sides of a split cluster, with the workloads and the changes that tell the administrator which one to keep. */
import { listed } from '../../conf/named-node.ts';
import type { RankedPartition } from '../../health/cluster/partitions.ts';
import { valueOf } from '../../health/observation/observation.ts';
import { chooseLeader, hasOwnChanges } from '../../replica/choose-leader.ts';
import { visibleText } from '../../visible-text.ts';
import { guestsOf, holdOf, isIn, isRunning } from '../host.ts';
import { compareStores, listLosses } from '../merge.ts';
import type { DataChoice, SideSummary } from '../plan-types.ts';
import { nodeNames, type ListedNode, type Member } from '../roster.ts';

export interface Side {
  readonly members: readonly Member[];
  /** Its nodes that the app cannot log in to. */
  readonly unseen: readonly ListedNode[];
  readonly state: SideSummary['state'];
}

export const namesOfSide = ({ members, unseen }: Side): string[] =>
  nodeNames([...members, ...unseen].toSorted((a, b) => a.nodeId - b.nodeId));

export const hasQuorum = ({ state }: Side): boolean => state === 'majority' || state === 'forced' || state === 'fork';

const stateOf = ({ hasMajority, isFork, quorate }: RankedPartition): Side['state'] =>
  hasMajority ? 'majority' : isFork ? 'fork' : quorate ? 'forced' : 'no-quorum';

/**
 * Each partition with quorum is a side, the best first. Without quorum anywhere, the partition of `keeper` is one. The held nodes are
 * another side, and so are all remaining nodes.
 */
export function findSides(
  members: readonly Member[],
  unseen: readonly ListedNode[],
  partitions: readonly RankedPartition[],
  keeper: Member | null,
): Side[] {
  const quorate = partitions.filter((partition) => partition.quorate);
  const leading =
    quorate.length > 0 ? quorate : partitions.filter((partition) => keeper !== null && isIn(partition, keeper.node));
  const running = leading.map((partition) => ({
    members: members.filter(({ node }) => isIn(partition, node)),
    unseen: unseen.filter(({ nodeId }) => partition.nodeIds.includes(nodeId)),
    state: stateOf(partition),
  }));
  const { held = [], rest = [] } = Object.groupBy(
    members.filter((member) => !running.some((side) => side.members.includes(member))),
    ({ node }) => (holdOf(node) === null ? 'rest' : 'held'),
  );
  const missing = unseen.filter((node) => !running.some((side) => side.unseen.includes(node)));
  const isOneSide = running.length > 0 && rest.length > 0;
  const sides: Side[] = [
    ...running,
    { members: rest, unseen: isOneSide ? missing : [], state: 'no-quorum' },
    { members: [], unseen: isOneSide ? [] : missing, state: 'unreachable' },
    { members: held, unseen: [], state: 'held' },
  ];
  return sides.filter((side) => namesOfSide(side).length > 0);
}

/** The node with the side's most recent data. The nodes of a partition with quorum have the same data, so the choice is stable there. */
export function findHolder(side: Side): Member | undefined {
  const { members } = side;
  const copies = members.flatMap((member) => (member.node.agent?.copy ? { ...member.node.agent.copy, member } : []));
  const stores = members.flatMap((member) => (member.node.store === null ? [] : { member, store: member.node.store }));
  const best = hasQuorum(side)
    ? (copies[0] ?? stores[0])
    : (chooseLeader(copies)?.leader ?? stores.toSorted((a, b) => compareStores(b.store, a.store))[0]);
  return best?.member ?? members[0];
}

/** Null if that could not be read on one of its nodes. */
function listWorkloads({ members, unseen }: Side): string[] | null {
  const isUnread = members.some(({ node }) => {
    const { guests, pacemaker } = node.observation;
    const lacksGuests = node.agent === null ? guests.state === 'unreadable' : guests.state !== 'known';
    return lacksGuests || (isRunning(node, 'pacemaker') && pacemaker.state !== 'known');
  });
  if (unseen.length > 0 || isUnread) return null;
  const ids = members.flatMap(({ name, node }) => [
    ...guestsOf(node),
    ...(valueOf(node.observation.pacemaker)?.resources ?? []).flatMap(({ id, isFenceDevice, nodes }) =>
      !isFenceDevice && nodes.includes(name) ? id : [],
    ),
  ]);
  return [...new Set(ids)].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}

/** Among equal sides, such as those of a two-node cluster, the one with the most workloads is the best: fewer of them stop. */
export function findBestSide(sides: readonly Side[]): Side | undefined {
  const best = sides.find(({ state }) => state !== 'fork' && state !== 'unreachable');
  if (best?.state !== 'majority') return best;
  const countPromoted = ({ name, node }: Member): number =>
    valueOf(node.observation.pacemaker)?.resources.filter(({ promotedOn }) => promotedOn.includes(name)).length ?? 0;
  const weigh = (side: Side): number =>
    side.members.reduce((sum, member) => sum + countPromoted(member), listWorkloads(side)?.length ?? 0);
  return sides
    .filter((side) => side.state === best.state && namesOfSide(side).length === namesOfSide(best).length)
    .toSorted((a, b) => weigh(b) - weigh(a))[0];
}

/** The entries that the side has, and that `other` lacks or has in another version. Null if they cannot be compared. */
function listChanges(side: Side, other: Side): string[] | null {
  const [own, theirs] = [side, other].map((some) => findHolder(some)?.node);
  if (own?.store && theirs?.store) {
    // A CIB does not say which of two versions is newer.
    const isUndated = [...own.store.entries.values()].some(({ changedAt }) => changedAt === null);
    return listLosses(own.store, theirs.store, isUndated);
  }
  const copy = own?.agent?.copy;
  const otherCopy = theirs?.agent?.copy;
  if (!copy?.files || !otherCopy?.files) return null;
  if (hasOwnChanges(copy, otherCopy) === false) return [];
  const digests = new Map(otherCopy.files);
  return copy.files
    .flatMap(([path, digest]) =>
      digests.get(path) === digest ? [] : `${digests.has(path) ? 'its version of ' : ''}${visibleText(path)}`,
    )
    .sort();
}

export function describeSides(sides: readonly Side[], kept: Side): DataChoice {
  const nodeOf = (side: Side): string => namesOfSide(side)[0] ?? '';
  const options = sides.map((side) => {
    const rival = side === kept ? sides.find((other) => other !== kept) : kept;
    const workloads = listWorkloads(side);
    const changes = rival === undefined ? null : listChanges(side, rival);
    return { node: nodeOf(side), label: listed(namesOfSide(side)), side: { state: side.state, workloads, changes } };
  });
  // The cards keep their places when the choice changes.
  return { selected: nodeOf(kept), options };
}
