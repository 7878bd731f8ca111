/** Decides whose copy of /etc/pve all members continue with. The replicas and the repair's forecast both use it. Pure. */
import { containsOperations, type Progress, type Provenance } from './provenance.ts';

/** What a member reports about its copy. */
export interface CopySummary extends Progress {
  readonly mayHaveLostWrites: boolean;
  /** Null for an agent of an older release. */
  readonly provenance: Provenance | null;
}

export type KnownCopy = CopySummary & { readonly provenance: Provenance };

/**
 * `older-release`: a member does not report its provenance, because it was down during the upgrade from a release before 0.4.0. It
 * takes the newest epoch, and any other choice here would make the copies diverge.
 * `chosen`: the administrator preferred the copy. `forced-work`: it was changed under a forced quorum, and the majority's was not.
 * `most-advanced`: it has the latest writes of a real majority.
 */
export type LeaderReason = 'older-release' | 'chosen' | 'forced-work' | 'most-advanced';

/**
 * Positive if `left` is more advanced. Within an epoch the confirmed index decides first: a longer history may end in
 * operations that no other member has (replica.ts).
 */
const compareProgress = (left: Progress, right: Progress): number =>
  left.version.epoch - right.version.epoch ||
  left.confirmed - right.confirmed ||
  left.version.index - right.version.index;

const majorityProgress = (copy: KnownCopy): Progress => copy.provenance.forced ?? copy;

/** Of equal ones, the first. */
const best = <T>(copies: readonly T[], compare: (left: T, right: T) => number): T | undefined =>
  copies.reduce<T | undefined>((top, copy) => (top === undefined || compare(copy, top) > 0 ? copy : top), undefined);

/** The first copy has changes from a forced quorum that the second lacks, and the files of the second have not changed since they parted. */
function isAheadOf({ files, forks }: Provenance, { files: theirs }: Provenance): boolean {
  // The other copy may have had these changes, and have undone them since.
  if (files.digest === theirs.digest || containsOperations(theirs.operations, files.operations)) return false;
  return forks.some(
    ({ digest, operations }) => digest === theirs.digest || containsOperations(operations, theirs.operations),
  );
}

/**
 * No majority has formed since the epoch that the forced copy comes from, so the other nodes were off. They may have a few last
 * writes of that epoch, which do not outweigh the work done since.
 */
function hasOutlasted(copy: KnownCopy, other: KnownCopy): boolean {
  const { files, forced } = copy.provenance;
  if (forced === null || forced.wasRestored || forced.version.epoch !== majorityProgress(other).version.epoch)
    return false;
  const hasWork = files.digest !== forced.digest;
  return hasWork || containsOperations(files.operations, other.provenance.files.operations);
}

/** `copy` has changes of files that are lost if `winner` replaces it. */
export function hasOwnChanges({ provenance }: KnownCopy, winner: KnownCopy): boolean {
  const { files } = provenance;
  if (files.digest === winner.provenance.files.digest) return false;
  return (
    !containsOperations(winner.provenance.files.operations, files.operations) &&
    !isAheadOf(winner.provenance, provenance)
  );
}

/** `copies` must be in the same order on all members. Undefined only if there are none. */
export function chooseLeader<Copy extends CopySummary>(
  copies: readonly Copy[],
): { readonly leader: Copy; readonly reason: LeaderReason } | undefined {
  const result = (leader: Copy | undefined, reason: LeaderReason) => leader && { leader, reason };
  const known = copies.filter((copy): copy is Copy & KnownCopy => copy.provenance !== null);
  if (known.length < copies.length) return result(best(copies, compareProgress), 'older-release');

  const latestChoice = Math.max(...known.map(({ provenance }) => provenance.choice));
  const chosen = known.filter(({ provenance }) => provenance.choice === latestChoice);
  const isChosen = chosen.length < known.length && chosen.some(({ provenance }) => provenance.isChoiceBinding);
  const eligible = isChosen ? chosen : known;

  const latest = best(
    eligible,
    (a, b) => compareProgress(majorityProgress(a), majorityProgress(b)) || compareProgress(a, b),
  );
  if (latest === undefined) return undefined;
  // A member that has restarted knows less precisely when the files changed, so any member of that epoch with these files may vouch for them.
  const alike = eligible.filter(
    ({ provenance, version }) =>
      version.epoch === latest.version.epoch && provenance.files.digest === latest.provenance.files.digest,
  );
  const contenders = eligible.filter(
    (copy) =>
      !copy.mayHaveLostWrites &&
      (hasOutlasted(copy, latest) || alike.some((other) => isAheadOf(copy.provenance, other.provenance))),
  );
  const unbeaten = contenders.filter(
    (copy) => !contenders.some((other) => isAheadOf(other.provenance, copy.provenance)),
  );
  const forced = best(unbeaten.length > 0 ? unbeaten : contenders, compareProgress);
  return result(forced ?? latest, isChosen ? 'chosen' : forced === undefined ? 'most-advanced' : 'forced-work');
}
