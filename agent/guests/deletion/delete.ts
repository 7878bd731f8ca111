/** The only module that deletes volumes and backups of guests. It logs each file. A lint rule keeps others from it. */
import { basename, dirname, join } from 'node:path';
import { readFileOrNull } from '../../os/durable-file.ts';
import { DISK_JOB_MS, runProgram } from '../../os/run-program.ts';
import type { Say } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { backupsOfOthers } from '../backup/whose-backup.ts';
import { backupStem, readBackupName, type BackupName } from '../../core/guests/conf/backup-names.ts';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { listed } from '../../core/guests/conf/lines.ts';
import { superseded, type Retention } from '../../core/guests/conf/retention.ts';
import { storagesOf, volumeUsers, type VolumeUser } from '../guest-files.ts';
import { backingFile, isWithin, mounts } from '../storages/mounts.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { silentFolders } from '../storages/storage.ts';
import { sightOf } from '../storages/prove-shared.ts';
import { exists, findFile, namesInFolder, realPath, realPaths, removeIfEmpty } from '../storages/storage-files.ts';
import {
  hasSay,
  namesakesOf,
  pathsNamedBy,
  whyKeep,
  type Cause,
  type DeletionView,
  type Namesake,
  type Sight,
} from './may-delete.ts';

export type DeletionPorts = Pick<GuestPorts, 'log' | 'node' | 'peers' | 'present' | 'tree'>;

const BECAUSE: Readonly<Record<Cause, string>> = {
  destroyed: 'its guest was destroyed',
  removed: 'an administrator removed the volume from the guest',
  restored: 'it was replaced by a restored backup',
  migrated: 'it was left over from a migration or a migration attempt, and its guest is on another node',
  unfinished: 'it was left over from an operation that either failed or no longer needs the volume',
  freed: 'an administrator freed it',
};

/** Asks the other nodes about `paths`, which the caller is to delete or change. `counts`: the guests that the caller considers. */
export async function deletionView(
  ports: DeletionPorts,
  paths: readonly string[],
  counts: (guest: VolumeUser) => boolean = () => true,
): Promise<DeletionView & { isSilent(path: string): boolean }> {
  const { node, tree } = ports;
  const storages = await storagesOf(tree);
  const silent = await silentFolders(storages);
  const isSilent = (path: string): boolean => silent.some((folder) => isWithin(path, folder));
  const guests = (await volumeUsers(tree)).filter(counts);
  const named = guests.flatMap((guest) => pathsNamedBy(guest, storages));
  const disks = [...new Set([...named, ...paths])].filter((path) => /\/[0-9]+\/[^/]+/.test(path) && !isSilent(path));
  const real = new Map((await realPaths(disks)).map((path, index) => [disks[index], path]));
  const files = { node, storages, guests, isSilent, realPath: (path: string) => real.get(path) ?? path };
  const keyOf = (one: Namesake): string => [one.node, one.path, one.theirs].join('\0');
  const namesakes = paths
    .filter((path) => !isSilent(path))
    .flatMap((path) => guests.flatMap((guest) => namesakesOf(files, guest, path)));
  const distinct = new Map(namesakes.map((one) => [keyOf(one), one]));
  const sights = new Map<string, Sight>();
  // One question at a time for each node, because sshd refuses many logins at once.
  await Promise.all(
    [...Map.groupBy(distinct.values(), (one) => one.node).values()].map(async (ofNode) => {
      for (const one of ofNode) sights.set(keyOf(one), await askAbout(ports, one));
    }),
  );
  return {
    ...files,
    sightOf: (one) => sights.get(keyOf(one)) ?? { kind: 'unasked', why: `${one.node} was not queried` },
  };
}

async function askAbout(ports: DeletionPorts, { node, path, theirs }: Namesake): Promise<Sight> {
  const sight: Sight = ports.present().has(node)
    ? await sightOf(ports, path, node, theirs)
    : { kind: 'unasked', why: `${node} cannot be reached to check whether it shares this directory` };
  return sight.kind === 'unasked' && (await isOnSystemDisk(path)) ? { kind: 'apart' } : sight;
}

const LOCAL_FOLDER = '/var/lib/vz';

/** The usual folder of `local` is this node's alone while it lies on the node's system disk, and NFS does not export it. */
async function isOnSystemDisk(path: string): Promise<boolean> {
  const real = await realPath(path);
  const isMountedBelow = mounts().some(({ at }) => isWithin(at, LOCAL_FOLDER) && isWithin(real, at));
  // exportfs(8) keeps the table of exports here. Each line begins with a folder.
  const exported = (readFileOrNull('/var/lib/nfs/etab')?.toString('utf8') ?? '').match(/^\/\S*/gm) ?? [];
  const isExported = exported.some((folder) => folder === '/' || isWithin(real, folder));
  return isWithin(real, LOCAL_FOLDER) && !isMountedBelow && !isExported;
}

/**
 * Deletes those of the volumes that nothing needs, and says of each what became of it. Resolves to the deleted paths. `recheck` is
 * called right before each deletion, and rejects to prevent it.
 */
export async function deleteVolumes(
  ports: DeletionPorts,
  { cause, paths, vmid }: { readonly vmid: number; readonly paths: readonly string[]; readonly cause: Cause },
  say: Say = () => undefined,
  recheck: () => Promise<unknown> = () => Promise.resolve(),
): Promise<string[]> {
  if (paths.length === 0) return [];
  const view = await deletionView(ports, paths, (guest) => hasSay(guest, { cause, vmid }));
  const silent = paths.find(view.isSilent);
  // These two are repeated after a failure. After a success nothing would remember the disk.
  if (silent !== undefined && (cause === 'destroyed' || cause === 'migrated'))
    throw new Error(`${silent} cannot be deleted now: its storage is not responding`);
  const deleted: string[] = [];
  for (const path of new Set(paths)) {
    if (!view.isSilent(path) && (await findFile(path, { followsLink: false })) === null) continue;
    const why = view.isSilent(path)
      ? 'its storage is not responding'
      : (whyKeep(view, { cause, path, vmid }) ?? whyInUse(path));
    if (why === null) {
      await recheck();
      await removeWhole(path);
      // The folders of images and backups stay, because people copy files there.
      if (basename(dirname(path)) === String(vmid)) await removeIfEmpty(dirname(path));
      deleted.push(path);
    }
    const sentence = why === null ? `${path} was deleted: ${BECAUSE[cause]}` : `${path} stays: ${why}`;
    ports.log('notice', sentence);
    say(sentence);
  }
  return deleted;
}

/** For an operation that has failed: its own error says more than one of this step. */
export async function deleteUnfinished(ports: DeletionPorts, vmid: number, paths: readonly string[]): Promise<void> {
  await deleteVolumes(ports, { vmid, paths, cause: 'unfinished' }).catch((error: unknown) =>
    ports.log('warning', `${paths.join(', ')} may be left behind: ${messageOf(error)}`),
  );
}

function whyInUse(path: string): string | null {
  const mount = mounts().find(({ at, source }) => isWithin(at, path) || backingFile(source) === path);
  return mount === undefined ? null : `it is mounted at ${mount.at}`;
}

/** Mounted file systems inside a folder belong to others. */
const removeWhole = (path: string): Promise<string> =>
  runProgram('rm', ['-rf', '--one-file-system', '--', path], { timeoutMs: DISK_JOB_MS });

/** The folder in which a migration gathers a copy. It has the id of the migration in its name, and no guest uses it. */
export const deleteArrival = async (folder: string): Promise<void> => {
  if (await exists(folder)) await removeWhole(folder);
};

/**
 * Deletes the older backups of a guest that `made` supersedes, and returns their paths. Protected ones stay and do not count, like
 * those of another guest with its number.
 */
export async function pruneBackups(
  ports: Pick<GuestPorts, 'clock' | 'log' | 'tree'>,
  guest: Pick<GuestFile, 'conf' | 'vmid'>,
  { folder, made, retention }: { readonly folder: string; readonly made: BackupName; readonly retention: Retention },
  say: Say,
): Promise<string[]> {
  if (retention === null) return [];
  const names = await namesInFolder(folder);
  const isProtected = ({ name }: BackupName): boolean => names.includes(`${name}.protected`);
  const numbered = names
    .flatMap((name) => readBackupName(name) ?? [])
    .filter((one) => one.kind === made.kind && one.vmid === made.vmid && one.name !== made.name && !isProtected(one));
  const strangers = await backupsOfOthers(ports, guest, folder, numbered);
  for (const [why, group] of Map.groupBy(strangers, ([, reason]) => reason))
    say(`${listed(group.map(([{ name }]) => name))} ${group.length === 1 ? 'stays' : 'stay'} in ${folder}: ${why}`);
  const others = numbered.filter((one) => !strangers.has(one));
  for (const { name } of others.filter(({ atMs }) => atMs > made.atMs))
    say(
      `${join(folder, name)} is kept: its timestamp is later than that of the backup just created, which indicates an incorrect clock`,
    );
  const old = superseded(others, isProtected(made) ? null : made, made.atMs, retention).map(({ name }) =>
    join(folder, name),
  );
  for (const path of old) {
    for (const file of [path, `${path}.notes`, path.replace(/\.(?:vma|tar|tgz)[.a-z0-9]*$/, '.log')]) {
      if (!names.includes(basename(file))) continue;
      await runProgram('rm', ['-f', '--', file], { timeoutMs: DISK_JOB_MS });
      ports.log('notice', `${file} was deleted by the backup retention settings`);
    }
    say(`${path} was removed`);
  }
  return old;
}

/** Deletes the temporary files of this guest's backups, also of killed ones. Call it while the guest is locked. */
export async function deleteTemporary(folder: string, { kind, vmid }: Pick<GuestFile, 'kind' | 'vmid'>): Promise<void> {
  const begin = backupStem(kind, vmid, 0).replace(/\d{4}_\d\d_\d\d-\d\d_\d\d_\d\d$/, '');
  const isTemporary = (name: string): boolean =>
    name.startsWith(begin) && /^[\d_]{10}-[\d_]{8}\.(?:dat|tmp)$/.test(name.slice(begin.length));
  for (const name of (await namesInFolder(folder)).filter(isTemporary)) await removeWhole(join(folder, name));
}
