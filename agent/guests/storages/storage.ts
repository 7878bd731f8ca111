/** Makes the storage of the cluster usable on this node. */
import { messageOf } from '../../core/result.ts';
import { findVolume, type Storage } from '../../core/guests/conf/storage-conf.ts';
import { isMounted, isWithin, mounts } from './mounts.ts';
import { canMountNfs } from '../needs/programs.ts';
import { runLimited, spaceOf } from './limited-script.ts';
import { ensureFolder, exists, realPath } from './storage-files.ts';

/** Give up after this time, so that a dead server does not delay a guest for minutes. */
const MOUNT_MS = 30_000;
/** A busy server must not fail the start of a guest, so this is longer than a report waits. */
const ALIVE_MS = 15_000;

/** The mounts that are under way, by path. A page asks again long before a dead server has made one fail. */
const mounting = new Map<string, Promise<void>>();

/**
 * Mounts an NFS storage unless it is mounted. Rejects with a sentence when files would land on another disk than the storage's, and
 * when its server does not answer: the caller's next look at a file would hang.
 */
export async function activate(storage: Storage, aliveMs = ALIVE_MS): Promise<void> {
  const { id, makesFolder, mountPoint, path } = storage;
  if (path === null) return;
  if (mayHang(storage)) await spaceOf(id, path, aliveMs);
  if (!mounting.has(path))
    mounting.set(
      path,
      mountNfs(storage, path).finally(() => mounting.delete(path)),
    );
  await mounting.get(path);
  if (mountPoint !== null && !(await hasMount(mountPoint)))
    throw new Error(
      `the storage ${id} is not available: nothing is mounted at ${mountPoint}, but storage.cfg requires a mount there (is_mountpoint)`,
    );
  if (!makesFolder && !(await exists(path)))
    throw new Error(`the storage ${id} is not available: ${path} does not exist`);
}

const mayHang = ({ isShared, mountPoint, path }: Storage): boolean =>
  isShared ||
  mountPoint !== null ||
  mounts().some(({ at, type }) => isWithin(path ?? '', at) && /^(?:nfs|cifs|smb|ceph|fuse|9p)/.test(type));

/** The folders of those storages whose server does not answer now. It mounts nothing. */
export async function silentFolders(storages: readonly Storage[]): Promise<string[]> {
  const found = await Promise.all(
    storages.filter(mayHang).map(async ({ id, path }) =>
      path === null
        ? []
        : spaceOf(id, path).then(
            () => [],
            () => [path],
          ),
    ),
  );
  return found.flat();
}

export const nfsSource = (nfs: NonNullable<Storage['nfs']>): string =>
  `${nfs.server.includes(':') ? `[${nfs.server}]` : nfs.server}:${nfs.export}`;

const hasMount = async (path: string): Promise<boolean> => isMounted(await realPath(path));

async function mountNfs({ id, nfs }: Storage, path: string): Promise<void> {
  // The list of mounts first, because a look at the folder hangs while its server is down.
  if (nfs === null || isMounted(path) || (await hasMount(path))) return;
  if (!canMountNfs())
    throw new Error(`the storage ${id} needs the package nfs-common: run "apt-get install nfs-common"`);
  await ensureFolder(path);
  // mount.nfs goes on trying when only mount(8) is killed, and in the background with the option bg. Each attempt would leave one behind.
  const options = nfs.options?.split(',').filter((option) => option !== 'bg') ?? [];
  const args = ['-t', 'nfs', ...(options.length === 0 ? [] : ['-o', options.join(',')]), nfsSource(nfs), path];
  try {
    await runLimited('its server', 'exec mount "$@"', args, MOUNT_MS);
  } catch (error) {
    // The guest service and a start by HA are separate processes, and both may mount it at a boot.
    if (isMounted(path)) return;
    throw new Error(`the storage ${id} cannot be mounted: ${messageOf(error)}`, { cause: error });
  }
}

/** Finds the paths of volumes. Rejects with a sentence that names the slot, because the errors of QEMU and lxc do not. */
export async function pathsOf(
  storages: readonly Storage[],
  node: string,
  wanted: readonly { readonly slot: string; readonly volume: string }[],
): Promise<ReadonlyMap<string, string>> {
  const paths = new Map<string, string>();
  for (const { slot, volume } of wanted) {
    const found = findVolume(storages, volume, node);
    if (!found.ok) throw new Error(`${slot}: ${found.error}`);
    if (found.value.storage !== null) await activate(found.value.storage);
    if (!(await exists(found.value.path))) throw new Error(`${slot}: ${found.value.path} does not exist on ${node}`);
    paths.set(volume, found.value.path);
  }
  return paths;
}
