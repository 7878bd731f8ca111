/** Types, errors and helpers for calling Corosync's libraries (corotypes.h). */
import type koffiModule from 'koffi';

export type Library = ReturnType<(typeof koffiModule)['load']>;
export type Handle = bigint;

/** A connection to one of Corosync's services. `fd` is readable when events are waiting. */
export interface Opened {
  readonly handle: Handle;
  readonly fd: number;
  close(): void;
}

export const CS = { ok: 1, library: 2, tryAgain: 6, badHandle: 9, notExist: 12, exist: 14 } as const;

interface OpeningCalls {
  readonly initialize: (handle: [Handle]) => unknown;
  readonly fdGet: (handle: Handle, fd: [number]) => unknown;
  readonly finalize: (handle: Handle) => unknown;
  /** Asks for events. */
  readonly track?: (handle: Handle) => unknown;
  /** Releases the callbacks. */
  readonly free: () => void;
}

/** Opens a connection to one of Corosync's services. Returns its cs_error_t when that fails. */
export function openService(calls: OpeningCalls): Opened | { readonly error: number } {
  const handle: [Handle] = [0n];
  const code = calls.initialize(handle) as number;
  if (code !== CS.ok) {
    calls.free();
    return { error: code };
  }
  const fd: [number] = [-1];
  calls.fdGet(handle[0], fd);
  const close = (): void => {
    calls.finalize(handle[0]);
    calls.free();
  };
  const tracked = (calls.track?.(handle[0]) ?? CS.ok) as number;
  if (tracked === CS.ok) return { handle: handle[0], fd: fd[0], close };
  close();
  return { error: tracked };
}

/** Describes a cs_error_t (include/corosync/corotypes.h). */
export function csError(code: number): string {
  const words: Readonly<Record<number, string>> = {
    2: 'Corosync is not running',
    5: 'timeout',
    6: 'Corosync is busy',
    7: 'invalid parameter',
    9: 'the connection to Corosync was lost',
    11: 'access denied: root privileges are required',
    12: 'it does not exist',
    14: 'it already exists',
    21: 'the operation failed',
    100: 'security error: root privileges are required',
  };
  return words[code] ?? `Corosync error ${code}`;
}

/**
 * Calls a library's function on a thread of the pool. Corosync can take long to answer (it is stopped, or forms a ring),
 * and this process must serve a file system meanwhile. Only for calls without callbacks.
 */
export function onThread(fn: ReturnType<Library['func']>, ...args: readonly unknown[]): Promise<number> {
  return new Promise((resolve, reject) => {
    fn.async(...args, (error: Error | null, code: number) => {
      if (error === null) resolve(code);
      else reject(error);
    });
  });
}
