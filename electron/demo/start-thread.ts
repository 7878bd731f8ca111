/** Starts the thread of the demo. It imports little, because electron/main.ts calls it before anything else is loaded. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { messageOf } from '../../agent/core/result.ts';
import { DEMO_PROGRAM, type ThreadData } from './plan.ts';

/**
 * V8 would let the space for new objects grow by 100 MB during the start, and that makes the start no faster (measured). It also lets
 * the old space grow in smaller steps under a lower limit. The machines need about 65 MB of it.
 */
const LIMITS = { maxYoungGenerationSizeMb: 12, maxOldGenerationSizeMb: 512 };

/**
 * The program is passed as text, because Electron keeps the file in an archive. Node would parse the text of `eval` twice, to find out
 * whether it is a module. An error is posted, because a message waits for its listener.
 */
const LOADER = `const { parentPort, workerData } = require('node:worker_threads');
try {
  require('node:vm').compileFunction(workerData.program, ['require'])(require);
} catch (error) {
  parentPort.postMessage({ kind: 'failed', reason: String(error) });
}`;

export const startThread = (workerData: ThreadData): Worker =>
  new Worker(LOADER, { eval: true, name: 'demo', execArgv: [], resourceLimits: LIMITS, workerData });

/** `directory` is the output of build/demo.ts. A missing file there throws an error for the user. */
export const startDemoThread = (directory: string): Worker =>
  startThread({ program: readDemoFile(directory, DEMO_PROGRAM) });

export function readDemoFile(directory: string, file: string): string {
  try {
    return readFileSync(join(directory, file), 'utf8');
  } catch (error) {
    throw new Error(`The demo cannot run: ${messageOf(error)}`, { cause: error });
  }
}
