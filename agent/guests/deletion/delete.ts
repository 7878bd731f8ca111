/** The only module that deletes volumes and backups of guests. It logs each file. A lint rule keeps others from it. */
import { existsSync, lstatSync, readdirSync, realpathSync, rmdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DISK_JOB_MS, runProgram } from '../../os/run-program.ts';
import type { Say } from '../../procedure.ts';
import { messageOf } from '../../result.ts';
import { backupStem, readBackupName, type BackupName } from '../conf/backup-names.ts';
import { superseded, type Retention } from '../conf/retention.ts';
import { guestFiles, storagesOf, type GuestFile } from '../guest-files.ts';
import { backingFile, isWithin, mounts } from '../mounts.ts';
import type { GuestPorts } from '../start/start-guest.ts';
import { silentFolders } from '../storage.ts';
import { whyKeep, type Cause, type DeletionView } from './may-delete.ts';

export type DeletionPorts = Pick<GuestPorts, 'log' | 'node' | 'tree'>;

const BECAUSE: Readonly<Record<Cause, string>> = {
  destroyed: 'its guest is destroyed',
  removed: 'a person has removed it from its guest',
  restored: 'its backup was restored in its place',
  migrated: 'the other node of a migration has the guest',
  unfinished: 'the operation that made it has failed',
  freed: 'a person has freed it',
};

export async function deletionView({
  node,
  tree,
}: DeletionPorts): Promise<DeletionView & { isSilent(path: string): boolean }> {
  const storages = await storagesOf(tree);
  // A look at a storage would hang while its server is down.
  const silent = await silentFolders(storages);
  const isSilent = (path: string): boolean => silent.some((folder) => isWithin(path, folder));
  const isDisk = (path: string): boolean => /\/[0-9]+\/[^/]+/.test(path) && !isSilent(path) && existsSync(path);
  const realPath = (path: string): string => (isDisk(path) ? realpathSync(path) : path);
  return { node, storages, guests: await guestFiles(tree, null), isSilent, realPath };
}

/** Deletes those of the volumes that nothing needs, and says of each what became of it. Resolves to the deleted paths. */
export async function deleteVolumes(
  ports: DeletionPorts,
  { cause, paths, vmid }: { readonly vmid: number; readonly paths: readonly string[]; readonly cause: Cause },
  say: Say = () => undefined,
): Promise<string[]> {
  const present = [...new Set(paths)].filter((path) => lstatSync(path, { throwIfNoEntry: false }) !== undefined);
  if (present.length === 0) return [];
  const view = await deletionView(ports);
  const deleted: string[] = [];
  for (const path of present) {
    const why = view.isSilent(path)
      ? 'its storage does not answer'
      : (whyKeep(view, { cause, path, vmid }) ?? whyInUse(path));
    if (why === null) {
      // Mounted file systems inside a folder belong to others.
      await runProgram('rm', ['-rf', '--one-file-system', '--', path], { timeoutMs: DISK_JOB_MS });
      removeIfEmpty(dirname(path));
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
    ports.log('warning', `${paths.join(', ')} may stay behind: ${messageOf(error)}`),
  );
}

function whyInUse(path: string): string | null {
  const mount = mounts().find(({ at, source }) => isWithin(at, path) || backingFile(source) === path);
  return mount === undefined ? null : `it is mounted at ${mount.at}`;
}

export function removeIfEmpty(folder: string): void {
  if (existsSync(folder) && readdirSync(folder).length === 0) rmdirSync(folder);
}

/** The folder in which a migration gathers a copy. It has the id of the migration in its name, and no guest uses it. */
export const deleteArrival = (folder: string): void => rmSync(folder, { recursive: true, force: true });

/** Deletes the older backups of a guest that `made` supersedes. Protected ones stay, and do not count. Returns their paths. */
export function pruneBackups(
  { log }: Pick<GuestPorts, 'log'>,
  folder: string,
  made: BackupName,
  retention: Retention,
  say: Say,
): string[] {
  const isProtected = ({ name }: BackupName): boolean => existsSync(join(folder, `${name}.protected`));
  const others = readdirSync(folder)
    .flatMap((name) => readBackupName(name) ?? [])
    .filter((one) => one.kind === made.kind && one.vmid === made.vmid && one.name !== made.name && !isProtected(one));
  if (retention !== null)
    for (const { name } of others.filter(({ atMs }) => atMs > made.atMs))
      say(`${join(folder, name)} stays: it is dated after this backup, so a clock was wrong`);
  return superseded(others, isProtected(made) ? null : made, made.atMs, retention).map(({ name }) => {
    const path = join(folder, name);
    for (const file of [path, `${path}.notes`, path.replace(/\.(?:vma|tar|tgz)[.a-z0-9]*$/, '.log')]) {
      if (!existsSync(file)) continue;
      rmSync(file);
      log('notice', `${file} was deleted: the rules for old backups do not keep it`);
    }
    say(`${path} was removed`);
    return path;
  });
}

/** Deletes the temporary files of this guest's backups, also of killed ones. Call it while the guest is locked. */
export function deleteTemporary(folder: string, { kind, vmid }: Pick<GuestFile, 'kind' | 'vmid'>): void {
  const begin = backupStem(kind, vmid, 0).replace(/\d{4}_\d\d_\d\d-\d\d_\d\d_\d\d$/, '');
  const isTemporary = (name: string): boolean =>
    name.startsWith(begin) && /^[\d_]{10}-[\d_]{8}\.(?:dat|tmp)$/.test(name.slice(begin.length));
  for (const name of readdirSync(folder).filter(isTemporary))
    rmSync(join(folder, name), { recursive: true, force: true });
}
