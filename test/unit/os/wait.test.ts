import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { waitAtMost, waitFor } from '../../../agent/node/wait-for.ts';
import { until, within, withinOr } from '../../../agent/os/wait.ts';

const NEVER = new Promise<never>(() => undefined);

test('until looks again until it is true, and at least once', async () => {
  let looks = 0;
  assert.equal(await until(() => (looks += 1) === 3, 60_000, 1), true);
  assert.equal(looks, 3);
  assert.equal(await until(() => true, 0), true);
  assert.equal(await until(() => false, 5, 1), false);
  assert.equal(await until(() => (looks += 1) === 9, Infinity, 10), true);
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

const standStill = (ms: number): unknown => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

test('a pause of this process does not end a wait whose answer has come meanwhile', async () => {
  let isRead = false;
  const reading = readFile(import.meta.filename).then(() => (isRead = true));
  const waits = [withinOr(reading, 1_000, false), until(() => isRead, 1_000, 1)];
  standStill(1_100);
  assert.deepEqual(await Promise.all(waits), [true, true]);
});

/** Waits for 10 s in virtual time. `missing` gets the seconds that have passed, and may let more pass. */
function waited(
  wait: typeof waitFor,
  missing: (s: number, pass: (s: number) => void) => string | null,
): Promise<string> {
  let now = 0;
  const clock = { now: () => now, monotonic: () => now, sleep: async (ms: number) => void (now += ms) };
  return wait({ clock }, new AbortController().signal, 10_000, 'it did not end', () => {
    const words = missing(now / 1000, (s) => (now += s * 1000));
    return words === null ? { found: 'found' } : { missing: words };
  }).catch((error: Error) => error.message);
}

test('a deadline runs only while nothing makes progress', async () => {
  const steps = (s: number): string | null => (s >= 24 ? null : `${3 - Math.floor(s / 8)} nodes are missing`);
  assert.equal(await waited(waitFor, steps), 'found');
  assert.equal(await waited(waitAtMost, steps), 'it did not end within 10 s: 2 nodes are missing');
  assert.equal(await waited(waitFor, () => 'the same'), 'it did not end within 10 s: the same');
  assert.match(await waited(waitFor, (s) => `state ${Math.floor(s) % 2}`), /within 11 s/);
  assert.match(await waited(waitFor, (s) => `second ${s}`), /within 40 s/);
  const paused = (s: number, pass: (s: number) => void): string | null => {
    if (s === 1) pass(60);
    return s >= 65 ? null : 'the same';
  };
  assert.equal(await waited(waitFor, paused), 'found');
});

test('a deadline that has already passed ends the wait without a warning of Node.js', async (t) => {
  const emitWarning = t.mock.method(process, 'emitWarning');
  assert.equal(await until(() => false, -500), false);
  assert.equal(emitWarning.mock.callCount(), 0);
});
