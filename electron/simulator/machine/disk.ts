/** The files of a simulated machine, which are in memory: its own disk, the NFS mounts on it, and large files that are mostly holes. */
import { posix } from 'node:path';
import { memfs, type IFs } from 'memfs';
import { systemError } from './process.ts';

interface Mount {
  readonly source: string;
  readonly options: string;
  readonly files: IFs;
  /** False while its server cannot be reached. */
  answers(): boolean;
}

export const SYSTEM_MOUNT = { type: 'ext4', source: '/dev/sda1', options: 'rw,relatime' };

export const KERNEL_HOSTNAME = '/proc/sys/kernel/hostname';

export function newFileSystem(): IFs {
  const { fs, vol } = memfs({}, '/');
  // memfs never takes a file out of this table when `rm` removes it or `rename` replaces it, so each version would stay in memory.
  // It finds files through their folders, and only `statfs` counts the table.
  vol._core.inodes = new Proxy({}, { set: () => true });
  return fs;
}

export class Disk {
  readonly files = newFileSystem();
  /** By their folders. */
  readonly #mounts = new Map<string, Mount>();
  /** The paths of the images whose files are unpacked into a folder (../programs/containers.ts), by that folder. */
  readonly loops = new Map<string, string>();

  put(files: Readonly<Record<string, string | Buffer>>): void {
    for (const [path, contents] of Object.entries(files)) {
      this.files.mkdirSync(posix.dirname(path), { recursive: true });
      this.files.writeFileSync(path, contents);
    }
  }

  /** Empties the folders that a reboot empties, and ends all mounts. */
  boot(): void {
    for (const folder of ['/run', '/proc', '/tmp', '/etc/pve']) {
      this.files.rmSync(folder, { recursive: true, force: true });
      this.files.mkdirSync(folder, { recursive: true });
    }
    this.#mounts.clear();
    this.loops.clear();
    this.listMounts();
    this.put({ [KERNEL_HOSTNAME]: this.files.readFileSync('/etc/hostname').toString().trim() });
  }

  /** Null unmounts. */
  setMount(folder: string, mount: Mount | null): void {
    if (mount === null) this.#mounts.delete(folder);
    else this.#mounts.set(folder, mount);
    this.listMounts();
  }

  listMounts(): void {
    const all = [
      ...[...this.#mounts].map(([at, one]) => ({ ...one, at, type: 'nfs4' })),
      ...[...this.loops.keys()].map((at, index) => ({ ...SYSTEM_MOUNT, at, source: `/dev/loop${index}` })),
    ];
    // The format is that of proc_pid_mountinfo(5).
    const lines = [{ ...SYSTEM_MOUNT, at: '/' }, ...all].map(
      ({ at, options, source, type }, index) =>
        `${index + 1} 1 0:${index + 1} / ${at} rw - ${type} ${source} ${options}\n`,
    );
    this.put({ '/proc/self/mountinfo': lines.join('') });
  }

  /** The mount that holds an absolute path; null for the machine's own disk. */
  mountOf(path: string): (Mount & { readonly at: string }) | null {
    const [at, mount] = [...this.#mounts].findLast(([folder]) => `${path}/`.startsWith(`${folder}/`)) ?? [];
    return at === undefined || mount === undefined ? null : { ...mount, at };
  }

  /**
   * The file system of an absolute path, and the path in it. Only programs see the mounts: the agent never touches a storage itself
   * (agent/guests/README.md). A server that is away gives errors, as under a soft mount.
   */
  locate(path: string): readonly [files: IFs, path: string] {
    const mount = this.mountOf(path);
    if (mount === null) return [this.files, path];
    if (!mount.answers()) throw systemError('EIO', path);
    return [mount.files, path.slice(mount.at.length) || '/'];
  }
}

/** A disk image or another large file. It has no data, so that its few bytes in memory only describe it. */
export interface Image {
  readonly format: string;
  /** The bytes that a guest sees, and those that the file takes on its storage. */
  readonly size: number;
  readonly allocated: number;
  readonly backing?: string | undefined;
  readonly snapshots?: readonly string[];
  /** The file system of a container, as a tar archive in base64. */
  readonly archive?: string;
}

/** The agent reads the size of a qcow2 image from its header, at this place (QEMU, qcow2.txt). */
const SIZE_AT = 24;
const HEADER = 32;
const MARK = 'simulated image';

export function imageBytes(image: Image): Buffer {
  const header = Buffer.alloc(HEADER);
  header.write(MARK);
  header.writeBigUInt64BE(BigInt(image.size), SIZE_AT);
  return Buffer.concat([header, Buffer.from(JSON.stringify(image))]);
}

/** Any other file is a raw image of its own size. */
export const imageIn = (bytes: Buffer): Image =>
  bytes.toString('latin1', 0, MARK.length) === MARK
    ? (JSON.parse(bytes.toString('utf8', HEADER)) as Image)
    : { format: 'raw', size: bytes.length, allocated: bytes.length };
