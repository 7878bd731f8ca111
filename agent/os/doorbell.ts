/**
 * Lets another thread wake the main thread, by eventfd(2). A message to the main thread costs it a tenth of a write on another node
 * (measured), because it must leave poll-loop.ts for Node's event loop.
 */
import { closeSync, writeSync } from 'node:fs';
import { loadLibc } from './native-calls.ts';
import { watchDescriptor } from './poll-loop.ts';

const EFD_NONBLOCK = 0o4000;
const EFD_CLOEXEC = 0o2000000;
const ONE = new Uint8Array(BigUint64Array.of(1n).buffer);

export interface Doorbell {
  readonly fd: number;
  /** Call this only after the other thread has ended. It could otherwise write to another file that has got the same descriptor. */
  close(): void;
}

/** Calls `rung` after one or more rings. Returns null where koffi has no build for this machine, or no descriptor is left. */
export function openDoorbell(rung: () => void): Doorbell | null {
  const calls = systemCalls();
  const fd = calls?.eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC) ?? -1;
  if (calls === null || fd < 0) return null;
  const count = new Uint8Array(new ArrayBuffer(8));
  const watch = watchDescriptor(fd, () => {
    if (calls.read(fd, count, count.length) > 0) rung();
  });
  watch.unref();
  return {
    fd,
    close: () => {
      watch.close();
      closeSync(fd);
    },
  };
}

/** Wakes the main thread. Any thread may call it. */
export const ringDoorbell = (fd: number): void => void writeSync(fd, ONE);

interface SystemCalls {
  eventfd(count: number, flags: number): number;
  read(fd: number, into: Uint8Array, bytes: number): number;
}

function systemCalls(): SystemCalls | null {
  try {
    const libc = loadLibc();
    return { eventfd: libc.func('int eventfd(unsigned int, int)'), read: libc.func('int read(int, void *, size_t)') };
  } catch {
    return null;
  }
}
