import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until, within, withinOr } from '../../../agent/os/wait.ts';

const NEVER = new Promise<never>(() => undefined);

test('until looks again until it is true, and at least once', async () => {
  let looks = 0;
  assert.equal(await until(() => (looks += 1) === 3, 60_000, 1), true);
  assert.equal(looks, 3);
  assert.equal(await until(() => true, 0), true);
  assert.equal(await until(() => false, 5, 1), false);
});

test('late work gives the other value or the error', async () => {
  assert.equal(await withinOr(NEVER, 1, 'late'), 'late');
  await assert.rejects(within(NEVER, 1, 'no answer'), /^Error: no answer$/);
});

test('work that ends in time leaves no timer behind', async () => {
  const timers = (): number => process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length;
  const before = timers();
  assert.equal(await within(Promise.resolve(7), 5_000, 'no answer'), 7);
  await assert.rejects(within(Promise.reject(new Error('its own')), 5_000, 'no answer'), /its own/);
  assert.equal(timers(), before);
});
