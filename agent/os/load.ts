/** How busy this machine is. */
import { cpus, freemem, totalmem } from 'node:os';

export interface MachineLoad {
  /** The part of all processors that was busy since the last measurement, from 0 to 1. */
  readonly cpu: number;
  /** Bytes; memory that the kernel can reclaim counts as free. */
  readonly memoryUsed: number;
  readonly memoryTotal: number;
}

interface Sample {
  /** Milliseconds that all processors were busy, and that they existed, since the machine started. */
  readonly busyMs: number;
  readonly wholeMs: number;
  readonly memoryUsed: number;
  readonly memoryTotal: number;
}

const EVERY_MS = 5_000;
/** Smaller changes are noise: what is shown then stays the same. */
const NOTICEABLE = 0.02;

export class LoadMeter {
  readonly #read: () => Sample;
  #last: { readonly atMs: number; readonly sample: Sample };
  #load: MachineLoad | null = null;

  constructor(nowMs: number, read: () => Sample = readMachine) {
    this.#read = read;
    this.#last = { atMs: nowMs, sample: read() };
  }

  /** The last noticeable change, at most a few seconds old; null before the first measurement is complete. */
  load(nowMs: number): MachineLoad | null {
    const { atMs, sample: before } = this.#last;
    if (nowMs - atMs < EVERY_MS) return this.#load;
    const now = this.#read();
    this.#last = { atMs: nowMs, sample: now };
    const wholeMs = now.wholeMs - before.wholeMs;
    const cpu = wholeMs <= 0 ? 0 : Math.min(1, Math.max(0, (now.busyMs - before.busyMs) / wholeMs));
    const load = { cpu, memoryUsed: now.memoryUsed, memoryTotal: now.memoryTotal };
    if (this.#load === null || isNoticeable(this.#load, load)) this.#load = load;
    return this.#load;
  }
}

const isNoticeable = (shown: MachineLoad, now: MachineLoad): boolean =>
  shown.memoryTotal !== now.memoryTotal ||
  Math.abs(shown.cpu - now.cpu) >= NOTICEABLE ||
  Math.abs(shown.memoryUsed - now.memoryUsed) >= NOTICEABLE * now.memoryTotal;

function readMachine(): Sample {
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
