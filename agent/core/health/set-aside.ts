/** Describes the changes to /etc/pve that a merge has discarded, for the finding, the commands and the app. */
import { guestOfPath } from '../conf/guest-numbers.ts';
import { listed } from '../conf/named-node.ts';
import { counted } from '../counted.ts';

/** One merge that is not dismissed (changes/set-aside/record.ts). */
export interface SetAsideSummary {
  readonly id: string;
  /** False when the list may include files that were changed after the merge. */
  readonly isCertain: boolean;
  /** The databases of the nodes that lost. */
  readonly copies: readonly { readonly node: string; readonly file: string; readonly isGone: boolean }[];
  /** The first few of `count` paths. */
  readonly paths: readonly string[];
  readonly count: number;
}

export const describePaths = ({ count, paths }: SetAsideSummary): string =>
  listed(count > paths.length ? [...paths, counted(count - paths.length, 'more file')] : paths);

/** Says why no reachable node could supply the contents of a file. */
export function describeMissingCopy(copies: SetAsideSummary['copies']): string {
  const holders = [...new Set(copies.flatMap(({ isGone, node }) => (isGone ? [] : node)))];
  return holders.length === 0
    ? 'The databases with these changes have been deleted, so the files can no longer be restored.'
    : `The contents of this file are stored on ${listed(holders)}, and could not be read there.`;
}

export interface SetAsideFile {
  readonly path: string;
  /** `written`: the losing side created or changed the file. `removed`: it deleted the file. `folder`: it created an empty folder. */
  readonly kind: 'written' | 'removed' | 'folder';
  /** Milliseconds since 1970; null for a removed file. */
  readonly writtenMs: number | null;
  /** `same`: the change has been restored. `blocked`: a folder has taken the place of the file, or a file that of a folder. */
  readonly now: 'same' | 'differs' | 'missing' | 'blocked';
  /** The path of another guest configuration that has this VMID now, or null. */
  readonly guestPath: string | null;
}

export const nodeOfGuestPath = (path: string): string => path.split('/')[1] ?? '';

/** A few words for a list. */
export function describeLostFile({ guestPath, kind, now }: SetAsideFile): string {
  if (kind === 'removed') return now === 'same' ? 'deleted on both sides' : 'deletion not applied';
  if (guestPath !== null) return `VMID ${guestOfPath(guestPath)} is now on ${nodeOfGuestPath(guestPath)}`;
  if (now === 'blocked') return 'path is in use';
  if (now === 'missing') return kind === 'folder' ? 'empty folder is missing' : 'missing';
  return now === 'same' ? 'same as current' : 'differs';
}

/** Why the change cannot be restored at all; null when it can. */
export function whyNotRestorable({ kind, now, path }: Pick<SetAsideFile, 'kind' | 'now' | 'path'>): string | null {
  if (now === 'blocked')
    return `A file or folder is in the way of ${path}. Rename it first, then restore this ${kind === 'folder' ? 'folder' : 'file'}.`;
  if (kind !== 'removed') return null;
  if (now === 'same') return `${path} was deleted or renamed before the merge, and no longer exists.`;
  // Deleting it here could remove the only configuration of a guest that was merely migrated.
  return guestOfPath(path) === null
    ? `${path} was deleted or renamed before the merge, but still exists. Delete it again if it is not needed.`
    : `This guest was destroyed or migrated before the merge, but its configuration is still on ${nodeOfGuestPath(path)}. Check where it runs and whether its disks exist before you start it.`;
}
