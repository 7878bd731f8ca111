/**
 * Corosync's own client libraries (libcpg 4, libvotequorum 8, libquorum 5, libcmap 4, libcfg 7), called through koffi.
 * Signatures and constants from corosync's public headers (cpg.h, quorum.h, votequorum.h, cmap.h, cfg.h).
 */
import { loadKoffi, loadLibc, type Koffi } from '../../os/native-calls.ts';
import { CS, type Handle, type Library, onThread } from './corosync-calls.ts';
import { type Cmap, cmapOf } from './library-cmap.ts';
import { type Cpg, cpgOf } from './library-cpg.ts';
import { type Quorum, quorumOf, type Votes, votesOf } from './library-quorum.ts';

export { CS, csError } from './corosync-calls.ts';

export interface Corosync extends Polling {
  readonly cpg: Cpg;
  readonly quorum: Quorum;
  readonly votes: Votes;
  readonly cmap: Cmap;
  /** The same as corosync-cfgtool -R: every node reads its file. Resolves with a code (CS). */
  reload(): Promise<number>;
}

let loaded: Corosync | null = null;

/** Loads the libraries once. Throws with the name of the missing package, which may be installed before the next call. */
export const loadCorosync = (): Corosync => (loaded ??= load());

function load(): Corosync {
  const koffi = loadKoffi();
  const open = (file: string, debianPackage: string): Library => {
    try {
      return koffi.load(file);
    } catch {
      throw new Error(`${file} is missing on this node: install the corosync package (${debianPackage})`);
    }
  };
  // Open all libraries first: koffi's types are global, and a second attempt could not define them again.
  const cpg = open('libcpg.so.4', 'libcpg4');
  const quorum = open('libquorum.so.5', 'libquorum5');
  const votes = open('libvotequorum.so.8', 'libvotequorum8');
  const cmap = open('libcmap.so.4', 'libcmap4');
  const cfg = open('libcfg.so.7', 'libcfg7');
  return {
    cpg: cpgOf(koffi, cpg),
    quorum: quorumOf(koffi, quorum),
    votes: votesOf(koffi, votes),
    cmap: cmapOf(koffi, cmap),
    reload: reloadOf(cfg),
    ...pollingOf(koffi),
  };
}

function reloadOf(library: Library): () => Promise<number> {
  const initialize = library.func('int corosync_cfg_initialize(_Out_ uint64_t *, void *)');
  const finalize = library.func('int corosync_cfg_finalize(uint64_t)');
  const reload = library.func('int corosync_cfg_reload_config(uint64_t)');
  return async () => {
    const handle: [Handle] = [0n];
    const code = initialize(handle, null) as number;
    if (code !== CS.ok) return code;
    try {
      return await onThread(reload, handle[0]);
    } finally {
      finalize(handle[0]);
    }
  };
}

// --- waiting for the libraries' descriptors on a thread of libuv's pool ---

interface Waker {
  readonly fd: number;
  /** Ends the poll that runs, or the next one. */
  wake(): void;
  /** Clears the wakeup. */
  drain(): void;
  close(): void;
}

interface Polling {
  /** Resolves when one of the descriptors can be read or is broken, or after `timeoutMs`; -1 waits for ever. */
  poll(fds: readonly number[], timeoutMs: number): Promise<void>;
  waker(): Waker;
}

const POLLIN = 1;
/** eventfd(2): EFD_CLOEXEC and EFD_NONBLOCK. */
const EVENT_FLAGS = 0x80800;

function pollingOf(koffi: Koffi): Polling {
  const libc = loadLibc();
  const pollfd = koffi.struct('corosync_pollfd', { fd: 'int', events: 'short', revents: 'short' });
  const poll = libc.func('poll', 'int', [koffi.inout(koffi.pointer(pollfd)), 'ulong', 'int']);
  const eventfd = libc.func('int eventfd(unsigned int, int)');
  const write = libc.func('long write(int, const void *, size_t)');
  const read = libc.func('long read(int, void *, size_t)');
  const close = libc.func('int close(int)');
  return {
    poll: (fds, timeoutMs) =>
      new Promise((resolve) => {
        const set = fds.map((fd) => ({ fd, events: POLLIN, revents: 0 }));
        poll.async(set, set.length, timeoutMs, () => resolve());
      }),
    waker: () => {
      const fd = eventfd(0, EVENT_FLAGS) as number;
      if (fd < 0) throw new Error('out of file descriptors: cannot signal the cluster engine');
      const one = Buffer.alloc(8);
      one.writeBigUInt64LE(1n);
      const wake = (): void => void write(fd, one, one.length);
      // Node waits for its pool's threads at exit: one that polls for ever would block it.
      process.once('exit', wake);
      return {
        fd,
        wake,
        drain: () => void read(fd, Buffer.alloc(8), 8),
        close: () => {
          process.off('exit', wake);
          close(fd);
        },
      };
    },
  };
}
