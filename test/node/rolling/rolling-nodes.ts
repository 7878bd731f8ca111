/** A lab for the test of rolling reboots. Its nodes reboot through the lab's power switch, and a guest is watched while it writes. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { Run } from '../../../agent/core/rolling/run.ts';
import { runText, stateWords } from '../../../agent/core/rolling/words.ts';
import { switchFiles } from '../../../electron/lab/ha/equipment.ts';
import { labPaths } from '../../../electron/lab/state.ts';
import { FencedNodes } from '../fenced-nodes.ts';
import { until } from '../lab-nodes.ts';

export const NODES = ['pve1', 'pve2', 'pve3'] as const;
/** A node of the lab is off for 10 s, and then boots on a busy machine. */
export const PATIENCE = '--patience 35';

/** It runs in a thread, because the test's own thread waits for commands. */
const WATCH_DISK = `const { openSync, readSync } = require('node:fs');
const { disk, longest } = require('node:worker_threads').workerData;
const [file, sector] = [openSync(disk, 'r'), Buffer.alloc(512)];
let [last, lastMs] = ['', performance.now()];
setInterval(() => {
  readSync(file, sector, 0, 512, 512);
  longest[0] = Math.max(longest[0], performance.now() - lastMs);
  if (sector.toString('latin1') !== last) [last, lastMs] = [sector.toString('latin1'), performance.now()];
}, 20);`;

export class RollingNodes extends FencedNodes {
  readonly #begunMs = performance.now();
  #said = '';

  /** Returns a function that tells the longest time between two writes of the guest so far, in milliseconds. It writes every 275 ms. */
  watchWrites(vmid: number): () => number {
    const disk = join(labPaths(this.directory).equipment, 'storage/images', String(vmid), `vm-${vmid}-disk-0.raw`);
    const longest = new Int32Array(new SharedArrayBuffer(4));
    new Worker(WATCH_DISK, { eval: true, execArgv: [], workerData: { disk, longest } }).unref();
    return () => Atomics.load(longest, 0);
  }

  /** The node shuts down at its next reboot, and stays off. */
  breakReboot(node: string): void {
    this.run(node, "sed -i 's/-o reboot/-o off/' /etc/ringmaster/reboot");
  }

  /** All that the power switch has done, for a reboot or for fencing. */
  switched(): string[] {
    return readFileSync(switchFiles(labPaths(this.directory)).log, 'utf8')
      .trim()
      .split('\n');
  }

  /** Reads a file of the tree on any node that serves it. */
  read(path: string): string {
    for (const node of NODES) {
      const { code, out } = this.on(node, `timeout 2 cat /etc/pve/${path}`);
      if (code === 0) return out;
    }
    return '';
  }

  /** Waits for a state of the run, and prints the states on the way. Fails at once when the run rests in another one. */
  untilRun(what: string, holds: (run: Run) => boolean): Promise<Run> {
    return until(what, 240_000, () => {
      const text = this.read('ringmaster/rolling.json');
      if (text === '') return null;
      const run = JSON.parse(text) as Run;
      const words = stateWords(run);
      if (words !== this.#said) console.log(`${Math.round((performance.now() - this.#begunMs) / 1000)} s: ${words}`);
      this.#said = words;
      if (holds(run)) return run;
      if (run.pause !== null || run.outcome !== null) throw new Error(`waited for ${what}:\n${runText(run)}`);
      return null;
    });
  }
}
