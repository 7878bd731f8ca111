/** Tests the plan, a pause and the result of a run in states that the demo cannot give. The simulation makes them. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Page } from 'playwright-core';
import { until } from '../../../agent/os/wait.ts';
import type { RollingRequest } from '../../../agent/core/rolling/plan.ts';
import type { Resumption, Run } from '../../../agent/core/rolling/run.ts';
import type { BackendApi, ClusterView, RemovalPlan } from '../../../electron/host/api.ts';
import { planOf, SimulatedRun } from '../../sim/rolling/runs.ts';
import { World } from '../../sim/rolling/world.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { inventedGuest, inventedGuests } from '../invented-guests.ts';
import { inventedHa, inventedHaCalls, inventedResource } from '../invented-ha.ts';
import { serveInvented } from '../serve-invented.ts';
import { pictures } from './pictures.ts';

const SNAPSHOT = inventedSnapshot([{ name: 'prod', nodes: 3 }], 0);
const guests = inventedGuests();
const ha = inventedHaCalls();
const begun: RollingRequest[] = [];
const resumed: Resumption[] = [];
const repaired: string[] = [];
const REMOVAL: RemovalPlan = {
  nodeId: 3,
  name: 'pve3',
  state: 'member',
  isLocal: false,
  before: { present: 3, expected: 3, quorum: 2 },
  after: { present: 2, expected: 2, quorum: 2 },
  guests: [],
  sentences: [],
  warnings: [],
};
let removalRefusal: string | null = null;
let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
let page: Page;

function cluster(): World {
  const world = new World({ nodes: 3, hasCeph: true, hasHa: true });
  world.add(100, 'pve1', { name: 'web' });
  world.services.push({ id: 'db', node: 'pve2', onlyOn: null });
  return world;
}

const shown = (id: string) => page.getByTestId(id);
const show = (change: Partial<ClusterView>): void =>
  served.show({ ...SNAPSHOT, clusters: SNAPSHOT.clusters.map((one) => ({ ...one, ...change })) });
const showRun = (run: Run): void => {
  const shift = Date.now() - (run.outcome?.atMs ?? 0);
  const now = { ...run, startedMs: shift, outcome: run.outcome && { ...run.outcome, atMs: Date.now() } };
  show({ rolling: { run: now, trouble: null, isSettling: false } });
};
const gets = async (calls: readonly unknown[], count = 1): Promise<void> =>
  assert.ok(await until(() => calls.length === count, 30_000, 50));

before(async () => {
  served = await serveInvented(SNAPSHOT);
  const world = cluster();
  world.add(101, 'pve3', { name: 'mail', ownStorages: ['local'] });
  for (const node of world.nodes) node.removals = ['old-tool'];
  guests.shown = { guests: [inventedGuest(100, { name: 'web' })], missing: [] };
  Object.assign(served.api, guests.calls, ha.calls, {
    planRemoval: () => (removalRefusal === null ? Promise.resolve(REMOVAL) : Promise.reject(new Error(removalRefusal))),
    planRolling: (_id, request) => planOf(world, request),
    beginRolling: (_id, request) => (begun.push(request), planOf(world, request)),
    resumeRolling: async (_id, asked) => void resumed.push(asked),
    repairAfterRolling: async (_id, key) => (repaired.push(key), `${key} was repaired.`),
  } satisfies Partial<BackendApi>);
  view = await openPage(served.address());
  page = view.page;
  page.setDefaultTimeout(60_000);
});
after(async () => {
  await view?.close();
  await served?.close();
});

test('a run begins only after "Accept", and its button is in sight in a small window', async () => {
  await shown('plan-rolling').click();
  await shown('stuck-101').getByLabel('Migrate with local disks').check();
  await shown('rolling-plan').getByText('with a copy of its disks').waitFor();
  await shown('objection-remove:old-tool').getByText('This also applies to 2 other nodes.').waitFor();
  assert.equal(await shown('begin-rolling').isDisabled(), true);
  await pictures(view, 'plan');
  assert.deepEqual(await accessibilityProblems(page), []);
  await page.setViewportSize({ width: 1100, height: 700 });
  const box = (await shown('begin-rolling').boundingBox()) ?? assert.fail();
  assert.ok(box.y + box.height <= 700, `${box.y}`);
  await page.getByLabel('Accept').check();
  await shown('begin-rolling').click();
  await gets(begun);
  assert.deepEqual([begun[0]?.accepts, begun[0]?.copyDisks], [['remove:old-tool'], ['101']]);
});

test('a pause offers to migrate a guest with a line that nobody has checked', async () => {
  const sim = await SimulatedRun.begin(cluster(), { nodes: ['pve1'] });
  Object.assign(sim.world.guests[0] ?? {}, { unchecked: ['args'] });
  showRun(await sim.lead());
  await shown('run-migrate').click();
  await gets(resumed);
  assert.deepEqual(resumed[0]?.migrate, ['all']);
  await pictures(view, 'pause');
});

test('the result has a button for a resource, a daemon of Ceph and a replica', async () => {
  const world = cluster();
  const sim = await SimulatedRun.begin(world, { kind: 'update', nodes: ['pve1'] });
  const job = { id: '200-0', vmid: 200, from: 'pve2', to: 'pve1', ticks: null, error: 'out of space' };
  sim.beforeStep = () => {
    if (sim.run.turn?.phase !== 'settle') return;
    Object.assign(world.services[0] ?? {}, { node: null });
    world.node('pve3').isOsdDown = true;
    world.node('pve1').work = { replication: { jobs: [job], doubts: [] } };
  };
  let run = await sim.lead();
  while (run.pause !== null) run = await sim.resume({ accepts: true });
  ha.shown = inventedHa([inventedResource('db', null, { state: 'failed' })]);
  showRun(run);
  await shown('cluster-menu').click();
  await page.getByRole('menuitem', { name: 'Show the last rolling update' }).click();
  const button = (name: string) => shown('run-end').getByRole('button', { name });
  await button('Clear error for db…').waitFor();
  assert.equal(await shown('rolling-run').count(), 0, 'the result stands beside Health');
  await pictures(view, 'result');
  assert.deepEqual(await accessibilityProblems(page), []);
  await button('Start osd.3').click();
  await button('Rerun job 200-0').click();
  await page.getByText('replica:200-0 was repaired.', { exact: true }).waitFor();
  await button('Clear error for db…').click();
  await page.getByRole('dialog').getByRole('button', { name: 'Clear error' }).click();
  await gets(ha.cleared);
  assert.deepEqual([repaired, ha.cleared], [['ceph:osd.3', 'replica:200-0'], ['db']]);
  await shown('operations-fold').click();
});

test('the question whether to remove a node is not answered with "Yes"', async () => {
  guests.shown = { guests: [], missing: [] };
  show({});
  const openDialog = async (): Promise<void> => {
    await shown('node-pve3').click({ button: 'right' });
    await shown('menu-remove-node').click();
  };
  await openDialog();
  await shown('remove-dialog').getByText('The checks found no problems').waitFor();
  assert.doesNotMatch(await shown('remove-dialog').innerText(), /\bYes\b/);
  await page.keyboard.press('Escape');

  // Above a refusal, that sentence would contradict it.
  removalRefusal = 'A change is in progress.';
  await openDialog();
  await shown('remove-dialog').getByText('A change is in progress.').waitFor();
  await shown('remove-dialog').getByText('Checking the nodes').waitFor({ state: 'detached' });
  assert.equal(await shown('remove-dialog').getByTestId('may-stop').count(), 0);
});
