/**
 * Keeps a person's edit from the file of a locked guest. The operation that holds the lock relies on that file, and writes it again
 * at its end. The app asks here for hosts of Proxmox VE too.
 */
import { guestOfPath } from '../../conf/guest-numbers.ts';
import { readGuest } from '../../guests/conf/guest-conf.ts';
import { errnoOf } from '../../tree/file-calls.ts';
import { followLinks } from '../../tree/presentation.ts';

export interface GuestLock {
  /** VM 100 */
  readonly guest: string;
  readonly word: string;
}

/** `path`: without links. `contents`: in base64. Null unless it is the file of a locked guest. */
export function lockIn(path: string, contents: string | null): GuestLock | null {
  const vmid = guestOfPath(path);
  // The option and its values are ASCII, so the rest of the file need not be decoded as UTF-8.
  const word = vmid === null || contents === null ? undefined : readGuest(atob(contents)).options.get('lock');
  return word === undefined ? null : { guest: `${path.includes('/qemu-server/') ? 'VM' : 'CT'} ${vmid}`, word };
}

export const lockRefusal = ({ guest, word }: GuestLock): string =>
  `${guest} is locked (${word}), so its file was not changed. Try again when that operation has ended.`;

const MAY_HOLD_GUESTS = /^nodes(?:\/[^/]+(?:\/(?:qemu-server|lxc|openvz))?)?$/;

/** Rejects when the path is the file of a locked guest, or a folder with one. `node`: the one whose links the path may use. */
export async function refuseLocked(
  tree: { list(path: string): Promise<readonly { readonly name: string }[]>; read(path: string): Promise<string> },
  node: string,
  typed: string,
): Promise<void> {
  const path = followLinks(typed, node);
  // The change itself reports a path that is missing, or of another kind.
  const nothing = (error: unknown): null => {
    if (['ENOENT', 'ENOTDIR', 'EISDIR'].includes(errnoOf(error) ?? '')) return null;
    throw error;
  };
  if (MAY_HOLD_GUESTS.test(path))
    for (const { name } of (await tree.list(path).catch(nothing)) ?? [])
      await refuseLocked(tree, node, `${path}/${name}`);
  const lock = guestOfPath(path) === null ? null : lockIn(path, await tree.read(path).catch(nothing));
  if (lock !== null) throw new Error(lockRefusal(lock));
}
