/** The wait outside of Node's event loop, with doorbells as the descriptors. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { openDoorbell, ringDoorbell, type Doorbell } from '../../../agent/os/doorbell.ts';
import { openAlarm } from '../../../agent/os/poll-loop.ts';

const MODULE = JSON.stringify(new URL('../../../agent/os/poll-loop.ts', import.meta.url).href);

function doorbell(rung: (self: Doorbell) => void): Doorbell {
  const opened: Doorbell | null = openDoorbell(() => opened && rung(opened));
  assert.ok(opened !== null);
  return opened;
}

/** Rings a doorbell again from its own handler. The pause keeps the process alive, which a doorbell does not. */
async function ringInRow(rings: number, rung: (count: number) => void): Promise<void> {
  let count = 0;
  const bell = doorbell(({ fd }) => {
    rung((count += 1));
    if (count < rings) ringDoorbell(fd);
  });
  ringDoorbell(bell.fd);
  while (count < rings) await sleep(20);
  bell.close();
}

test("rings share a turn of Node's event loop while that has nothing to do", async () => {
  const turns = (): number => performance.nodeTiming.uvMetricsInfo.loopCount;
  const before = turns();
  await ringInRow(5_000, () => undefined);
  assert.ok(turns() - before < 1_000, `${turns() - before} turns`);
});

test('promises and ticks of one ring run before the next ring', async () => {
  const order: string[] = [];
  await ringInRow(2, (count) => {
    order.push(`ring ${count}`);
    void Promise.resolve().then(() => process.nextTick(() => order.push(`tick ${count}`)));
  });
  assert.deepEqual(order, ['ring 1', 'tick 1', 'ring 2', 'tick 2']);
});

for (const [name, isBusy] of [
  ['never ready', false],
  ['always ready', true],
] as const)
  test(`Node's timers, files and signals are served beside a descriptor that is ${name}`, async () => {
    const bell = doorbell(({ fd }) => ringDoorbell(fd));
    if (isBusy) ringDoorbell(bell.fd);
    await sleep(5);
    assert.match(await readFile(import.meta.filename, 'utf8'), /doorbell/);
    const alive = setTimeout(() => assert.fail('the signal did not arrive'), 20_000);
    const signal = once(process, 'SIGWINCH');
    process.kill(process.pid, 'SIGWINCH');
    assert.equal((await signal)[0], 'SIGWINCH');
    clearTimeout(alive);
    bell.close();
  });

test('the thread sleeps while nothing is ready', async () => {
  const bell = doorbell(() => assert.fail('nobody has rung'));
  const before = process.threadCpuUsage();
  await sleep(300);
  const { system, user } = process.threadCpuUsage(before);
  bell.close();
  assert.ok(system + user < 50_000, `${system + user} us`);
});

test('a descriptor that another handler has closed is not served any more', async () => {
  const served: string[] = [];
  const first = doorbell(() => {
    served.push('first');
    second.close();
  });
  const second = doorbell(() => served.push('second'));
  ringDoorbell(second.fd);
  ringDoorbell(first.fd);
  while (served.length === 0) await sleep(5);
  await sleep(20);
  first.close();
  assert.deepEqual(served, ['first']);
});

/** Sets an alarm to 10 ms, moves it to 60 ms, and closes a second one. Returns when each has rung. */
const ALARMS = `
  const { openAlarm } = await import(${MODULE});
  const begun = performance.now();
  const rings = [];
  const [moved, closed] = [0, 1].map(() => openAlarm(() => rings.push(performance.now() - begun)));
  for (const alarm of [moved, closed]) alarm.set(begun + 10);
  moved.set(begun + 60);
  closed.close();
  do await new Promise((resolve) => setTimeout(resolve, 100));
  while (rings.length === 0);
  moved.close();
  return rings;`;

function assertOneLateRing(rings: unknown): void {
  assert.ok(Array.isArray(rings) && rings.length === 1 && rings[0] >= 55, JSON.stringify(rings));
}

test('an alarm rings once, at the time that was set last', () => {
  const { stdout } = run(`console.log(JSON.stringify(await (async () => {${ALARMS}})()));`);
  assertOneLateRing(JSON.parse(stdout));
});

test('so does an alarm in a thread that cannot wait outside of the event loop', async () => {
  const program = `(async () => {${ALARMS}})().then((rings) => require('worker_threads').parentPort.postMessage(rings));`;
  assertOneLateRing((await once(new Worker(program, { eval: true }), 'message'))[0]);
});

test("an alarm rings when it is due, without waiting for Node's next timer", async () => {
  const rung = Promise.withResolvers<string>();
  const alarm = openAlarm(() => rung.resolve('alarm'));
  const timer = setTimeout(() => rung.resolve('timer'), 10_000);
  const begun = performance.now();
  alarm.set(begun + 5);
  assert.deepEqual([await rung.promise, performance.now() - begun < 9_000], ['alarm', true]);
  clearTimeout(timer);
  alarm.close();
});

test('an alarm with slack rings when something else wakes the thread, or else at the end of the slack', async () => {
  const rungAfter = async (slackMs: number, timerMs: number): Promise<number> => {
    const rung = Promise.withResolvers<number>();
    const begun = performance.now();
    const alarm = openAlarm(() => rung.resolve(performance.now() - begun));
    const timers = [timerMs, 20_000].map((ms) => setTimeout(() => undefined, ms));
    alarm.set(begun + 5, slackMs);
    const after = await rung.promise;
    timers.forEach(clearTimeout);
    alarm.close();
    return after;
  };
  for (const after of [await rungAfter(10_000, 50), await rungAfter(50, 10_000)])
    assert.ok(after >= 5 && after < 9_000, `it rang after ${after} ms`);
});

test('a watch keeps the process alive until it is closed or unreferenced', () => {
  for (const end of ['close', 'unref']) {
    // poll(2) ignores a negative descriptor.
    const { status, stdout } = run(`
      const watch = (await import(${MODULE})).watchDescriptor(-1, () => undefined);
      setTimeout(() => (console.log('alive'), watch.${end}()), 50).unref();`);
    assert.deepEqual([status, stdout], [0, 'alive\n']);
  }
});

const run = (program: string): { status: number | null; stdout: string } =>
  spawnSync(process.execPath, ['--input-type=module', '-e', program], { encoding: 'utf8', timeout: 20_000 });
