/** A demo that was used and reset leaves nothing in the memory of the app. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Worker } from 'node:worker_threads';
import { DemoApp } from '../serve-demo.ts';

const MIB = 1024 ** 2;
const RESETS = 3;

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

const threads: WeakRef<Worker>[] = [];
process.on('worker', (thread) => threads.push(new WeakRef(thread)));

const demo = await DemoApp.start();
after(() => demo.close());

async function useAndReset(): Promise<NodeJS.MemoryUsage> {
  const { id } = demo.cluster();
  await demo.api.checkUp(id);
  await demo.api.incidents(id, 0);
  await demo.done(demo.api.changeGuests(id, { kind: 'move', vmids: [103], target: 'demo2' }));
  const former = demo.app.snapshot().lab?.demo?.run;
  await demo.api.startDemo();
  await demo.ready(former);
  collect();
  const usage = process.memoryUsage();
  console.log(`heap ${(usage.heapUsed / MIB).toFixed(1)} MiB, resident ${(usage.rss / MIB).toFixed(0)} MiB`);
  return usage;
}

test('the memory does not grow with resets', async () => {
  const first = await useAndReset();
  let last = first;
  for (let reset = 1; reset < RESETS; reset += 1) last = await useAndReset();
  await demo.waitFor('only the present thread is kept', () => {
    collect();
    return threads.filter((thread) => thread.deref() !== undefined).length === 1;
  });
  // The text of one demo has 9 MiB, and its thread more than 100.
  assert.ok(last.heapUsed - first.heapUsed < 4 * MIB);
  assert.ok(last.rss - first.rss < 80 * MIB);
});
