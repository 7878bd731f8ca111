/** How busy this machine is. */
import { cpus, freemem, totalmem } from 'node:os';
import {
  loadBetween,
  readLoadCounters,
  type LoadCounters,
  type MachineLoad,
} from '../core/tool-output/machine-questions.ts';
import { readFileOrNull } from './durable-file.ts';

const EVERY_MS = 5_000;
/** Smaller changes are noise: what is shown then stays the same. */
const NOTICEABLE = 0.02;

export class LoadMeter {
  readonly #read: () => LoadCounters;
  #last: { readonly atMs: number; readonly sample: LoadCounters };
  #load: MachineLoad | null = null;

  constructor(nowMs: number, read: () => LoadCounters = readMachine) {
    this.#read = read;
    this.#last = { atMs: nowMs, sample: read() };
  }

  /** The last noticeable change, at most a few seconds old; null before the first measurement is complete. */
  load(nowMs: number): MachineLoad | null {
    const { atMs, sample: before } = this.#last;
    if (nowMs - atMs < EVERY_MS) return this.#load;
    const now = this.#read();
    this.#last = { atMs: nowMs, sample: now };
    const load = loadBetween(before, now);
    if (this.#load === null || isNoticeable(this.#load, load)) this.#load = load;
    return this.#load;
  }
}

const isNoticeable = (shown: MachineLoad, now: MachineLoad): boolean =>
  shown.memoryTotal !== now.memoryTotal ||
  Math.abs(shown.cpu - now.cpu) >= NOTICEABLE ||
  Math.abs(shown.memoryUsed - now.memoryUsed) >= NOTICEABLE * now.memoryTotal;

/** cpus() also asks each processor for its frequency, which can take long, so it serves only where /proc does not tell. */
function readMachine(): LoadCounters {
  const counters = readLoadCounters(
    ['/proc/stat', '/proc/meminfo'].map((path) => readFileOrNull(path) ?? '').join('\n'),
  );
  if (counters !== null) return counters;
  const times = cpus().map((one) => one.times);
  const wholeMs = times.reduce((sum, { user, nice, sys, irq, idle }) => sum + user + nice + sys + irq + idle, 0);
  const memoryTotal = totalmem();
  return {
    busyMs: wholeMs - times.reduce((sum, { idle }) => sum + idle, 0),
    wholeMs,
    memoryTotal,
    memoryUsed: memoryTotal - freemem(),
  };
}
