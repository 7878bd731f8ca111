/** Sentences about files of /etc/pve and their history. Pure. */
import type { FileHistory, HistoryEntry } from '../../electron/host/api.ts';
import { count, moment } from './time.ts';

export const MAX_FILE_SIZE = 1024 * 1024;

const ERRORS: Readonly<Record<string, string>> = {
  EACCES: 'The cluster is read-only now, or this entry cannot be changed. Nothing was written.',
  EBUSY: 'Another program is changing this file now. Nothing was written. Try again in a moment.',
  EEXIST: 'Something has this name already. A guest has its number only once in the whole cluster.',
  EFBIG: 'A file in /etc/pve has at most 1 MiB.',
  EINVAL: 'A folder cannot move into itself.',
  EIO: 'The connection between the nodes broke at this moment. Look at the file before you repeat the change.',
  EISDIR: 'This is a folder.',
  ENAMETOOLONG: 'A name has at most 255 bytes.',
  ENOENT: 'It does not exist, or the folder above it does not.',
  ENOSPC: '/etc/pve is full: all files together have at most 128 MiB. Delete something first.',
  ENOTDIR: 'A part of this path is a file, not a folder.',
  ENOTEMPTY: 'The folder has new contents. Look at them first.',
  EROFS: 'The cluster has no quorum, so /etc/pve is read-only. Nothing was written.',
  EPERM: 'No node would accept this file.',
};

export const errnoWords = (errno: string): string => ERRORS[errno] ?? `The file system refused it (${errno}).`;

/** The message of a failed read: it begins with the errno when the file system refused it. */
export function readErrorWords(message: string): string {
  const errno = errnoOf(message);
  return errno === null ? message : errnoWords(errno);
}

export const errnoOf = (message: string): string | null => /^(E[A-Z]+)\b/.exec(message)?.[1] ?? null;

/** Why a file has no history; null when it has one. */
export const NO_HISTORY: Readonly<Record<FileHistory['rule'], string | null>> = {
  kept: null,
  proxmox: 'Proxmox VE keeps no history of files.',
  secret: 'No history is kept of files with keys and passwords.',
  applies: 'corosync.conf has a history of its own on the Configuration page.',
  volatile: 'No history is kept of locks, status files and temporary files.',
};

/** The number of the guest whose configuration it is; null for other files. */
export const guestOf = (path: string): string | null =>
  /^nodes\/[^/]+\/(?:qemu-server|lxc|openvz)\/(\d+)\.conf$/.exec(path)?.[1] ?? null;

/** Why a new file or folder cannot have this path; null when it can. */
export function nameFault(path: string): string | null {
  const names = path.split('/');
  if (path.trim() === '') return 'Enter a name.';
  if (names.some((name) => name === '' || name === '.' || name === '..')) return 'A part of the path has no name.';
  return names.some((name) => new TextEncoder().encode(name).length > 255) ? errnoWords('ENAMETOOLONG') : null;
}

/** One line of a history, the newest first. */
export type HistoryRow =
  | { readonly kind: 'note'; readonly text: string }
  | {
      readonly kind: 'version';
      readonly version: HistoryEntry;
      /** Says what it changed in the version before it; '' when unknown. */
      readonly changes: string;
    };

export function historyRows(versions: readonly HistoryEntry[]): HistoryRow[] {
  return versions.flatMap((version, index) => [
    ...endNotes(version).map((text): HistoryRow => ({ kind: 'note', text })),
    { kind: 'version', version, changes: lineWords(versions[index + 1]) },
  ]);
}

/** How a version ended: `Deleted by pve1, 18 Dec, 17:26:05`. */
export function endWords({ end, endedMs, endedBy, renamedTo }: HistoryEntry): string {
  const how = {
    changed: 'Changed',
    removed: 'Deleted',
    renamed: `Renamed to ${renamedTo ?? 'another name'}`,
    replaced: 'Replaced while the node was away',
  }[end];
  return `${how}${endedBy === null ? '' : ` by ${endedBy}`}, ${moment(endedMs)}`;
}

function endNotes(version: HistoryEntry): string[] {
  const { end, endedMs, leftOut } = version;
  const left = leftOut === 0 ? [] : [`${count(leftOut, 'version')} not kept: the file changed too often`];
  if (end === 'removed' || end === 'renamed') return [endWords(version), ...left];
  return end === 'replaced'
    ? [`The node was away until ${moment(endedMs)}: versions may be missing here`, ...left]
    : left;
}

/** `+3 −1`: the lines that the change after this version added and removed. */
export function lineWords(before: HistoryEntry | undefined): string {
  const lines = before?.lines ?? null;
  return lines === null ? '' : `+${lines.added.length} −${lines.removed.length}`;
}
