/** When the machines of the demo run in slow motion. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { DemoPace, QUIET_MS } from '../../../electron/demo/pace.ts';

/** Returns a pace that is in slow motion. `orders` collects each later switch: true for slow motion, false for full speed. */
function slowPace({ mock }: TestContext): { pace: DemoPace; orders: boolean[] } {
  mock.timers.enable({ apis: ['setTimeout'] });
  const orders: boolean[] = [];
  const pace = new DemoPace((isSlow) => orders.push(isSlow));
  pace.noteNews();
  pace.noteSettled(true);
  assert.deepEqual(orders.splice(0), []);
  mock.timers.tick(QUIET_MS);
  assert.deepEqual(orders.splice(0), [true]);
  return { pace, orders };
}

test('news bring the full pace back until the last of them is old', (context) => {
  const { orders, pace } = slowPace(context);
  for (let news = 0; news < 3; news += 1) {
    pace.noteNews();
    context.mock.timers.tick(QUIET_MS - 1);
  }
  assert.deepEqual(orders, [false]);
  context.mock.timers.tick(1);
  assert.deepEqual(orders, [false, true]);
});

test('a cluster that is not settled keeps the full pace without news', (context) => {
  const { orders, pace } = slowPace(context);
  pace.noteSettled(false);
  context.mock.timers.tick(100 * QUIET_MS);
  assert.deepEqual(orders, [false]);
});

test('the full pace lasts until the last open call has ended, also with an error', async (context) => {
  const { orders, pace } = slowPace(context);
  const { promise, reject } = Promise.withResolvers<void>();
  const long = pace.during(() => promise);
  assert.equal(await pace.during(async () => 'answer'), 'answer');
  assert.deepEqual(orders, [false]);
  reject(new Error('refused'));
  await assert.rejects(long, /refused/);
  assert.deepEqual(orders, [false, true]);
});
