/**
 * Lets a node on which nothing happens check its files less often. Checks of once a second take a third of the processor time of an idle
 * node (measured).
 *
 * The node still notices changes in time: a change of its files, its addresses, the tree or the ring wakes it.
 * Only jobs that wait for a timeout may come up to IDLE_POLL_MS later.
 */
import { watch, type FSWatcher } from 'node:fs';
import type { regularly } from './regularly.ts';

/** A node is idle when nothing has woken it for so many seconds. */
export const IDLE_AFTER_S = 20;
/** How often an idle node looks. Milliseconds. */
export const IDLE_POLL_MS = 10_000;
const SECOND_MS = 1_000;
/** An idle node compares its addresses this often. Seconds. */
const ADDRESSES_EVERY_S = 2;

export interface IdlePorts {
  readonly regularly: typeof regularly;
  /** A change in one of these folders wakes the node. */
  folders(): readonly string[];
  /** This machine's addresses, in any form that changes with them. */
  addresses(): string;
  /** The node has quorum, and nothing is under way. Asked when it is about to become idle. */
  isSettled(): boolean;
  /** An idle node was woken. */
  woken(): void;
}

export class Idle {
  readonly #ports: IdlePorts;
  readonly #endTicks: () => void;
  /** Seconds since the node was woken. */
  #seconds = 0;
  /** Set while the node is idle. */
  #watched: { readonly folders: readonly FSWatcher[]; readonly addresses: string } | null = null;

  constructor(ports: IdlePorts) {
    this.#ports = ports;
    this.#endTicks = ports.regularly(SECOND_MS, () => this.#tick());
  }

  /** False for some more seconds after the watch has begun: a file may have changed just before, and each look must see it in time. */
  get isIdle(): boolean {
    return this.#watched !== null && this.#seconds > IDLE_AFTER_S + ADDRESSES_EVERY_S;
  }

  wake(): void {
    const wasIdle = this.isIdle;
    this.#seconds = 0;
    this.#unwatch();
    if (wasIdle) this.#ports.woken();
  }

  /** Like `regularly`, but only every IDLE_POLL_MS while the node is idle. */
  readonly regularly: typeof regularly = (everyMs, run) => {
    let sinceMs = 0;
    return this.#ports.regularly(everyMs, () => {
      sinceMs += everyMs;
      if (this.isIdle && sinceMs < IDLE_POLL_MS) return;
      sinceMs = 0;
      run();
    });
  };

  close(): void {
    this.#endTicks();
    this.#unwatch();
  }

  #tick(): void {
    this.#seconds += 1;
    if (this.#seconds === IDLE_AFTER_S) return this.#watch();
    if (this.#watched === null || this.#seconds % ADDRESSES_EVERY_S !== 0) return;
    if (this.#addresses() !== this.#watched.addresses) this.wake();
  }

  #watch(): void {
    const folders: FSWatcher[] = [];
    this.#watched = { folders, addresses: this.#addresses() };
    try {
      if (!this.#ports.isSettled()) return this.wake();
      const wake = (): void => this.wake();
      for (const folder of this.#ports.folders()) folders.push(watch(folder, wake).on('error', wake));
    } catch {
      // A folder is missing, or the system has no watch left (inotify(7)): the node goes on looking often.
      this.wake();
    }
  }

  #unwatch(): void {
    for (const folder of this.#watched?.folders ?? []) folder.close();
    this.#watched = null;
  }

  #addresses(): string {
    try {
      return this.#ports.addresses();
    } catch {
      // The process has no descriptor left. The looks that need the addresses report that.
      return '';
    }
  }
}
