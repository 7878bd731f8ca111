/**
 * Ends the mount when the main thread of pmxcfs hangs. Every program that uses /etc/pve would otherwise hang with it, because the main
 * thread answers them. There are two causes: the disk does not answer, or the main thread reads one of its own files, and somebody
 * has replaced that file by a link into /etc/pve.
 *
 * The main thread counts up a number once a second. The thread of the store, which has little else to do, checks that it grows.
 */
import { regularly } from '../os/regularly.ts';
import { runProgram } from '../os/run-program.ts';

const COUNT_EVERY_MS = 1_000;
const CHECK_EVERY_MS = 3_000;
/** The main thread hangs when this many checks in a row find the same number. */
const CHECKS = 5;

/** Memory that both threads use. The first number is the one that grows. The second is 1 once the mount was ended. */
export type SharedCount = Int32Array<SharedArrayBuffer>;
const COUNT = 0;
const IS_ENDED = 1;

/** To be called in the main thread. `end` stops the counting. */
export function countUp(): { readonly count: SharedCount; readonly end: () => void } {
  const count = new Int32Array(new SharedArrayBuffer(8));
  return { count, end: regularly(COUNT_EVERY_MS, () => void Atomics.add(count, COUNT, 1)) };
}

/** Why the mount was ended; null when it was not ended here. */
export const reasonOfEnd = (count: SharedCount): string | null =>
  Atomics.load(count, IS_ENDED) === 0
    ? null
    : `pmxcfs has been blocked for ${(CHECKS * CHECK_EVERY_MS) / 1000} s. Either the disk did not respond, or a file that pmxcfs reads, such ` +
      'as /etc/corosync/corosync.conf, is a symbolic link into /etc/pve: replace it with a copy';

/** Counts checks and not seconds: while the whole process is paused, it makes no checks, and the main thread is not to blame. */
export class StandstillCheck {
  readonly #read: () => number;
  #last = -1;
  #same = 0;

  /** `read` returns the number that the main thread counts up. */
  constructor(read: () => number) {
    this.#read = read;
  }

  /** Returns true once, when the main thread hangs. */
  check(): boolean {
    const now = this.#read();
    this.#same = now === this.#last ? this.#same + 1 : 0;
    this.#last = now;
    return this.#same === CHECKS;
  }
}

/** To be called in the other thread, which then checks until it ends. */
export function unmountAtStandstill(count: SharedCount, mountPoint: string): void {
  const standstill = new StandstillCheck(() => Atomics.load(count, COUNT));
  setInterval(() => {
    if (!standstill.check()) return;
    Atomics.store(count, IS_ENDED, 1);
    // With these options umount(8) does not access the mount, where it would hang too.
    runProgram('umount', ['-i', '-c', '-f', '-l', mountPoint]).catch(() => undefined);
  }, CHECK_EVERY_MS);
}
