/**
 * Lets the main thread wait for descriptors that Node itself cannot wait for, such as /dev/fuse, and for deadlines that move with each
 * packet. The way through Node's event loop would take a sixth of the processor time of a write, and a tenth of that of an idle node
 * (measured).
 *
 * So the thread waits here, by poll(2), as long as Node has nothing to do. libuv tells that: its descriptor is readable when one of
 * Node's own is, and its timeout ends when a timer is due (docs.libuv.org, "Event loop": uv_backend_fd, uv_backend_timeout).
 */
import { performance } from 'node:perf_hooks';
import { isMainThread } from 'node:worker_threads';
import { loadKoffi, loadLibc } from './native-calls.ts';

const POLLIN = 1;
const POLLOUT = 4;
/** A struct pollfd has four words of 16 bits: two for the descriptor, the wanted events, and the present ones. */
const POLLFD_WORDS = 4;
const REVENTS = 3;
/** The largest timeout that setInterval and poll(2) accept. Milliseconds. */
const MAX_MS = 2 ** 31 - 1;

export interface DescriptorWatch {
  /** Chooses whether room to write counts as ready too. */
  waitsForRoom(isWanted: boolean): void;
  /** Calls the function once more, whether the descriptor is ready or not. */
  soon(): void;
  /** The watch does not keep the process alive. */
  unref(): void;
  close(): void;
}

/** A timer whose time can be moved at no cost. */
export interface Alarm {
  /**
   * Sets when the alarm rings, as a value of `performance.now()`, and replaces the earlier setting. Infinity turns it off.
   *
   * `slackMs` allows the alarm to be that much late. It then rings when a packet or a timer wakes the thread, which saves a wakeup.
   */
  set(at: number, slackMs?: number): void;
  close(): void;
}

interface NativeCalls {
  /** Readable when Node has something to read or write. */
  readonly nodeFd: number;
  /** Returns the milliseconds until Node's next timer, or -1 without one. Returns 0 when Node has work, or is about to exit. */
  nodeTimeout(): number;
  isNodeAlive(): boolean;
  /** Runs the callbacks of process.nextTick and of promises. */
  runPromises(): void;
  poll(set: Uint16Array, count: number, ms: number): number;
}

let native: NativeCalls | null = null;
let watches: readonly Watch[] = [];
let alarms: readonly LoopAlarm[] = [];
/** The first argument of poll(2): a struct pollfd for Node's descriptor, and then one for each of `watches`. */
let pollSet = new Uint16Array();
/** The next call of `serve`. */
let planned: NodeJS.Immediate | null = null;

/**
 * Calls `ready` as long as the descriptor is readable or has an error. Throws in a worker thread, and when koffi has no build for this
 * machine.
 */
export const watchDescriptor = (fd: number, ready: () => void): DescriptorWatch => new Watch(fd, ready);

/** Returns an alarm that calls `ring` at the time that is set. In a worker thread, and without koffi, it uses setTimeout. */
export function openAlarm(ring: () => void): Alarm {
  try {
    return new LoopAlarm(ring);
  } catch {
    let timer: NodeJS.Timeout | undefined;
    const set = (at: number): void => {
      clearTimeout(timer);
      if (at !== Infinity) timer = setTimeout(ring, msUntil(at)).unref();
    };
    return { set, close: () => clearTimeout(timer) };
  }
}

class Watch implements DescriptorWatch {
  readonly fd: number;
  readonly ready: () => void;
  events = POLLIN;
  isDue = false;
  /** Node does not know the descriptor. This timer tells it that the process still has work. */
  readonly #keepsAlive: NodeJS.Timeout;
  #isClosed = false;

  constructor(fd: number, ready: () => void) {
    native ??= load();
    this.fd = fd;
    this.ready = ready;
    this.#keepsAlive = setInterval(() => undefined, MAX_MS);
    setWatches([...watches, this]);
    plan();
  }

  soon(): void {
    this.isDue = !this.#isClosed;
  }
  waitsForRoom(isWanted: boolean): void {
    this.events = isWanted ? POLLIN | POLLOUT : POLLIN;
    setWatches(watches);
  }
  unref(): void {
    this.#keepsAlive.unref();
  }
  close(): void {
    this.#isClosed = true;
    this.isDue = false;
    clearInterval(this.#keepsAlive);
    setWatches(watches.filter((watch) => watch !== this));
  }
}

class LoopAlarm implements Alarm {
  readonly ring: () => void;
  at = Infinity;
  latest = Infinity;

  constructor(ring: () => void) {
    native ??= load();
    this.ring = ring;
    alarms = [...alarms, this];
    setWatches(watches);
    plan();
  }

  set(at: number, slackMs = 0): void {
    this.at = at;
    this.latest = at + slackMs;
  }
  close(): void {
    this.set(Infinity);
    alarms = alarms.filter((alarm) => alarm !== this);
  }
}

function load(): NativeCalls {
  // Node has no public function that runs pending promises. This one is deprecated (DEP0134), but the agent ships its own Node.
  const runPromises = (process as { _tickCallback?: () => void })._tickCallback;
  if (!isMainThread || runPromises === undefined)
    throw new Error('internal error: this thread cannot wait outside of the event loop');
  const program = loadKoffi().load(null);
  const loop: unknown = program.func('void *uv_default_loop()')();
  const updateTime = program.func('void uv_update_time(void *)');
  const timeout = program.func('int uv_backend_timeout(void *)');
  const isAlive = program.func('int uv_loop_alive(void *)');
  return {
    nodeFd: program.func('int uv_backend_fd(void *)')(loop) as number,
    nodeTimeout: () => {
      updateTime(loop);
      return timeout(loop) as number;
    },
    isNodeAlive: () => isAlive(loop) !== 0,
    runPromises,
    poll: loadLibc().func('int poll(void *, unsigned long, int)'),
  };
}

function setWatches(all: readonly Watch[]): void {
  watches = all;
  const polled = [{ fd: native?.nodeFd ?? -1, events: POLLIN }, ...all];
  // Little endian, like every architecture that we ship for.
  pollSet = Uint16Array.from(polled.flatMap(({ fd, events }) => [fd & 0xffff, fd >>> 16, events, 0]));
}

/** Makes sure that Node's event loop calls `serve` in its next turn. */
function plan(): void {
  planned ??= setImmediate(serve);
  planned.ref();
}

function serve(): void {
  planned = null;
  if (native === null || isUnused()) return;
  // libuv reports work as long as Node has a referenced immediate. Node checks that count again only when one is unreferenced.
  const next = (planned = setImmediate(serve).unref());
  try {
    for (let hasNodeWork = false; !hasNodeWork && !isUnused();) {
      hasNodeWork = wait(native);
      callDue();
      native.runPromises();
    }
  } finally {
    if (native.isNodeAlive()) next.ref();
  }
}

const isUnused = (): boolean => watches.length + alarms.length === 0;

/** Marks the watches that are ready. Returns true when Node has something to do. */
function wait(calls: NativeCalls): boolean {
  const nodeMs = calls.nodeTimeout();
  let ms = nodeMs < 0 ? MAX_MS : nodeMs;
  let latest = Infinity;
  for (const alarm of alarms) latest = Math.min(latest, alarm.latest);
  if (latest !== Infinity) ms = Math.min(ms, msUntil(latest));
  for (const { isDue } of watches) if (isDue) ms = 0;
  const count = calls.poll(pollSet, watches.length + 1, ms);
  // A signal ends the call with an error. Node's descriptor is readable in the next one.
  if (count <= 0) return ms === nodeMs;
  let at = REVENTS;
  for (const watch of watches) {
    at += POLLFD_WORDS;
    if (pollSet[at] !== 0) watch.isDue = true;
  }
  return nodeMs === 0 || pollSet[REVENTS] !== 0;
}

/** The descriptors come first: after a pause of the process, the packet that an alarm waits for may be there. */
function callDue(): void {
  for (const watch of watches) {
    if (!watch.isDue) continue;
    watch.isDue = false;
    watch.ready();
  }
  const now = performance.now();
  for (const alarm of alarms) {
    if (alarm.at > now) continue;
    alarm.set(Infinity);
    alarm.ring();
  }
}

const msUntil = (at: number): number => Math.min(MAX_MS, Math.max(0, Math.ceil(at - performance.now())));
