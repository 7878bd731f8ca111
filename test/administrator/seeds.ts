/** Declares a test for each seed of the administrator on a demo. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, describe, test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { buildDemo } from '../../build/demo.ts';
import type { DemoKind } from '../../electron/host/api.ts';
import type { Story } from './demo-story.ts';

export function testSeeds(kind: DemoKind, seeds: readonly number[]): void {
  describe(`the administrator on the ${kind} demo`, () => {
    let worker: Worker | null = null;
    const stop = async (): Promise<void> => {
      await worker?.terminate();
      worker = null;
    };
    after(stop);

    for (const seed of seeds)
      test(`seed ${seed}`, async () => {
        const workerData = { kind, demoDirectory: kind === 'agent' ? await buildDemo() : '' };
        worker ??= new Worker(new URL('demo-worker.ts', import.meta.url), { workerData });
        worker.postMessage(seed);
        const [{ failure, lines }] = (await once(worker, 'message').catch(async (error: unknown) => {
          await stop();
          throw error;
        })) as [Story];
        // The simulated machines of the agent run until their thread ends.
        if (kind === 'agent') await stop();
        if (process.env['ADMINISTRATOR_TRACE'] !== undefined) console.log(lines.join('\n'));
        const replay = `ADMINISTRATOR_SEEDS=${kind}:${seed} node test/unit/repair/administrator.long.test.ts`;
        assert.ok(failure === null, [...lines, failure, `Replay: ${replay}`].join('\n'));
      });
  });
}
