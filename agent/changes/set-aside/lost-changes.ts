/**
 * Finds the changes that only the losing side of a merge has. Every entry carries the version of its last change, so the point at which
 * the two histories forked tells a lost change from a later change of the winning side. The result therefore holds long after the merge. Pure.
 */
import { guestOfPath } from '../../core/conf/guest-numbers.ts';
import { changeGuest, readGuest } from '../../core/guests/conf/guest-conf.ts';
import type { SetAsideFile } from '../../core/health/set-aside.ts';
import type { ClosedEpoch, ReplicaImage } from '../../core/replica/types.ts';
import { sameBytes } from '../../core/totem/bytes.ts';
import { isBookkeeping } from '../../core/tree/bookkeeping.ts';
import type { Tree } from '../../core/tree/tree.ts';
import { NEVER, sameVersion, type TreeNode, type Version } from '../../core/tree/types.ts';

export interface Side extends Pick<ReplicaImage, 'version' | 'branch' | 'lineage'> {
  readonly tree: Tree;
  /** See ReplicaImage. */
  readonly localFrom?: number | null;
}

export interface LostChange {
  readonly path: string;
  readonly kind: SetAsideFile['kind'];
  /** The entry of the losing side; for `removed`, that of the winning side. */
  readonly node: TreeNode;
}

export interface LostChanges {
  /** Equal for all nodes of one losing partition, also when one of them lagged behind. */
  readonly fork: string;
  /** False when the winning side no longer remembers the fork. The list may then include files that it has changed itself. */
  readonly isCertain: boolean;
  /** The two sides have some history in common. */
  readonly isRelated: boolean;
  /** Sorted by path. */
  readonly changes: readonly LostChange[];
}

const isAfter = (left: Version, right: Version): boolean =>
  left.epoch === right.epoch ? left.index > right.index : left.epoch > right.epoch;

const epochsOf = ({ branch, lineage, localFrom, version }: Side): ClosedEpoch[] => [
  ...lineage,
  { epoch: version.epoch, branch, end: localFrom ?? version.index },
];

/** The last version that both sides have, or null when their lineages do not tell. Every standalone host has an epoch 0 of its own. */
function findFork(loser: Side, winner: Side): Version | null {
  const known = epochsOf(winner);
  for (const { branch, end, epoch } of epochsOf(loser).toReversed()) {
    const same = known.find((other) => other.epoch === epoch && other.branch === branch);
    if (same !== undefined && epoch > 0) return { epoch, index: Math.min(end, same.end) };
  }
  return null;
}

/** The version of the newest entry that both sides have unchanged. The fork cannot be older. */
function estimateFork(loser: Side, winner: Side): Version {
  let newest = NEVER;
  for (const { data, inode, mtimeS, name, version } of loser.tree.all()) {
    const other = winner.tree.get(inode);
    if (other?.name !== name || other.mtimeS !== mtimeS || !sameVersion(other.version, version)) continue;
    if (isAfter(version, newest) && sameBytes(other.data, data)) newest = version;
  }
  return newest;
}

/** A guest's `lock:` belongs to an operation that has ended, so it is neither compared nor restored. */
export function withoutGuestLock(path: string, data: Uint8Array): Uint8Array {
  if (guestOfPath(path) === null) return data;
  const text = new TextDecoder().decode(data);
  if (!readGuest(text).options.has('lock')) return data;
  return new TextEncoder().encode(changeGuest(text, new Map([['lock', null]])));
}

function findWritten(loser: Tree, winner: Tree, fork: Version): LostChange[] {
  const changes: LostChange[] = [];
  for (const node of loser.all()) {
    const path = isAfter(node.version, fork) ? loser.pathOf(node.inode) : null;
    if (path === null || isBookkeeping(path)) continue;
    const found = winner.find(path);
    const other = found.ok && found.value.kind === node.kind ? found.value : null;
    if (node.kind === 'directory') {
      if (other === null && loser.isEmpty(node.inode)) changes.push({ path, kind: 'folder', node });
    } else if (other === null || !sameBytes(withoutGuestLock(path, node.data), withoutGuestLock(path, other.data)))
      changes.push({ path, kind: 'written', node });
  }
  return changes;
}

function findRemoved(loser: Tree, winner: Tree, fork: Version): LostChange[] {
  const changes: LostChange[] = [];
  for (const node of winner.all()) {
    if (node.kind !== 'file' || isAfter(node.version, fork)) continue;
    const same = loser.get(node.inode);
    if (same?.parent === node.parent && same.name === node.name) continue;
    const path = winner.pathOf(node.inode);
    if (path !== null && !isBookkeeping(path) && !loser.find(path).ok) changes.push({ path, kind: 'removed', node });
  }
  return changes;
}

/** `self`: the name of the losing node. What a node wrote in local mode is its own, whoever else forked at the same version. */
export function findLostChanges(loser: Side, winner: Side, self: string): LostChanges {
  const known = findFork(loser, winner);
  const fork = known ?? estimateFork(loser, winner);
  const epochs = epochsOf(loser);
  const first = known === null ? epochs.at(-1) : epochs.find(({ epoch }) => epoch > known.epoch);
  const isLocal = typeof loser.localFrom === 'number';
  const changes = [...findWritten(loser.tree, winner.tree, fork), ...findRemoved(loser.tree, winner.tree, fork)];
  return {
    fork: [first?.epoch ?? fork.epoch, first?.branch ?? `${loser.branch} ${fork.index}`, isLocal ? self : ''].join(' '),
    // A lineage that is complete begins with epoch 0.
    isCertain: known !== null || (winner.lineage[0]?.epoch ?? 0) === 0,
    isRelated: !sameVersion(fork, NEVER),
    changes: changes.sort((left, right) => (left.path < right.path ? -1 : 1)),
  };
}
