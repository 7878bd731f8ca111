/** Tests the app as the leader of a rolling reboot, and the records in its settings. The cluster is that of the simulation. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { look, type SeenClusters } from '../../../electron/attention.ts';
import { Operations } from '../../../electron/host/operations.ts';
import { OperationStore } from '../../../electron/host/operations/store.ts';
import { settingsIn } from '../../../electron/host/settings-folder.ts';
import { AppLedRuns } from '../../../electron/host/rolling/app-led.ts';
import { observerOf, REQUEST } from '../../sim/rolling/runs.ts';
import { World } from '../../sim/rolling/world.ts';

/** The first app with format 1 wrote this fixture, just before the first migration of a simulated run. */
const STORED = join(import.meta.dirname, '../../fixtures/formats/app-rolling-1');
const CLUSTER = { id: 'a', name: 'virt' };
const RESUME = { copyDisks: [], shutDown: [], leave: [], accepts: false, skipsNode: false };

function appWith(context: TestContext, edit = (text: string) => text, refusal: string | null = null) {
  const settingsDirectory = mkdtempSync(join(tmpdir(), 'ringmaster-led-'));
  const file = join(settingsDirectory, 'rolling/run.json');
  cpSync(STORED, settingsDirectory, { recursive: true });
  writeFileSync(file, edit(readFileSync(file, 'utf8')));
  const world = new World({ nodes: 3 });
  world.add(100, 'pve1');
  settingsIn(settingsDirectory);
  const store = new OperationStore(settingsDirectory);
  const operations = new Operations({ changed: () => undefined, store, resumes: true, findCluster: () => CLUSTER.id });
  const runs = new AppLedRuns({
    operations,
    fleet: { clusters: () => [CLUSTER], refusal: () => refusal },
    edgeOf: () => ({
      ...observerOf(world),
      act: async (action) => (world.begin(action), true),
    }),
    noteTask: () => undefined,
    changed: () => undefined,
  });
  operations.setFollower('rolling', runs);
  void operations.advanceAll();
  context.after(() => {
    operations.close();
    rmSync(settingsDirectory, { recursive: true });
  });
  return { operations, runs, world, view: () => runs.viewOf(CLUSTER) };
}

const ledJustNow = (text: string): string => text.replace('"ledMs":0', `"ledMs":${Date.now()}`);
const sees = async (holds: () => boolean): Promise<void> => assert.ok(await until(holds, 20_000), String(holds));

test('a stored run goes on when the app is back soon', async (context) => {
  const { operations, runs, world } = appWith(context, ledJustNow);
  await sees(() => world.actions.length > 0);
  assert.deepEqual(world.actions[0], { kind: 'migrate', node: 'pve1', vmid: 100, target: 'pve2' });
  await assert.rejects(runs.plan('a', REQUEST), /rolling reboot started by ann@pve1 has not finished/);
  assert.match(operations.lock.whyHeld('a') ?? '', /"Rolling reboot" is in progress, started by ann@pve1/);
});

test('after more than an hour it asks first, and the tray tells that once', async (context) => {
  const { operations, runs, view, world } = appWith(context);
  let seen: SeenClusters = new Map();
  const news = (): string[] => {
    const health = { level: 'good', alarm: [], isSound: true, risks: [] } as const;
    const found = look(
      seen,
      [{ ...CLUSTER, findings: [], members: [], reportedBy: 'pve1', health, rolling: view() ?? assert.fail() }],
      false,
      0,
    );
    seen = found.seen;
    return found.news.map(({ body }) => body);
  };
  assert.deepEqual(news(), []);
  await sees(() => view()?.run.pause !== null);
  assert.match(
    news().join(),
    /^The rolling reboot is paused\. The app has not been connected to the cluster for over an hour/,
  );
  assert.deepEqual([news(), world.actions.length, operations.lock.whyHeld('a')], [[], 0, null]);
  await runs.resume('a', RESUME);
  await sees(() => world.actions.length > 0);
});

test('it waits while the cluster is in read-only mode', async (context) => {
  const { view, world } = appWith(context, ledJustNow, 'virt is read-only.');
  await sees(() => view()?.trouble === 'virt is read-only.');
  assert.deepEqual(world.actions, []);
});

test('a paused run lets another change in, and waits for it after it is resumed', async (context) => {
  const { operations, runs, view, world } = appWith(context);
  await sees(() => view()?.run.pause !== null);
  const repair = Promise.withResolvers<void>();
  const plan = {
    kind: 'repair',
    title: 'Repair',
    result: '',
    cancellable: false,
    locks: ['a'],
    clusterId: 'a',
  } as const;
  operations.start(plan, () => repair.promise);
  await runs.resume('a', RESUME);
  await sees(() => view()?.trouble?.startsWith('"Repair" is in progress') === true);
  assert.equal(world.actions.length, 0);
  repair.resolve();
  await operations.advanceAll('rolling');
  await sees(() => world.actions.length > 0);
});

test('it belongs to no other cluster', (context) => {
  assert.equal(appWith(context).runs.viewOf({ id: 'other' }), null);
});
