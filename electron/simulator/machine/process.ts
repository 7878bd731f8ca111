/** A process of a simulated machine: its streams, signals and timers. Once it has ended, none of its callbacks runs any more. */
import { hash } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { messageOf } from '../../../agent/core/result.ts';
import type { Clock, Timer } from '../clock.ts';

const never = new Promise<never>(() => undefined);

/** The error of a system call, as Node throws it. */
export const systemError = (code: string, call: string, errno = 0): NodeJS.ErrnoException =>
  Object.assign(new Error(`${call} ${code}`), { code, errno: -errno });

/** Longer timers of all machines end at multiples of this time, so that an idle cluster wakes its thread less often. Milliseconds. */
const SLACK_MS = 125;
const MIN_SLACKED_MS = 200;
/** Node fires a longer timer at once. */
const MAX_MS = 2 ** 31 - 1;

function withSlack(ms: number, now: number): number {
  if (ms < MIN_SLACKED_MS) return ms;
  return Math.min(Math.ceil(Math.ceil((now + ms) / SLACK_MS) * SLACK_MS - now), MAX_MS);
}

/** The name of a guest decides how much of its processors and its memory it seems to use. */
export function loadOf(name: string, memoryMib: number, cores: number): SimulatedProcess['load'] {
  const share = hash('sha256', name, 'buffer').readUInt8() / 256;
  return { memory: Math.round(memoryMib * (0.35 + share * 0.4)) * 1024 ** 2, cores: cores * (0.03 + share * 0.2) };
}

/** The code of the process gets this object as `process`. */
export class SimulatedProcess extends EventEmitter {
  readonly pid: number;
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly stdin = new PassThrough();
  readonly stdout = new PassThrough();
  readonly stderr = new PassThrough();
  readonly platform = 'linux';
  readonly arch = 'x64';
  readonly execPath = '/usr/bin/node';
  readonly execArgv = [];
  readonly versions = process.versions;
  readonly hrtime = { bigint: (): bigint => BigInt(Math.round(this.#clock.now() * 1e6)) };
  readonly cpuUsage = process.cpuUsage;
  readonly memoryUsage = process.memoryUsage;
  readonly getuid = (): number => 0;
  readonly umask = (): number => 0o022;
  readonly cwd = (): string => '/';
  readonly ended: Promise<{ readonly code: number | null; readonly signal: string | null }>;
  isAlive = true;
  /** The bytes of memory and the processors that it uses on its machine. */
  load = { memory: 0, cores: 0 };
  readonly #clock: Clock;
  readonly #end: (how: Awaited<SimulatedProcess['ended']>) => void;
  readonly #held = new Set<() => void>();
  readonly #timers = new Set<Timer>();

  constructor(clock: Clock, pid: number, argv: readonly string[], env: Readonly<Record<string, string>>) {
    super();
    this.#clock = clock;
    const { promise, resolve } = Promise.withResolvers<Awaited<SimulatedProcess['ended']>>();
    [this.pid, this.argv, this.env, this.ended, this.#end] = [pid, argv, env, promise, resolve];
    for (const stream of [this.stdin, this.stdout, this.stderr]) stream.on('error', () => undefined);
  }

  readonly exit = (code = 0): void => this.#finish(code, null);

  /** A signal for which the process has no handler ends it. */
  signal(name: string): void {
    if (name === 'SIGKILL' || this.listenerCount(name) === 0) this.#finish(null, name);
    else this.timers.setImmediate(() => this.emit(name, name));
  }

  /** Runs code of this process. An exception ends the process, as in Node. */
  run(work: () => unknown): void {
    if (!this.isAlive) return;
    try {
      work();
    } catch (error) {
      this.crash(error);
    }
  }

  crash(error: unknown): void {
    this.stderr.write(`${messageOf(error)}\n`);
    this.exit(1);
  }

  /** Settles like the work, unless the process has ended meanwhile. */
  async whileAlive<T>(work: () => Promise<T>): Promise<T> {
    if (!this.isAlive) return never;
    return work().finally(() => (this.isAlive ? undefined : never));
  }

  /** Calls `release` when the process ends, as the kernel closes descriptors. The returned function takes that back. */
  hold(release: () => void): () => void {
    this.#held.add(release);
    return () => void this.#held.delete(release);
  }

  readonly nextTick = (work: Callback, ...args: unknown[]): void => process.nextTick(this.#guarded(work, args));

  readonly timers = {
    setTimeout: (work: Callback, ms = 0, ...args: unknown[]) => this.#timeout(this.#guarded(work, args), ms, false),
    setInterval: (work: Callback, ms = 0, ...args: unknown[]) => this.#timeout(this.#guarded(work, args), ms, true),
    setImmediate: (work: Callback, ...args: unknown[]) => this.#clock.soon(this.#guarded(work, args)),
    clearTimeout: (timeout?: Timeout | null) => timeout?.close(),
    clearInterval: (timeout?: Timeout | null) => timeout?.close(),
  };

  /** Stands for the class AbortSignal, whose `timeout` would follow the clock of this computer. */
  readonly abortSignals = {
    any: (signals: AbortSignal[]): AbortSignal => AbortSignal.any(signals),
    timeout: (ms: number): AbortSignal => {
      const control = new AbortController();
      this.timers.setTimeout(() => control.abort(new DOMException('The operation timed out', 'TimeoutError')), ms);
      return control.signal;
    },
  };

  /** Like setTimeout of node:timers/promises. It never settles once the process has ended. */
  readonly sleep = <T>(ms?: number, value?: T, { signal }: { readonly signal?: AbortSignal } = {}) =>
    new Promise<T | undefined>((resolve, reject) => {
      const abort = (): void => {
        timeout.close();
        this.run(() => reject(Object.assign(new Error('The operation was aborted'), ABORTED)));
      };
      const timeout = this.timers.setTimeout(() => {
        signal?.removeEventListener('abort', abort);
        resolve(value);
      }, ms);
      if (signal?.aborted === true) abort();
      else signal?.addEventListener('abort', abort, { once: true });
    });

  #timeout(work: () => void, ms: number, repeats: boolean): Timeout {
    const clock = this.#clock;
    const begin = (): Timer => {
      const next = clock.after(withSlack(ms, clock.now()), () => {
        this.#timers.delete(next);
        if (repeats) timer = begin();
        work();
      });
      if (this.isAlive) this.#timers.add(next);
      else clock.cancel(next);
      return next;
    };
    let timer = begin();
    const timeout: Timeout = {
      ref: () => timeout,
      unref: () => timeout,
      close: () => {
        this.#timers.delete(timer);
        clock.cancel(timer);
      },
      refresh: () => {
        timeout.close();
        timer = begin();
        return timeout;
      },
    };
    return timeout;
  }

  #guarded(work: Callback, args: readonly unknown[]): () => void {
    return () => this.run(() => work(...args));
  }

  #finish(code: number | null, signal: string | null): void {
    if (!this.isAlive) return;
    this.isAlive = false;
    for (const release of [...this.#held]) release();
    // A timer would keep all variables of the process in memory until it is due.
    for (const timer of this.#timers) this.#clock.cancel(timer);
    this.stdin.resume();
    this.stdout.end();
    this.stderr.end();
    this.#end({ code, signal });
  }
}

type Callback = (...args: unknown[]) => unknown;

const ABORTED = { name: 'AbortError', code: 'ABORT_ERR' };

/** Stands for Node's Timeout. No timer keeps a simulated process alive. */
interface Timeout {
  ref(): Timeout;
  unref(): Timeout;
  refresh(): Timeout;
  close(): void;
}
