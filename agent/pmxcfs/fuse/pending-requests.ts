/** Requests of programs that wait until an operation is done. A request gets one reply: the result, or an error when it takes too long. */
import { setTimeout as pause } from 'node:timers/promises';
import { BriefMap } from '../../core/totem/brief-map.ts';
import { CALLER_MS, INTERRUPTED_CALLER_MS } from '../timeouts.ts';
import type { ErrnoName } from './protocol.ts';

const POLL_MS = 20;
/** So many requests are remembered after they took too long, because later writes to the same descriptor must fail too. */
const MAX_TIMED_OUT = 4096;

interface Caller {
  /** Milliseconds. */
  deadline: number;
  isInterrupted: boolean;
  /** Called when the program gets the error. */
  giveUp: () => void;
}

export interface Overdue {
  readonly unique: bigint;
  readonly errno: ErrnoName;
  readonly giveUp: () => void;
}

export class PendingRequests {
  /** By the request's number in FUSE. */
  readonly #callers = new BriefMap<bigint, Caller>();
  readonly #timedOut = new Set<bigint>();

  add(unique: bigint, now: number): void {
    this.#callers.set(unique, { deadline: now + CALLER_MS, isInterrupted: false, giveUp: () => undefined });
  }
  /** `giveUp` is called when the request takes too long. Does nothing when the request has its reply already. */
  onTimeout(unique: bigint, giveUp: () => void): void {
    const caller = this.#callers.get(unique);
    if (caller !== undefined) caller.giveUp = giveUp;
  }

  /** To be called before the reply is sent. Returns false when the request has got an error already, because it took too long. */
  remove(unique: bigint): boolean {
    return this.#callers.delete(unique);
  }

  /** The caller got a signal: it waits only a little longer. */
  interrupt(unique: bigint, now: number): void {
    const caller = this.#callers.get(unique);
    if (caller === undefined) return;
    caller.isInterrupted = true;
    caller.deadline = Math.min(caller.deadline, now + INTERRUPTED_CALLER_MS);
  }

  /** Removes the requests that have timed out. */
  overdue(now: number): Overdue[] {
    const found: Overdue[] = [];
    for (const [unique, { deadline, isInterrupted, giveUp }] of this.#callers.all) {
      if (deadline > now) continue;
      this.#callers.delete(unique);
      this.#timedOut.add(unique);
      found.push({ unique, errno: isInterrupted ? 'EINTR' : 'EIO', giveUp });
    }
    for (const oldest of this.#timedOut) {
      if (this.#timedOut.size <= MAX_TIMED_OUT) break;
      this.#timedOut.delete(oldest);
    }
    return found;
  }

  isTimedOut(unique: bigint): boolean {
    return this.#timedOut.has(unique);
  }
  get isEmpty(): boolean {
    return this.#callers.size === 0;
  }

  /** Returns the requests that took too long. There must be none that waits. */
  handOver(): ReadonlySet<bigint> {
    return this.#timedOut;
  }
  takeOver(timedOut: ReadonlySet<bigint>): void {
    for (const unique of timedOut) this.#timedOut.add(unique);
  }

  /** Resolves when all requests that are pending now are answered, at the latest after `withinMs`. */
  async answered(withinMs: number): Promise<void> {
    const now = [...this.#callers.all.keys()];
    const end = performance.now() + withinMs;
    while (now.some((unique) => this.#callers.has(unique)) && performance.now() < end) await pause(POLL_MS);
  }
}
