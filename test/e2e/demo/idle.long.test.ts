/** An idle demo runs in slow motion (electron/demo/pace.ts). Nothing that the user sees may suffer from that. */
import assert from 'node:assert/strict';
import { after, before, mock, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { QUIET_MS } from '../../../electron/demo/pace.ts';
import type { Order } from '../../../electron/demo/plan.ts';
import { useFastClock } from '../fast-clock.ts';
import { DemoApp } from '../serve-demo.ts';

/** At a quarter of the pace, the nodes read their links twice in this time. */
const IDLE_MS = 85_000;

const LAST_WRITE_MS = 25_000;

const posted = mock.method(Worker.prototype, 'postMessage');
const paces = (): boolean[] =>
  posted.mock.calls
    .map(({ arguments: [order] }) => order as Order)
    .flatMap((one) => (one.kind === 'pace' ? one.isSlow : []));
const slowMotion = (): Promise<void> => demo.waitFor('slow motion', () => demo.cluster() && paces().at(-1) === true);

useFastClock();
let demo: DemoApp;
before(async () => {
  demo = await DemoApp.start();
  // The nodes write to /etc/pve once more, some seconds after the new guests have started.
  let changes;
  for (let round = 0; round < 3 && changes !== paces().length; round += 1) {
    await slowMotion();
    changes = paces().length;
    await sleep(LAST_WRITE_MS);
  }
});
after(() => demo?.close());

test('it leaves no finding, incident or warning, and the graphs go on', async () => {
  const { id } = demo.cluster();
  await slowMotion();
  const sinceMs = Date.now();
  const changes = paces().length;
  await sleep(IDLE_MS);
  assert.equal(paces().length, changes);
  const { findings, unchecked } = await demo.api.checkUp(id);
  const { incidents } = await demo.api.incidents(id, sinceMs);
  const events = (await demo.api.eventLog()).filter(({ timeMs }) => timeMs > sinceMs);
  assert.deepEqual([findings, unchecked, incidents, events], [[], [], [], []]);
  const query = { link: null, node: 1, peer: null, pointMs: 60_000, points: 2 };
  const { load, series } = await demo.api.linkHistory(id, query);
  // The graph has one point for each of the last two minutes. The present minute may have no data yet, so the earlier one is checked.
  assert.deepEqual([series.loss[0], typeof series.meanUs[0], typeof load?.meanCpu[0]], [0, 'number', 'number']);
});

test('a silent trial keeps the full pace until it is kept', async () => {
  await slowMotion();
  await demo.done(demo.apply((text) => text.replace(/token: \d+/, 'token: 3500')));
  const changes = paces().length;
  await sleep(2 * QUIET_MS);
  assert.deepEqual([paces().length, paces().at(-1)], [changes, false]);
  await demo.api.confirmConf(demo.cluster().id);
  await slowMotion();
});

test('the death of a node brings the full pace back until it has returned', async () => {
  await demo.api.labKill('demo3');
  assert.equal(paces().at(-1), false);
  await demo.waitFor('demo3 is absent', () => demo.cluster().members.at(-1)?.state === 'absent');
  await sleep(2 * QUIET_MS);
  assert.equal(paces().at(-1), false);
  await demo.api.labStart('demo3');
  await slowMotion();
  assert.equal(demo.cluster().health.label, 'Healthy');
});
