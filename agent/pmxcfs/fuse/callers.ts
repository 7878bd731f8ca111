/** Facts from /proc about the process that made a request. Nothing here accesses the mount. */
import { closeSync, openSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { constants } from 'node:os';
import { loadLibc } from '../../os/native-calls.ts';

const { signals } = constants;

/** Is the group among the process's supplementary groups? */
export function isInGroup(pid: number, gid: number): boolean {
  const groups = /^Groups:\s*(.*)$/m.exec(statusOf(pid))?.[1] ?? '';
  return groups.split(/\s+/).includes(String(gid));
}

/** Do both threads belong to one process? */
export function isSameProcess(left: number, right: number): boolean {
  if (left === right) return true;
  const [first, second] = [left, right].map((pid) => /^Tgid:\s*(\d+)$/m.exec(statusOf(pid))?.[1]);
  return first !== undefined && first === second;
}

/**
 * Signals that end a program in the middle of its work: kill -9, the kernel short of memory, a fault of its own. A
 * program that SIGTERM or SIGINT ends may have written all it wanted to write.
 */
const CRASH_SIGNALS: ReadonlySet<number> = new Set(
  (['SIGKILL', 'SIGABRT', 'SIGBUS', 'SIGFPE', 'SIGILL', 'SIGSEGV', 'SIGSYS'] as const).map((name) => signals[name]),
);
/** Fields of /proc/PID/stat (proc_pid_stat(5)) after the name, which may contain anything: the first is field 3. */
const FLAGS = 9 - 3;
const EXIT_CODE = 52 - 3;
const PF_EXITING = 4;

/** Is the thread's process ending right now because it crashed or was killed? */
export function isCrashing(pid: number): boolean {
  // A caller in another PID namespace has the number 0, and cannot be looked at.
  if (pid === 0) return false;
  // A process gives back its memory before the kernel closes its files (do_exit in Linux). It takes a third of the time to look for that.
  if (hasMemory(pid)) return false;
  const line = read(`/proc/${pid}/stat`);
  const fields = line.slice(line.lastIndexOf(')') + 2).split(' ');
  // Checks the flag too: data of a process that lives on must never be dropped.
  return (Number(fields[FLAGS]) & PF_EXITING) !== 0 && CRASH_SIGNALS.has(Number(fields[EXIT_CODE]) & 0x7f);
}

/** The open files /proc/PID/statm of the threads that wrote last, the oldest first: to open one takes longer than to read it. */
const openSizes = new Map<number, number>();
const MAX_OPEN_SIZES = 32;
const firstByte = Buffer.alloc(1);
const ZERO = '0'.charCodeAt(0);

/** Returns false where the thread is gone. */
function hasMemory(pid: number): boolean {
  const known = openSizes.get(pid);
  if (known !== undefined) {
    if (readFirstByte(known)) return firstByte[0] !== ZERO;
    // That thread has ended, and another one may have got its number.
    openSizes.delete(pid);
    closeSync(known);
  }
  try {
    const fd = openSync(`/proc/${pid}/statm`, 'r');
    openSizes.set(pid, fd);
    const [[oldest, oldestFd] = [pid, fd]] = openSizes;
    if (openSizes.size > MAX_OPEN_SIZES) {
      openSizes.delete(oldest);
      closeSync(oldestFd);
    }
    return readFirstByte(fd) && firstByte[0] !== ZERO;
  } catch {
    return false;
  }
}

let pread: ((fd: number, into: Uint8Array, bytes: number, offset: number) => number) | null = null;

/** Reads the first digit of the program's size from statm, without the overhead of Node's readSync. Returns false after an error. */
function readFirstByte(fd: number): boolean {
  pread ??= loadLibc().func('int pread(int, void *, size_t, long)');
  return pread(fd, firstByte, 1, 0) === 1;
}

/** Has the thread's process a descriptor open whose path ends with `end`, even if that name was deleted since? */
export const hasOpen = (pid: number, end: string): boolean =>
  openPaths(pid).some((path) => path.endsWith(end) || path.endsWith(`${end} (deleted)`));

/** Has the thread's process a file with this inode number open, on whatever file system? */
export function hasOpenInode(pid: number, inode: number): boolean {
  const folder = `/proc/${pid}/fdinfo`;
  try {
    return readdirSync(folder).some((fd) => Number(/^ino:\s*(\d+)$/m.exec(read(`${folder}/${fd}`))?.[1]) === inode);
  } catch {
    return false;
  }
}

function openPaths(pid: number | string): string[] {
  const folder = `/proc/${pid}/fd`;
  try {
    return readdirSync(folder).flatMap((fd) => {
      try {
        return readlinkSync(`${folder}/${fd}`);
      } catch {
        return [];
      }
    });
  } catch {
    return [];
  }
}

// --- rename(2): a LOOKUP request does not say which system call it is made for (fuse_lookup_init) ---

/**
 * io_uring_enter (asm-generic/unistd.h): the kernel makes calls on behalf of the process (io_uring(7)). io_uring_setup is 425 and
 * io_uring_register 427; neither makes them.
 */
const IO_URING = 426;

/**
 * rename, renameat, renameat2 in native and in 32-bit programs. None of these numbers is, in the other table, a call
 * that looks up a name.
 */
const RENAME_CALLS: Readonly<Partial<Record<NodeJS.Architecture, ReadonlySet<number>>>> = {
  x64: new Set([82, 264, 316, 38, 302, 353, IO_URING]),
  arm64: new Set([38, 276, 329, 382, IO_URING]),
};

/** A thread that has just sent its request may not sleep yet, and then shows no call. One try takes some 20 us. */
const TRIES = 50;

/** May the thread be in a rename? It must be waiting for our reply. True where /proc does not tell. */
export function mayRename(pid: number): boolean {
  const calls = RENAME_CALLS[process.arch];
  if (calls === undefined) return true;
  for (let tried = 0; tried < TRIES; tried += 1) {
    const call = Number(callOf(pid));
    // Not a number: the thread runs. Below 0: it is in no known call.
    if (!Number.isNaN(call)) return call < 0 || calls.has(call);
  }
  return true;
}

/**
 * The first word of proc_pid_syscall(5); -1 where it cannot be read, as for a process of another PID namespace (pid 0).
 */
function callOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/syscall`, 'latin1').split(/\s/, 1)[0] ?? '';
  } catch {
    return '-1';
  }
}

const statusOf = (pid: number): string => read(`/proc/${pid}/status`);

/** Returns '' where the process is gone. */
function read(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
