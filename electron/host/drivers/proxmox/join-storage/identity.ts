/**
 * Decides whether a storage of a joining host and one of the cluster hold the same data. A server has many names and paths, and one
 * name may lead to two servers, so this compares what the nodes find there. Pure.
 */
import type { Storage } from '../../../../../agent/core/guests/conf/storage-conf.ts';
import { FOLDERS, type Folder, type StorageContents, type StorageFacts } from './contents.ts';
import { allows, hasSameLocation, isMounted, isThirdParty, mediumOf } from './definition.ts';

export type Sameness = 'same' | 'different' | 'unknown';

interface Side {
  readonly storage: Storage;
  readonly contents: StorageContents | undefined;
}
type ReadSide = Side & { readonly contents: StorageContents };

// eslint-disable-next-line local/no-storage-kind -- These are the names of file systems, as findmnt prints them.
const LOCAL_FILE_SYSTEM = /^(?:ext[234]|xfs|zfs|btrfs|f2fs|tmpfs|overlay)$/;

/** Other machines may have its data, whatever the option `shared` says. */
const isOnNetwork = ({ contents, storage }: Side): boolean =>
  storage.isShared ||
  storage.options.has('base') ||
  isThirdParty(storage) ||
  !LOCAL_FILE_SYSTEM.test(contents?.mount?.type ?? 'ext4');

const overlap = (one: readonly string[], other: readonly string[]): boolean => one.some((item) => other.includes(item));

/** One proof that both are the same counts more than any difference: that may come from a node that lacks the mount. */
const strongestOf = (answers: readonly Sameness[], order: readonly Sameness[]): Sameness =>
  order.find((answer) => answers.includes(answer)) ?? 'unknown';

/** An empty directory on the root file system, where the administrator should have mounted the storage. */
const isUnmounted = ({ contents: { files, mount }, storage }: ReadSide): boolean =>
  storage.isShared && mount?.point === '/' && files.every(({ name }) => name === '');

/** A copy has the same names and perhaps the same times, but other inodes. Null if neither side has the folder. */
function compareFolder(own: ReadSide, other: ReadSide, folder: Folder): Sameness | null {
  const filesOf = ({ contents }: ReadSide) =>
    new Map(contents.files.flatMap((file) => (file.folder === folder ? [[file.name, file] as const] : [])));
  const ours = filesOf(own);
  const theirs = filesOf(other);
  if (ours.size + theirs.size === 0) return null;
  const hasSameNames = ours.size === theirs.size && [...ours.keys()].every((name) => theirs.has(name));
  const hasSameFile = [...ours].some(
    ([name, { inode, modified }]) => theirs.get(name)?.inode === inode && theirs.get(name)?.modified === modified,
  );
  // Hosts that were installed from one image have the same directories.
  if (![own, other].some(isOnNetwork)) return hasSameFile && hasSameNames && ours.size > 1 ? 'same' : 'different';
  if (hasSameFile) return hasSameNames ? 'same' : 'unknown';
  const toSeconds = (time = ''): number => Number.parseInt(time, 10);
  const hasSimilarFile = [...ours].some(
    ([name, { modified }]) => name !== '' && toSeconds(theirs.get(name)?.modified) === toSeconds(modified),
  );
  if (!hasSameNames) return hasSimilarFile ? 'unknown' : 'different';
  // Another protocol may show other inodes, and NFS caches times, so two empty folders must differ in both.
  const top = ours.get('');
  const otherTop = theirs.get('');
  return ours.size === 1 && top?.inode !== otherTop?.inode && top?.modified !== otherTop?.modified
    ? 'different'
    : 'unknown';
}

function compareFiles(own: ReadSide, other: ReadSide, folders: readonly Folder[]): Sameness {
  if ([own, other].some(isUnmounted)) return 'unknown';
  const answers = folders.flatMap((folder) => {
    const answer = compareFolder(own, other, folder);
    // Many storages have copies of the same ISO images.
    return answer === null || (folder === 'iso' && answer === 'unknown') ? [] : answer;
  });
  return strongestOf(answers, ['same', 'unknown', 'different']);
}

function compareDisks({ contents: own }: ReadSide, { contents: other }: ReadSide): Sameness {
  if (own.disks.length === 0 || other.disks.length === 0) return 'unknown';
  return overlap(own.disks, other.disks) ? 'same' : 'different';
}

/** A cloned disk keeps the UUID of its volume group. */
function compareVolumeGroups(own: ReadSide, other: ReadSide): Sameness {
  if (own.contents.id !== other.contents.id) return 'different';
  const disks = compareDisks(own, other);
  return disks === 'unknown' && [own, other].some(isOnNetwork) ? 'same' : disks;
}

/** A replica lists the same volumes, so only the identity of the server proves that both are the same. */
function compareVolumes(own: ReadSide, other: ReadSide): Sameness {
  const [ours, theirs] = [own, other].map(({ contents, storage }) => contents.id ?? storage.options.get('fingerprint'));
  if (ours !== undefined && theirs !== undefined)
    return ours.toLowerCase() === theirs.toLowerCase() ? 'same' : 'different';
  const hidesNothing = ({ contents, storage }: ReadSide, { storage: viewer }: ReadSide): boolean =>
    contents.volumes.length > 0 && storage.content.every((type) => allows(viewer, type));
  return !overlap(own.contents.volumes, other.contents.volumes) &&
    (hidesNothing(own, other) || hidesNothing(other, own))
    ? 'different'
    : 'unknown';
}

/** These names are stored with the data, so every node must use the same ones. */
function hasOtherName(own: Storage, other: Storage): boolean {
  const medium = mediumOf(own);
  if (medium !== mediumOf(other)) return true;
  const differs = (key: string, usual = ''): boolean =>
    (own.options.get(key) ?? usual) !== (other.options.get(key) ?? usual);
  if (medium === 'volume-group') return differs('vgname');
  return (
    medium === 'volumes' &&
    (own.type !== other.type || differs('pool', 'rbd') || differs('datastore') || differs('namespace'))
  );
}

function compareSides(own: Side, other: Side, folders: readonly Folder[]): Sameness {
  if (own.contents === undefined || other.contents === undefined) return 'unknown';
  const sides = [
    { ...own, contents: own.contents },
    { ...other, contents: other.contents },
  ] as const;
  switch (mediumOf(own.storage)) {
    case 'files':
      return compareFiles(...sides, folders);
    case 'volume-group':
      return compareVolumeGroups(...sides);
    case 'luns':
      return compareDisks(...sides);
    case 'volumes':
      // Only one host can import a ZFS pool.
      return [own, other].some(isOnNetwork) ? compareVolumes(...sides) : 'different';
  }
}

const sidesOf = (storage: Storage, { members }: StorageFacts): Side[] => [
  { storage, contents: undefined },
  ...members.map(({ contents }) => ({ storage, contents: contents.get(storage.id) })),
];

/** Compares the host's storage `own` with what the members find under the cluster's storage `other`. */
export function compareStorages(
  own: Storage,
  other: Storage,
  facts: StorageFacts,
  folders: readonly Folder[] = FOLDERS,
): Sameness {
  if (hasOtherName(own, other)) return 'different';
  const onHost = { storage: own, contents: facts.host.contents.get(own.id) };
  const answers = sidesOf(other, facts).map((side) => compareSides(onHost, side, folders));
  return strongestOf(answers, ['same', 'different']);
}

/** Whether a doubt about these two matters. Two local storages on two machines need a proof to count as one. */
export function mayBeOnNetwork(own: Storage, other: Storage, facts: StorageFacts): boolean {
  const onHost = { storage: own, contents: facts.host.contents.get(own.id) };
  return isOnNetwork(onHost) || (!other.isDisabled && sidesOf(other, facts).some(isOnNetwork));
}

/** Whether the cluster's definition, once the host uses it, leads to the host's own storage, for example through a link. */
export function leadsToSameData(
  own: Storage,
  other: Storage,
  facts: StorageFacts,
  folders: readonly Folder[],
): boolean {
  if (hasSameLocation(own, other)) return true;
  const topsOf = (contents: StorageContents | undefined): string[] =>
    (contents?.files ?? []).flatMap(({ device, folder, inode, name }) =>
      name === '' && folders.some((wanted) => wanted === folder) ? `${folder} ${device} ${inode}` : [],
    );
  return (
    !isMounted(other) && overlap(topsOf(facts.host.contents.get(own.id)), topsOf(facts.clusterOnHost.get(other.id)))
  );
}

/** The folders in which two IDs would do harm. Nothing deletes an ISO image by itself. */
export function listCommonFolders(own: Storage, other: Storage): Folder[] {
  const both = [own, other];
  const holdsDisks = (storage: Storage): boolean => allows(storage, 'images') || allows(storage, 'rootdir');
  return [
    ...(both.every(holdsDisks) || both.every((storage) => mediumOf(storage) === 'luns') ? (['images'] as const) : []),
    ...(both.every((storage) => allows(storage, 'backup')) ? (['backup'] as const) : []),
  ];
}
