/** The clock of the simulated machines, on a computer that is busy. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Clock } from '../../../electron/simulator/clock.ts';

const block = (ms: number): unknown => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

test('it stands still while its thread is held up, and then runs each timer at its own time', async () => {
  const clock = new Clock();
  const begunMs = clock.now();
  const seen: number[] = [];
  for (const ms of [30, 10, 20]) clock.after(ms, () => seen.push(Math.round(clock.now() - begunMs)));
  block(600);
  assert.equal(clock.now(), begunMs);
  await clock.sleep(40);
  assert.deepEqual(seen, [10, 20, 30]);
  assert.ok(clock.skippedMs >= 50);
});

test('it is never ahead of this computer, and a timer can cancel another one of the same moment', async () => {
  const realMs = performance.now();
  const clock = new Clock();
  let hasRun = false;
  clock.after(20, () => clock.cancel(second));
  const second = clock.after(20, () => (hasRun = true));
  await clock.sleep(50);
  assert.ok(performance.now() - realMs >= 50);
  assert.equal(hasRun, false);
});

test('in slow motion it loses most of the time, and it is back at once when that ends', async () => {
  const clock = new Clock();
  clock.slowDown(true);
  await clock.sleep(100);
  assert.ok(clock.skippedMs >= 1_000);
  const next = clock.sleep(100);
  await sleep(20);
  clock.slowDown(false);
  await next;
  assert.ok(clock.skippedMs < 3_000);
});
