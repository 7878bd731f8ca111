/**
 * Locks between the processes of this node. A lock is a listening socket without a file (unix(7), abstract), so the kernel releases
 * it when its process ends in any way.
 */
import { createConnection, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../os/monotonic.ts';

export type Unlock = () => Promise<void>;

const addressOf = (name: string): string => `\0ringmaster-${name}`;

/** Null while another caller has the lock. A name has at most 96 bytes (sockaddr_un). `holder`: a word for `holderOf`. */
export function tryLock(name: string, holder = ''): Promise<Unlock | null> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.on('error', () => undefined).end(holder, () => socket.destroy()));
    server.once('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? resolve(null) : reject(error),
    );
    server.listen(addressOf(name), () => resolve(() => new Promise((closed) => server.close(() => closed()))));
    server.unref();
  });
}

const ANSWER_MS = 1_000;

/** The word that the holder of the lock has given. Null when the lock is free, or its holder does not answer. */
export function holderOf(name: string): Promise<string | null> {
  return new Promise((resolve) => {
    let said = '';
    const socket = createConnection(addressOf(name)).setEncoding('utf8');
    socket.setTimeout(ANSWER_MS, () => socket.destroy());
    socket.on('data', (text: string) => (said += text)).on('error', () => undefined);
    socket.once('close', () => resolve(/^[a-z]{1,20}$/.test(said) ? said : null));
  });
}

const WAIT_MS = 120_000;
const POLL_MS = 20;

/** Waits for the lock, and does the work while it has it. `what` names the locked thing in an error. */
export async function withProcessLock<T>(
  name: string,
  what: string,
  work: () => Promise<T>,
  waitMs = WAIT_MS,
): Promise<T> {
  for (const end = monotonicMs() + waitMs; monotonicMs() < end; await sleep(POLL_MS)) {
    const unlock = await tryLock(name);
    if (unlock !== null) return work().finally(unlock);
  }
  throw new Error(`another process has been busy with ${what} for ${waitMs / 1000} s: try again`);
}
