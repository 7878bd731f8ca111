/** Runs the machines of the agent's demo in the thread of the app, so that both follow one virtual clock. */
import { EventEmitter } from 'node:events';
import { readFileSync } from 'node:fs';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { runInThisContext } from 'node:vm';
import threads, { type Worker } from 'node:worker_threads';
import { DEMO_PROGRAM } from '../../electron/demo/plan.ts';

/** The virtual clock cannot see a message on its way through a real port, and would jump past it. */
class InlinePort extends EventEmitter {
  peer: InlinePort = this;
  #isClosed = false;
  /** Like a real port, it keeps the events until it has a listener for messages. */
  readonly #waiting: (() => void)[] = [];

  constructor() {
    super();
    this.on('newListener', (event) => event === 'message' && setImmediate(() => this.#deliver()));
  }

  postMessage(message: unknown): void {
    const { peer } = this;
    if (this.#isClosed) return;
    peer.#waiting.push(() => peer.emit('message', message));
    setImmediate(() => peer.#deliver());
  }

  close(): void {
    for (const port of [this, this.peer].filter((end) => !end.#isClosed)) {
      port.#isClosed = true;
      setImmediate(() => port.emit('close'));
    }
  }

  terminate(): void {
    this.close();
  }

  #deliver(): void {
    if (this.listenerCount('message') > 0) for (const emit of this.#waiting.splice(0)) emit();
  }
}

class InlineChannel {
  readonly port1 = new InlinePort();
  readonly port2 = new InlinePort();

  constructor() {
    this.port1.peer = this.port2;
    this.port2.peer = this.port1;
  }
}

/** Resolves when the demo has played its past, during which it sets the date back. The machines end only with this thread. */
export async function startInlineThread(directory: string): Promise<Worker> {
  const { port1: outside, port2: parentPort } = new InlineChannel();
  Object.assign(threads, { MessageChannel: InlineChannel });
  syncBuiltinESMExports();
  const require = createRequire(import.meta.url);
  const isListening = new Promise((resolve) => parentPort.once('newListener', resolve));
  const program = runInThisContext(readFileSync(join(directory, DEMO_PROGRAM), 'latin1'), DEMO_PROGRAM) as (
    load: (name: string) => unknown,
  ) => void;
  program((name) => (name.endsWith('worker_threads') ? { parentPort } : require(name)));
  await isListening;
  return outside as unknown as Worker;
}
