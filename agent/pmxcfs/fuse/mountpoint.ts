/**
 * Mounts and unmounts /etc/pve.
 *
 * A placeholder, a mount of ours that no process serves, always lies beneath the real one. Without it a program could
 * write to the directory itself while pmxcfs is away: to this node's own disk, where nobody looks. With it, reading and
 * writing fail (ENOTCONN). The placeholder stays when pmxcfs ends, however it ends; at boot
 * ringmaster-mountpoint.service makes it.
 *
 * Nothing here accesses the mount itself: a process must not wait for what it serves.
 */
import {
  chmodSync,
  closeSync,
  constants,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, resolve } from 'node:path';
import { getSystemErrorMessage } from 'node:util';
import { loadKoffi, loadLibc } from '../../os/native-calls.ts';
import { fileStamp } from '../../os/durable-file.ts';
import { MOUNT_SOURCE } from '../../os/foreign-software.ts';
import { messageOf } from '../../core/result.ts';

export interface MountedDevice {
  /** Descriptor of /dev/fuse, non-blocking. */
  readonly fd: number;
  /** Null where the mount was not found under its own path (a link in the path). */
  readonly device: DeviceNumber | null;
  /** Unmounts at once, even while programs use it. What somebody else has mounted above or in place of it stays. */
  unmount(): void;
}

/** Why this node can have no mount, or null. */
export function whyNoMount(root: string): string | null {
  if (process.platform !== 'linux') return 'the operating system is not Linux';
  if (root !== '') return 'a rootless node cannot mount a file system';
  if (process.getuid?.() !== 0) return 'mounting requires root privileges';
  try {
    closeSync(openSync('/dev/fuse', constants.O_RDWR));
    return null;
  } catch (error) {
    return `/dev/fuse cannot be opened: ${messageOf(error)}`;
  }
}

/**
 * Mounts above the placeholder. `warn` is told of files found in the directory. Throws where another program has a
 * mount there.
 */
export function mountFuse(at: string, warn: (text: string) => void): MountedDevice {
  // Even a foreign mount below ours counts: ours would hide it.
  const foreign = foreignMount(mountsAt(at));
  if (foreign !== null) throw new Error(`${foreign} is mounted at ${at}: unmount it first`);
  leavePlaceholder(at, warn);
  const fd = openSync('/dev/fuse', constants.O_RDWR | constants.O_NONBLOCK);
  try {
    mount(at, fd);
  } catch (error) {
    closeSync(fd);
    throw error;
  }
  return mountedDevice(at, fd, mountsAt(at).findLast(isOurs)?.device ?? null);
}

/** Goes on with a mount that another process has made. Returns null, and closes `fd`, when it is not the topmost one any more. */
export function continueMount(at: string, fd: number, device: DeviceNumber): MountedDevice | null {
  const top = mountsAt(at).at(-1);
  if (top !== undefined && isOurs(top) && isSameDevice(top.device, device)) return mountedDevice(at, fd, device);
  closeSync(fd);
  return null;
}

const mountedDevice = (at: string, fd: number, device: DeviceNumber | null): MountedDevice => ({
  fd,
  device,
  unmount: () => unmountDevice(at, device),
});

/** Removes every mount of ours, down to the topmost one of another program. For a node whose agent is uninstalled. */
export function unmountAllOfOurs(at: string): void {
  for (let top = mountsAt(at).at(-1); top !== undefined && isOurs(top); top = mountsAt(at).at(-1)) unmount(at);
}

function unmountDevice(at: string, device: DeviceNumber | null): void {
  const top = mountsAt(at).at(-1)?.device;
  if (device === null || (top !== undefined && isSameDevice(top, device))) return unmount(at);
  // Ends the connection and leaves the mount (Documentation/filesystems/fuse.rst): the next start of pmxcfs removes it.
  writeFileSync(`/sys/fs/fuse/connections/${device.minor}/abort`, '1');
}

// --- the placeholder ---

const MAX_NAMED = 5;
/** The files were meant for the tree and may be keys: only root may read them. */
const ASIDE_MODE = 0o700;

/** Makes the placeholder, or removes the mounts that killed daemons left above it. */
function leavePlaceholder(at: string, warn: (text: string) => void): void {
  const { length } = mountsAt(at);
  for (let left = length; left > 1; left -= 1) unmount(at);
  if (length > 0) return;
  mkdirSync(at, { recursive: true });
  const found = setFilesAside(at);
  if (found !== null) warn(found);
  const fd = openSync('/dev/fuse', constants.O_RDWR);
  try {
    mount(at, fd);
  } finally {
    closeSync(fd);
  }
}

/** Renames a directory that is not empty and makes a new one in its place. Returns a warning for a person, or null. */
function setFilesAside(at: string): string | null {
  const names = readdirSync(at).sort();
  if (names.length === 0) return null;
  const shown = names.slice(0, MAX_NAMED).map((name) => JSON.stringify(name));
  const more = names.length > shown.length ? ` and ${names.length - shown.length} more` : '';
  const found = `Files were written to ${at} while it was not mounted: ${shown.join(', ')}${more}.`;
  const aside = `${at}.set-aside-${fileStamp(new Date())}`;
  try {
    const { mode } = statSync(at);
    renameSync(at, aside);
    mkdirSync(at, { mode });
    chmodSync(aside, ASIDE_MODE);
  } catch (error) {
    const reason = messageOf(error);
    return `${found} They exist only on this node's disk and are hidden by the mount, because they could not be moved (${reason}).`;
  }
  return `${found} They exist only on this node's disk and were moved to ${aside}. Copy back any that you need.`;
}

// --- the kernel's table of mounts ---

export interface DeviceNumber {
  readonly major: number;
  readonly minor: number;
}
interface Mount {
  readonly device: DeviceNumber;
  readonly type: string;
  readonly source: string;
}

/** The mounts at this path, the topmost last, from proc_pid_mountinfo(5). */
function mountsAt(at: string): Mount[] {
  const target = resolveLink(at);
  return readFileSync('/proc/self/mountinfo', 'utf8')
    .split('\n')
    .flatMap((line) => {
      // The number of optional fields before the hyphen varies.
      const [left = '', right = ''] = line.split(' - ');
      const [, , device = '', , path] = left.split(' ');
      const [major = 0, minor = 0] = device.split(':').map(Number);
      const [type = '', source = ''] = right.split(' ');
      return path === target ? [{ device: { major, minor }, type, source }] : [];
    });
}

/** The table has paths without links. */
function resolveLink(at: string): string {
  try {
    return resolve(dirname(at), readlinkSync(at));
  } catch {
    return at;
  }
}

const isSameDevice = (one: DeviceNumber, other: DeviceNumber): boolean =>
  one.major === other.major && one.minor === other.minor;

const isOurs = ({ type, source }: Mount): boolean => type === 'fuse' && source === MOUNT_SOURCE;

/** Names the topmost mount of another program; null where there is none. */
function foreignMount(mounts: readonly Mount[]): string | null {
  const foreign = mounts.findLast((each) => !isOurs(each));
  if (foreign === undefined) return null;
  // A subtype names the program (`fuse.sshfs`). Without one the source does: Proxmox VE's pmxcfs has /dev/fuse there.
  return foreign.type === 'fuse' ? `fuse (${foreign.source})` : foreign.type;
}

// --- mount(2) and umount2(2) ---

const MS_NOSUID = 2;
const MS_NODEV = 4;
const MNT_FORCE = 1;
const MNT_DETACH = 2;

interface MountCalls {
  mount(source: string, at: string, type: string, flags: number, options: string): number;
  umount(at: string, flags: number): number;
  errno(): number;
}

let loaded: MountCalls | null = null;

/**
 * Called in this process, not by the programs mount(8) and umount(8): when systemd stops a service it also ends the
 * programs that the service has just started (systemd.kill(5)), and with `umount` ended the service did not stop.
 */
function mountCalls(): MountCalls {
  if (loaded !== null) return loaded;
  const koffi = loadKoffi();
  const libc = loadLibc();
  const mount2 = libc.func('int mount(const char *, const char *, const char *, ulong, const char *)');
  const umount2 = libc.func('int umount2(const char *, int)');
  loaded = {
    mount: (...given) => mount2(...given) as number,
    umount: (...given) => umount2(...given) as number,
    errno: () => koffi.errno(),
  };
  return loaded;
}

/** `fd`: of /dev/fuse. */
function mount(at: string, fd: number): void {
  const options = `fd=${fd},rootmode=40000,user_id=0,group_id=0,allow_other,default_permissions`;
  if (mountCalls().mount(MOUNT_SOURCE, at, 'fuse', MS_NOSUID | MS_NODEV, options) !== 0)
    throw systemError(`cannot mount at ${at}`);
}

/**
 * Removes the topmost mount by force and at once: programs that wait for it or have a file open get an error, and so
 * does the reader of its descriptor. MNT_DETACH alone would keep the connection until the last file is closed. The
 * kernel ends the connection first, so the process that serves the mount may call this too.
 */
function unmount(at: string): void {
  if (mountCalls().umount(at, MNT_FORCE | MNT_DETACH) !== 0) throw systemError(`${at} cannot be unmounted`);
}

const systemError = (text: string): Error => new Error(`${text}: ${getSystemErrorMessage(-mountCalls().errno())}`);
