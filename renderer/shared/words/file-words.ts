/** Sentences about files of /etc/pve and their history. Pure. */
import { errnoOf } from '../../../agent/core/tree/file-calls.ts';
import type { FileHistory, HistoryEntry } from '../../../electron/host/api.ts';
import { count, moment } from './time.ts';

export const MAX_FILE_SIZE = 1024 * 1024;

const ERRORS: Readonly<Record<string, string>> = {
  EACCES: 'The cluster is currently read-only, or this entry cannot be changed. Nothing was written.',
  EBUSY: 'Another program is changing this file. Nothing was written. Try again in a moment.',
  EEXIST: 'This name is already in use. The VMID in the name of a guest file must be unique in the cluster.',
  EFBIG: 'Files in /etc/pve cannot be larger than 1 MiB.',
  EINVAL: 'A folder cannot be moved into itself.',
  EIO: 'The connection between the nodes was interrupted. Check the file before you repeat the change.',
  EISDIR: 'This is a folder.',
  ENAMETOOLONG: 'Names cannot be longer than 255 bytes.',
  ENOENT: 'The file or its parent folder does not exist.',
  ENOSPC: '/etc/pve is full: its total size is limited to 128 MiB. Delete some files first.',
  ENOTDIR: 'A part of this path is a file, not a folder.',
  ENOTEMPTY: 'Files have been added to this folder in the meantime. Review them first.',
  EROFS: 'The cluster has no quorum, so /etc/pve is read-only. Nothing was written.',
  EPERM: 'This file is invalid: no node would accept it.',
};

export const errnoWords = (errno: string): string =>
  ERRORS[errno] ?? `The file system rejected the operation (${errno}).`;

export function readErrorWords(error: Error): string {
  const errno = errnoOf(error);
  return errno === null ? error.message : errnoWords(errno);
}

/** Why a file has no history; null when it has one. */
export const NO_HISTORY: Readonly<Record<FileHistory['rule'], string | null>> = {
  kept: null,
  proxmox: 'Proxmox VE does not keep a file history.',
  secret: 'No history is kept for files that contain keys or passwords.',
  applies: 'The history of corosync.conf is on the Configuration page.',
  volatile: 'No history is kept for locks, status files and temporary files.',
};

/** The number of the guest whose configuration it is; null for other files. */
export const guestOf = (path: string): string | null =>
  /^nodes\/[^/]+\/(?:qemu-server|lxc|openvz)\/(\d+)\.conf$/.exec(path)?.[1] ?? null;

/** Why a new file or folder cannot have this path; null when it can. */
export function nameFault(path: string): string | null {
  const names = path.split('/');
  if (path.trim() === '') return 'Enter a name.';
  if (names.some((name) => name === '' || name === '.' || name === '..'))
    return 'The path must not contain an empty name, “.” or “..”.';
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
    replaced: 'Replaced while the node was offline',
  }[end];
  return `${how}${endedBy === null ? '' : ` by ${endedBy}`}, ${moment(endedMs)}`;
}

function endNotes(version: HistoryEntry): string[] {
  const { end, endedMs, leftOut } = version;
  const left = leftOut === 0 ? [] : [`${count(leftOut, 'version')} not saved: the file changed too often`];
  if (end === 'removed' || end === 'renamed') return [endWords(version), ...left];
  return end === 'replaced'
    ? [`The node was offline until ${moment(endedMs)}: some versions may be missing`, ...left]
    : left;
}

/** `+3 −1`: the lines that the change after this version added and removed. */
export function lineWords(before: HistoryEntry | undefined): string {
  const lines = before?.lines ?? null;
  return lines === null ? '' : `+${lines.added.length} −${lines.removed.length}`;
}
