/**
 * Calls a function when a descriptor is ready that Node itself cannot wait for, such as /dev/fuse.
 *
 * Mostly Node's event loop waits. A write wakes a node two or three times, though, and the way through that loop takes a sixth of its
 * processor time (measured). So after `expectMore` the thread waits here, by poll(2). Timers, promises and Node's own sockets are then up
 * to 13 ms late.
 */
import { performance } from 'node:perf_hooks';
import { createRequire } from 'node:module';
import type koffiModule from 'koffi';

/** After a call of `expectMore`, the thread waits by poll(2) for this time. Milliseconds. */
const EXPECT_MS = 3;
/** `serve` returns to Node's event loop after this time, plus at most one wait of EXPECT_MS. Milliseconds. */
const STAY_MS = 10;

const [POLLIN, POLLOUT] = [1, 4];
/** A struct pollfd has four words of 16 bits: two for the descriptor, the wanted events, and the present ones. */
const [POLLFD_WORDS, REVENTS] = [4, 3];

export interface DescriptorWatch {
  /** Chooses whether room to write counts as ready too. Call it after an error of the descriptor as well: libuv ends its watch then. */
  waitsForRoom(isWanted: boolean): void;
  /** Calls the function once more, whether the descriptor is ready or not. */
  soon(): void;
  /** The watch does not keep the process alive. */
  unref(): void;
  close(): void;
}

let native: { readonly koffi: typeof koffiModule; poll(set: Uint16Array, count: number, ms: number): number } | null =
  null;
let watches: readonly Watch[] = [];
/** The first argument of poll(2): one struct pollfd for each watch, in the order of `watches`. */
let pollSet = new Uint16Array();
let isPlanned = false;
let expectedUntil = 0;

/** Calls `ready` again and again while the descriptor can be read. Throws where koffi has no build for this machine. */
export const watchDescriptor = (fd: number, ready: () => void): DescriptorWatch => new Watch(fd, ready);

/** Call this while a write is under way: its next step will come through a watched descriptor within milliseconds. */
export function expectMore(): void {
  expectedUntil = performance.now() + EXPECT_MS;
}

class Watch implements DescriptorWatch {
  readonly fd: number;
  readonly ready: () => void;
  events = POLLIN;
  isDue = false;
  readonly #handle: ReturnType<typeof koffiModule.node.poll>;
  #isClosed = false;

  constructor(fd: number, ready: () => void) {
    native ??= load();
    this.fd = fd;
    this.ready = ready;
    this.#handle = native.koffi.node.poll(fd, this.soon);
    setWatches([...watches, this]);
  }

  readonly soon = (): void => {
    if (this.#isClosed) return;
    this.isDue = true;
    plan();
  };
  waitsForRoom(isWanted: boolean): void {
    this.events = isWanted ? POLLIN | POLLOUT : POLLIN;
    this.#handle.start({ readable: true, writable: isWanted }, this.soon);
    setWatches(watches);
  }
  unref(): void {
    this.#handle.unref();
  }
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.isDue = false;
    this.#handle.close();
    setWatches(watches.filter((watch) => watch !== this));
  }
}

function load(): NonNullable<typeof native> {
  const koffi = createRequire(import.meta.url)('koffi') as typeof koffiModule;
  return { koffi, poll: koffi.load('libc.so.6').func('int poll(void *, unsigned long, int)') };
}

function setWatches(all: readonly Watch[]): void {
  watches = all;
  // Little endian, like every architecture that we ship for.
  pollSet = Uint16Array.from(all.flatMap(({ fd, events }) => [fd & 0xffff, fd >>> 16, events, 0]));
}

/** The work is not done in koffi's callback, because Node runs neither promises nor process.nextTick after that. */
function plan(): void {
  if (isPlanned) return;
  isPlanned = true;
  setImmediate(serve);
}

function serve(): void {
  const end = performance.now() + STAY_MS;
  try {
    do {
      for (const watch of watches) {
        if (!watch.isDue) continue;
        watch.isDue = false;
        watch.ready();
      }
    } while (waitUntil(end));
  } finally {
    isPlanned = false;
    if (watches.some(isDue) || performance.now() + 1 < expectedUntil) plan();
  }
}

const isDue = (watch: Watch): boolean => watch.isDue;

/** Waits by poll(2), and marks the watches that are ready. Returns false when `serve` should return to Node's event loop. */
function waitUntil(end: number): boolean {
  const now = performance.now();
  if (now >= end || now >= expectedUntil || native === null) return false;
  const isAnyDue = watches.some(isDue);
  if (native.poll(pollSet, watches.length, isAnyDue ? 0 : Math.ceil(expectedUntil - now)) <= 0) return isAnyDue;
  let at = REVENTS;
  for (const watch of watches) {
    if (pollSet[at] !== 0) watch.isDue = true;
    at += POLLFD_WORDS;
  }
  return true;
}
