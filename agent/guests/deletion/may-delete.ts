/** Decides whether a volume may be deleted. delete.ts asks for each one. Pure. */
import { basename, dirname } from 'node:path';
import type { GuestConf } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { listed } from '../../core/guests/conf/lines.ts';
import { namedVolumes, snapshotVolumes } from '../../core/guests/conf/named-volumes.ts';
import { isOff } from '../../core/guests/conf/properties.ts';
import { locateVolume, type Storage } from '../../core/guests/conf/storage-conf.ts';
import type { VolumeUser } from '../guest-files.ts';
import { isWithin } from '../storages/mounts.ts';
import { quote } from '../../core/shell-word.ts';

/**
 * The reason for deleting a volume. `destroyed` and `removed`: a person has named its guest, or the volume itself. `restored` and `migrated`:
 * a whole copy has taken its place. `unfinished`: the operation that made it has failed. `freed`: a person has named a volume
 * of any kind, without its guest.
 */
export type Cause = 'destroyed' | 'removed' | 'restored' | 'migrated' | 'unfinished' | 'freed';

type User = Pick<VolumeUser, 'conf' | 'isArchived' | 'kind' | 'node' | 'path' | 'text' | 'vmid'>;

/** A guest of another node uses the same path. This says whether that node sees our file there. */
export type Sight =
  /** Our file, a file of its own, or none. */
  { readonly kind: 'same' | 'apart' | 'missing' } | { readonly kind: 'unasked'; readonly why: string };

/** A guest of another node names a file like our `path`, and storage.cfg does not say that both are one. */
export interface Namesake {
  readonly path: string;
  readonly node: string;
  readonly theirs: string;
}

export interface DeletionView {
  readonly node: string;
  /** Those of all nodes, also of removed ones. */
  readonly guests: readonly User[];
  readonly storages: readonly Storage[];
  /** The path without links. */
  realPath(path: string): string;
  sightOf(namesake: Namesake): Sight;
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
  const uses = usesOf({ ...view, guests: view.guests.filter((guest) => hasSay(guest, { cause, vmid })) }, path);
  return uses.length === 0 ? null : usesInWords(uses, 'it');
}

/** The guest's own file names the volume until its end, and the copy on the other node by the same name. */
export const hasSay = (guest: User, { cause, vmid }: Pick<Deletion, 'cause' | 'vmid'>): boolean =>
  isOther(guest, vmid) || (cause !== 'destroyed' && cause !== 'migrated');

/** A guest of a removed node is another guest, also when a newer one has its number. */
const isOther = (guest: User, vmid: number): boolean => guest.vmid !== vmid || guest.isArchived === true;

export const numbersOf = (users: readonly User[]): string => listed(users.map(({ vmid }) => String(vmid)));

/** Says how to restore or discard those of these guests whose node was removed. Empty without one. */
export const wayOut = (users: readonly User[]): string =>
  users
    .filter(({ isArchived }) => isArchived)
    .map(
      ({ node, path, vmid }) =>
        `. Guest ${vmid} belongs to the removed node ${node}: "pvecm restore-files ${quote(node)}" restores its configuration file. ` +
        `If the guest is no longer running on ${node} and its disks are not needed, discard it with "rm ${quote(`/etc/pve/${path}`)}"`,
    )
    .join('');

type Files = Omit<DeletionView, 'sightOf'>;

/** The paths that a guest names: as a disk, in a snapshot, or as the base of a linked clone. */
export const pathsNamedBy = ({ conf, kind }: User, storages: readonly Storage[]): string[] =>
  [...namedVolumes(conf, kind), ...snapshotVolumes(conf, kind)]
    .flatMap(({ volume }) => locateVolume(storages, volume) ?? [])
    .flatMap(({ base, path }) => (base === null ? [path] : [base, path]));

/** The guest would use this file or folder if it ran on this node. */
function names({ realPath, storages }: Files, guest: User, path: string): boolean {
  const { conf, text } = guest;
  // Lines that we do not understand may name it too.
  const isInText =
    (conf.unread.length > 0 || conf.raw.length > 0 || conf.options.has('args')) && text.includes(basename(path));
  return isInText || pathsNamedBy(guest, storages).some((one) => isWithin(realPath(one), realPath(path)));
}

const isMarkedShared = ({ storages }: Files, path: string): boolean =>
  storages.some((one) => one.isShared && one.path !== null && isWithin(path, one.path));

/** Only the other node can tell whether these are our file. It may have our folder at another path too. */
export function namesakesOf(view: Files, guest: User, path: string): Namesake[] {
  const { node } = guest;
  if (node === view.node) return [];
  if (names(view, guest, path)) return isMarkedShared(view, path) ? [] : [{ path, node, theirs: path }];
  const alike = pathsNamedBy(guest, view.storages).filter((one) => basename(one) === basename(path));
  return [...new Set(alike)].map((theirs) => ({ path, node, theirs }));
}

interface Use {
  readonly user: User;
  /** Null when storage.cfg says that the guest uses the file. */
  readonly sight: Sight | null;
}

/** The guests of all nodes that need this file or folder of this node, or are not proven to have one of their own. */
function usesOf(view: DeletionView, path: string): Use[] {
  return view.guests.flatMap((user): Use[] => {
    const namesakes = namesakesOf(view, user, path);
    if (namesakes.length === 0) return names(view, user, path) ? [{ user, sight: null }] : [];
    const sight = namesakes
      .map((namesake) => ({ ...namesake, seen: view.sightOf(namesake) }))
      .find(({ seen, theirs }) => seen.kind === 'same' || (seen.kind !== 'apart' && theirs === path))?.seen;
    return sight === undefined ? [] : [{ user, sight }];
  });
}

function usesInWords(uses: readonly Use[], what: string, consequence = ''): string {
  const certain = uses.filter(({ sight }) => sight === null).map(({ user }) => user);
  const elsewhere = uses.flatMap(({ sight, user: { node, vmid } }) => {
    if (sight === null) return [];
    if (sight.kind === 'same') return [`guest ${vmid} on ${node} uses ${what} (both nodes share this directory)`];
    const why = sight.kind === 'unasked' ? sight.why : `${node} has no local copy of this file`;
    return [`guest ${vmid} on ${node} may use ${what} (${why})`];
  });
  const clauses = [...(certain.length === 0 ? [] : [`guest ${numbersOf(certain)} uses ${what}`]), ...elsewhere];
  return `${listed(clauses)}${consequence}${wayOut(uses.map(({ user }) => user))}`;
}

/** Why guest `vmid` may not rename this disk or roll it back; null when no other guest uses it. */
export function whyNotAlone(view: DeletionView, path: string, vmid: number, consequence = ''): string | null {
  const uses = usesOf(view, path).filter(({ user }) => isOther(user, vmid));
  return uses.length === 0 ? null : usesInWords(uses, `${path} too`, consequence);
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
  return lines === null ? null : `${file}: ${lines} cannot be parsed, so nothing was deleted: correct the file first`;
}

/** Why a machine is destroyed only with --with-snapshots; null when it has none. No command deletes the snapshots of a container. */
export function whyKeepSnapshots({ conf, kind, vmid }: Pick<GuestFile, 'conf' | 'kind' | 'vmid'>): string | null {
  // An interrupted destruction has had that consent, and its disks may be gone.
  if (kind !== 'vm' || conf.snapshots.length === 0 || conf.options.get('lock') === 'destroyed') return null;
  return (
    `can't remove VM ${vmid} - it has snapshots: ${conf.snapshots.join(', ')}. ` +
    `Delete each snapshot with "qm delsnapshot ${vmid} NAME". If you need none of them, run "qm destroy ${vmid} --with-snapshots" to delete both the VM and its snapshots`
  );
}

/** Any value but a clear "no" protects. */
export const isProtected = ({ options }: GuestConf): boolean =>
  options.has('protection') && !isOff(options.get('protection'));
