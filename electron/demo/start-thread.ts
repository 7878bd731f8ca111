/** Starts the thread of the demo. It imports little, because electron/early-start.ts calls it before anything else is loaded. */
import { join } from 'node:path';
import { Worker, type MessagePort } from 'node:worker_threads';
import { messageOf } from '../../agent/core/result.ts';
import { readBundle, type Bundle } from '../code-cache.ts';
import { DEMO_PROGRAM } from './plan.ts';

/**
 * V8 would let the space for new objects grow by 100 MB during the start, and that makes the start no faster (measured). It also lets
 * the old space grow in smaller steps under a lower limit. The machines need about 65 MB of it.
 */
const LIMITS = { maxYoungGenerationSizeMb: 12, maxOldGenerationSizeMb: 512 };

/**
 * The thread gets the bytes of its program, because Electron keeps the file in an archive. It frees them once they are compiled.
 * An error is posted, because a message waits for its listener.
 */
const LOADER = `const { parentPort, workerData } = require('node:worker_threads');
try {
  const { bundle, codePort } = workerData;
  delete workerData.bundle;
  const source = Buffer.from(bundle.source.buffer).toString('latin1');
  const script = new (require('node:vm').Script)(source, { filename: '${DEMO_PROGRAM}', cachedData: bundle.cachedData });
  for (const bytes of Object.values(bundle)) bytes?.buffer.transfer(0);
  codePort?.once('message', () => codePort.postMessage(script.createCachedData()));
  script.runInThisContext()(require);
} catch (error) {
  parentPort.postMessage({ kind: 'failed', reason: String(error) });
}`;

/**
 * `directory` is the output of build/demo.ts. A missing file there throws an error for the user. The thread answers a message on
 * `codePort` with the code that V8 has compiled so far.
 */
export function startDemoThread(directory: string, codePort?: MessagePort): Worker {
  const bundle = readProgram(directory);
  const transferList = [bundle.source.buffer, bundle.cachedData?.buffer, codePort].flatMap((one) => one ?? []);
  const workerData = { bundle, codePort };
  return new Worker(LOADER, {
    eval: true,
    name: 'demo',
    execArgv: [],
    resourceLimits: LIMITS,
    workerData,
    transferList,
  });
}

function readProgram(directory: string): Bundle {
  try {
    return readBundle(join(directory, DEMO_PROGRAM));
  } catch (error) {
    throw new Error(`The demo cannot run: ${messageOf(error)}`, { cause: error });
  }
}
