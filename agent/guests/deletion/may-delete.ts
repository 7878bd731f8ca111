/** Decides whether a volume may be deleted. delete.ts asks for each one. Pure. */
import { basename, dirname } from 'node:path';
import type { GuestConf } from '../conf/guest-conf.ts';
import { listed } from '../conf/lines.ts';
import { namedVolumes, snapshotVolumes } from '../conf/named-volumes.ts';
import { isOff } from '../conf/properties.ts';
import { locateVolume, type Storage } from '../conf/storage-conf.ts';
import type { GuestFile, VolumeUser } from '../guest-files.ts';
import { isWithin } from '../mounts.ts';
import { quote } from '../../shell-word.ts';

/**
 * The reason for deleting a volume. `destroyed` and `removed`: a person has named its guest, or the volume itself. `restored` and `migrated`:
 * a whole copy has taken its place. `unfinished`: the operation that made it has failed. `freed`: a person has named a volume
 * of any kind, without its guest.
 */
export type Cause = 'destroyed' | 'removed' | 'restored' | 'migrated' | 'unfinished' | 'freed';

type User = Pick<VolumeUser, 'conf' | 'isArchived' | 'kind' | 'node' | 'path' | 'text' | 'vmid'>;

export interface DeletionView {
  readonly node: string;
  /** Those of all nodes, also of removed ones. */
  readonly guests: readonly User[];
  readonly storages: readonly Storage[];
  /** The path without links. */
  realPath(path: string): string;
}

export interface Deletion {
  readonly vmid: number;
  readonly path: string;
  readonly cause: Cause;
}

/** The name says that it is a disk of this guest, and not a disc, a folder of the node, or a disk of another guest. */
export const isOwnDisk = (path: string, vmid: number): boolean =>
  basename(dirname(path)) === String(vmid) && new RegExp(`^(?:vm|subvol|base|basevol)-${vmid}-`).test(basename(path));

/** Null when the volume may be deleted. */
export function whyKeep(view: DeletionView, { cause, path, vmid }: Deletion): string | null {
  // A migration copies every volume in the guest's folder, whatever its name.
  const isOwn = cause === 'migrated' ? basename(dirname(path)) === String(vmid) : isOwnDisk(path, vmid);
  if (!isOwn && cause !== 'freed') return `it is not a disk of guest ${vmid}`;
  // The guest's own file names the volume until its end, and the copy on the other node by the same name.
  const others = view.guests.filter((guest) => isOther(guest, vmid) || (cause !== 'destroyed' && cause !== 'migrated'));
  const users = usersOf({ ...view, guests: others }, path);
  return users.length === 0 ? null : `guest ${numbersOf(users)} uses it${wayOut(users)}`;
}

/** A guest of a removed node is another guest, also when a newer one has its number. */
const isOther = (guest: User, vmid: number): boolean => guest.vmid !== vmid || guest.isArchived === true;

export const numbersOf = (users: readonly User[]): string => listed(users.map(({ vmid }) => String(vmid)));

/** Says how to restore or discard those of these guests whose node was removed. Empty without one. */
export const wayOut = (users: readonly User[]): string =>
  users
    .filter(({ isArchived }) => isArchived)
    .map(
      ({ node, path, vmid }) =>
        `. Guest ${vmid} belongs to the removed node ${node}: "pvecm restore-files ${quote(node)}" brings its file back, ` +
        `and "rm ${quote(`/etc/pve/${path}`)}" discards it`,
    )
    .join('');

/** The guests that need this file or folder of this node: as a disk, in a snapshot, or as the base of a linked clone. */
export function usersOf({ guests, node, realPath, storages }: DeletionView, path: string): User[] {
  const real = realPath(path);
  const isShared = storages.some((one) => one.isShared && one.path !== null && isWithin(path, one.path));
  return guests.filter(({ conf, kind, node: owner, text }) => {
    // On a storage of each node, the same name means another file there.
    if (owner !== node && !isShared) return false;
    const volumes = [...namedVolumes(conf, kind), ...snapshotVolumes(conf, kind)].flatMap(
      ({ volume }) => locateVolume(storages, volume) ?? [],
    );
    const isClone = volumes.some(({ base }) => base !== null && realPath(base) === real);
    // Lines that we do not understand may name it too.
    const isInText =
      (conf.unread.length > 0 || conf.raw.length > 0 || conf.options.has('args')) && text.includes(basename(path));
    return isClone || isInText || volumes.some((one) => isWithin(realPath(one.path), real));
  });
}

/** Why guest `vmid` may not rename this disk or roll it back; null when no other guest uses it. */
export function whyNotAlone(view: DeletionView, path: string, vmid: number, consequence = ''): string | null {
  const others = usersOf(view, path).filter((user) => isOther(user, vmid));
  return others.length === 0 ? null : `guest ${numbersOf(others)} uses ${path} too${consequence}${wayOut(others)}`;
}

/** Why nothing may be deleted by the word of these files; null when it may. A line that cannot be read may have been a protection. */
export function whyUnreadable(
  guest: { readonly path: string; readonly conf: GuestConf } | null,
  storages: readonly Storage[],
): string | null {
  const ofStorages = storages[0]?.unread ?? null;
  const [file, lines] =
    guest !== null && guest.conf.unread.length > 0
      ? [guest.path, listed(guest.conf.unread)]
      : ['storage.cfg', ofStorages];
  return lines === null ? null : `${file}: ${lines} cannot be read, so nothing is deleted: fix or remove that first`;
}

/** Why a machine is destroyed only with --with-snapshots; null when it has none. No command deletes the snapshots of a container. */
export function whyKeepSnapshots({ conf, kind, vmid }: Pick<GuestFile, 'conf' | 'kind' | 'vmid'>): string | null {
  // An interrupted destruction has had that consent, and its disks may be gone.
  if (kind !== 'vm' || conf.snapshots.length === 0 || conf.options.get('lock') === 'destroyed') return null;
  return (
    `can't remove VM ${vmid} - it has snapshots: ${conf.snapshots.join(', ')}. ` +
    `"qm delsnapshot ${vmid} NAME" deletes one, and "qm destroy ${vmid} --with-snapshots" deletes them with the machine`
  );
}

/** Any value but a clear "no" protects. */
export const isProtected = ({ options }: GuestConf): boolean =>
  options.has('protection') && !isOff(options.get('protection'));
