/**
 * Replaces the clocks and timers of this thread. Time jumps to the next timer as soon as nothing else is left to do, so a wait of
 * minutes costs only the work that happens meanwhile. The mock timers of node:test lack `performance.now` and do not advance by themselves.
 */
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { dateClassAt } from '../../electron/simulator/clock.ts';

const { setImmediate: realImmediate } = globalThis;

let nowMs = performance.now();
let immediates = 0;
/** The next timer is the last. */
const queue: VirtualTimer[] = [];

class VirtualTimer {
  atMs = 0;
  readonly work: () => void;
  readonly ms: number;
  readonly repeats: boolean;

  constructor(work: () => void, ms: number, repeats: boolean) {
    this.work = work;
    this.ms = ms >= 1 ? ms : 1;
    this.repeats = repeats;
    this.refresh();
  }

  refresh(): this {
    this.close();
    this.atMs = nowMs + this.ms;
    queue.splice(queue.findLastIndex(({ atMs }) => atMs > this.atMs) + 1, 0, this);
    return this;
  }

  close(): void {
    const index = queue.lastIndexOf(this);
    if (index >= 0) queue.splice(index, 1);
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}

const clear = (timer: unknown): void => void (timer instanceof VirtualTimer && timer.close());

/** The app stores its settings in real files, and must not time out while the disk works. */
const waitsForDisk = (): boolean => process.getActiveResourcesInfo().some((kind) => /^(FSReq|CloseReq)/.test(kind));

function turn(): void {
  realImmediate(turn);
  const timer = immediates > 0 || waitsForDisk() ? undefined : queue.pop();
  if (timer === undefined) return;
  nowMs = timer.atMs;
  if (timer.repeats) timer.refresh();
  timer.work();
}

function sleep(ms = 0, value?: unknown, { signal }: { readonly signal?: AbortSignal } = {}): Promise<unknown> {
  const { promise, reject, resolve } = Promise.withResolvers();
  const abort = (): void => reject(new DOMException('The operation was aborted', 'AbortError'));
  if (signal?.aborted) abort();
  signal?.addEventListener('abort', abort);
  void new VirtualTimer(() => resolve(value), ms, false);
  return promise.finally(() => signal?.removeEventListener('abort', abort));
}

/** It cannot be undone, and the thread no longer ends by itself. Call it once, in a worker. */
export function useVirtualTime(): void {
  const originMs = Date.now() - nowMs;
  const start =
    (repeats: boolean) =>
    (work: (...args: unknown[]) => void, ms = 0, ...args: unknown[]) =>
      new VirtualTimer(() => work(...args), ms, repeats);
  performance.now = () => nowMs;
  Object.assign(globalThis, {
    Date: dateClassAt(() => Math.floor(originMs + nowMs)),
    setTimeout: start(false),
    setInterval: start(true),
    clearTimeout: clear,
    clearInterval: clear,
    setImmediate(work: (...args: unknown[]) => void, ...args: unknown[]) {
      immediates += 1;
      return realImmediate(() => {
        immediates -= 1;
        work(...args);
      });
    },
  });
  Object.assign(timers, { setTimeout: sleep });
  syncBuiltinESMExports();
  turn();
}
