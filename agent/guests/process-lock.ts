/**
 * Locks between the processes of this node. A lock is a listening socket without a file (unix(7), abstract), so the kernel releases
 * it when its process ends in any way.
 */
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../os/monotonic.ts';

export type Unlock = () => Promise<void>;

/** Null while another caller has the lock. A name has at most 96 bytes (sockaddr_un). */
export function tryLock(name: string): Promise<Unlock | null> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? resolve(null) : reject(error),
    );
    server.listen(`\0ringmaster-${name}`, () => resolve(() => new Promise((closed) => server.close(() => closed()))));
    server.unref();
  });
}

const WAIT_MS = 120_000;
const POLL_MS = 20;

/** Waits for the lock, and does the work while it has it. `what` names the locked thing in an error. */
export async function withProcessLock<T>(name: string, what: string, work: () => Promise<T>): Promise<T> {
  for (const end = monotonicMs() + WAIT_MS; monotonicMs() < end; await sleep(POLL_MS)) {
    const unlock = await tryLock(name);
    if (unlock !== null) return work().finally(unlock);
  }
  throw new Error(`another process has been busy with ${what} for ${WAIT_MS / 1000} s: try again`);
}
