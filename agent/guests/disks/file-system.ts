/** Makes and enlarges the file systems of containers: a folder, or an image with ext4. */
import { DISK_JOB_MS, runProgram } from '../../os/run-program.ts';
import { rootIn, type IdMap } from '../../core/guests/conf/id-map.ts';
import { setOwner, setSize } from '../storages/storage-files.ts';

export interface NewFileSystem {
  /** An empty folder, or an empty file that gets `bytes`. */
  readonly path: string;
  readonly bytes: number;
  readonly idMap: IdMap;
  /**
   * Other nodes use the storage too. The file system then refuses to be mounted twice, which makes each mount some seconds
   * longer.
   */
  readonly isShared: boolean;
}

export async function makeFileSystem({ bytes, idMap, isShared, path }: NewFileSystem): Promise<void> {
  const owner = rootIn(idMap, 'u');
  const group = rootIn(idMap, 'g');
  if (path.endsWith('.subvol')) return setOwner(path, owner, group);
  await setSize(path, bytes);
  const guard = isShared ? ['-O', 'mmp'] : [];
  await runProgram('mkfs.ext4', ['-q', '-F', ...guard, '-E', `root_owner=${owner}:${group}`, path], {
    timeoutMs: DISK_JOB_MS,
  });
}

/** Enlarges an image that nothing uses. */
export async function enlargeFileSystem(path: string, bytes: number): Promise<void> {
  await setSize(path, bytes);
  // resize2fs refuses a file system that was not checked. Code 1: something was repaired.
  await runProgram('sh', ['-c', 'e2fsck -f -p "$1" || [ $? -eq 1 ]', 'e2fsck', path], { timeoutMs: DISK_JOB_MS });
  await runProgram('resize2fs', [path], { timeoutMs: DISK_JOB_MS });
}
