/**
 * Processors that the simulated nodes share. Each packet costs time, and a node waits for its turn, as on a busy machine. Without this
 * cost, a protocol that sends N² packets every few milliseconds looks as good as one that sends N.
 */
import type { NodeId } from '../../agent/core/totem/ids.ts';

/** Times in milliseconds. */
export interface Machine {
  readonly cores: number;
  /** The cost of sending one packet, and of receiving one. */
  readonly packetMs: number;
  /** The cost of waking a node up. */
  readonly wakeMs: number;
}

/** Packets that a socket's buffer holds. */
const BUFFER = 400;
/** The kernel gives a processor to the next process after so many milliseconds. */
const SLICE_MS = 3;

interface Process {
  /** Milliseconds of other work. The node reads no packet before that is done. */
  otherMs: number;
  /** Its packets cost this many times as much. */
  slowness: number;
  packets: (() => void)[];
  timers: (() => void)[];
  isRunnable: boolean;
}

export class Processors {
  readonly #machine: Machine;
  readonly #later: (ms: number, call: () => void) => void;
  readonly #processes = new Map<NodeId, Process>();
  readonly #waiting: Process[] = [];
  #free: number;
  #handled = 0;
  /** All packets that were sent. */
  packets = 0;

  constructor(machine: Machine, later: (ms: number, call: () => void) => void) {
    this.#machine = machine;
    this.#later = later;
    this.#free = machine.cores;
  }

  receive(node: NodeId, handle: () => void): void {
    const process = this.#of(node);
    if (process.packets.length < BUFFER) process.packets.push(handle);
    this.#ready(process);
  }
  wake(node: NodeId, handle: () => void): void {
    const process = this.#of(node);
    process.timers.push(handle);
    this.#ready(process);
  }
  /** The node has other work, such as reading a new corosync.conf. */
  work(node: NodeId, ms: number): void {
    const process = this.#of(node);
    process.otherMs += ms;
    this.#ready(process);
  }
  slowDown(node: NodeId, slowness: number): void {
    this.#of(node).slowness = slowness;
  }
  /** The running node has sent so many packets. */
  sent(count: number): void {
    this.#handled += count;
    this.packets += count;
  }

  #of(node: NodeId): Process {
    const process = this.#processes.get(node) ?? {
      otherMs: 0,
      slowness: 1,
      packets: [],
      timers: [],
      isRunnable: false,
    };
    this.#processes.set(node, process);
    return process;
  }

  #ready(process: Process): void {
    if (process.isRunnable) return;
    process.isRunnable = true;
    this.#waiting.push(process);
    this.#schedule();
  }

  #schedule(): void {
    const process = this.#free > 0 ? this.#waiting.shift() : undefined;
    if (process === undefined) return;
    this.#free -= 1;
    this.#later(this.#run(process), () => {
      this.#free += 1;
      process.isRunnable = false;
      if (process.otherMs > 0 || process.packets.length + process.timers.length > 0) this.#ready(process);
      this.#schedule();
    });
  }

  /** Runs a process for one slice, and returns the time that it took. */
  #run(process: Process): number {
    if (process.otherMs > 0) {
      const ms = Math.min(SLICE_MS, process.otherMs);
      process.otherMs -= ms;
      return ms;
    }
    const { packetMs, wakeMs } = this.#machine;
    const spentMs = (): number => (wakeMs + this.#handled * packetMs) * process.slowness;
    this.#handled = 0;
    for (const handle of process.timers.splice(0)) handle();
    do {
      process.packets.shift()?.();
      this.#handled += 1;
    } while (process.packets.length > 0 && spentMs() < SLICE_MS);
    // The kernel interrupts a long step too.
    process.otherMs += Math.max(0, spentMs() - SLICE_MS);
    return Math.min(SLICE_MS, spentMs());
  }
}
