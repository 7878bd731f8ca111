/** The state that the bundled engine reports while it is started again and again. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RestartingEngine } from '../../../agent/engine/bundled/restarting-engine.ts';
import { nodeLayout } from '../../../agent/os/layout.ts';

test('an engine that does not start keeps its reason during the next attempt', async () => {
  const retried = Promise.withResolvers<void>();
  const attempt = Promise.withResolvers<string>();
  let attempts = 0;
  const engine = new RestartingEngine({
    layout: nodeLayout({ RINGMASTER_ROOT: '/nonexistent' }),
    open: () => {
      if ((attempts += 1) === 1) return Promise.reject(new Error('the port is taken'));
      retried.resolve();
      return attempt.promise;
    },
    log: () => undefined,
  });
  await engine.start();
  await retried.promise;
  assert.deepEqual(engine.state(), { state: 'failed', restarts: 1, reason: 'the port is taken' });
  attempt.resolve('this node has left its cluster');
  await engine.stop();
  assert.equal(engine.state().state, 'stopped');
});
