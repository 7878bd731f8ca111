/** Starts the thread of the demo. It imports little, because electron/main.ts calls it before anything else is loaded. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Worker, type MessagePort } from 'node:worker_threads';
import { messageOf } from '../../agent/core/result.ts';
import { readBundle, type Bundle } from '../code-cache.ts';
import { DEMO_PROGRAM, type ThreadData } from './plan.ts';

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

interface ThreadOptions extends ThreadData {
  /** The thread answers a message on this port with the code that V8 has compiled so far. */
  readonly codePort?: MessagePort;
}

/** The thread takes the memory of `bundle` over. */
export function startThread(bundle: Bundle, options: ThreadOptions = {}): Worker {
  const transferList = [bundle.source.buffer, bundle.cachedData?.buffer, options.codePort].flatMap((one) => one ?? []);
  const workerData = { ...options, bundle };
  return new Worker(LOADER, {
    eval: true,
    name: 'demo',
    execArgv: [],
    resourceLimits: LIMITS,
    workerData,
    transferList,
  });
}

/** `directory` is the output of build/demo.ts. A missing file there throws an error for the user. */
export const startDemoThread = (directory: string, options?: ThreadOptions): Worker =>
  explainFailure(() => startThread(readBundle(join(directory, DEMO_PROGRAM)), options));

export const readDemoFile = (directory: string, file: string): string =>
  explainFailure(() => readFileSync(join(directory, file), 'utf8'));

function explainFailure<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw new Error(`The demo cannot run: ${messageOf(error)}`, { cause: error });
  }
}
