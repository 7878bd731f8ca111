/** Tests when the back end repeats a check-up, and when it calls the last one old. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { finding, type Finding } from '../../../agent/core/health/finding.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { Checkups } from '../../../electron/host/fleet/checkups.ts';
import { inventedCheckup } from '../../e2e/invented-checkup.ts';
import { inventedSnapshot } from '../../e2e/invented-clusters.ts';

const clusterOf = (off: number[] = []): ClusterView =>
  inventedSnapshot([{ name: 'prod', nodes: 3, off }]).clusters[0] ?? assert.fail();

function open({ mock }: TestContext) {
  mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  mock.method(performance, 'now', () => Date.now());
  const world = {
    cluster: clusterOf(),
    news: [] as Finding[],
    isShown: true,
    runs: 0,
    completeRuns: 0,
    kept: 0,
    fails: false,
  };
  const checkups: Checkups = new Checkups({
    clusters: () => [world.cluster],
    operations: () => [],
    isShown: () => world.isShown,
    examine: async (_, { measuresAll }) => {
      world.runs += 1;
      if (measuresAll) world.completeRuns += 1;
      if (world.fails) throw new Error('it broke');
      return inventedCheckup(world.cluster, world.news);
    },
    haState: async () => null,
    keep: async () => void (world.kept += 1),
    changed: () => checkups.changed(),
  });
  const pass = async (seconds: number): Promise<void> => {
    checkups.changed();
    for (let left = seconds * 2; left > 0; left--) {
      mock.timers.tick(500);
      await new Promise(setImmediate);
    }
  };
  return { world, checkups, pass, state: () => checkups.stateOf(world.cluster) };
}

test('it runs by itself, is old after a change of the ring or of a file, and runs again', async (context) => {
  const { checkups, pass, state, world } = open(context);
  await pass(60);
  assert.deepEqual([world.runs, world.kept, state().isOld], [1, 1, false]);
  world.cluster = clusterOf([3]);
  assert.ok(state().isOld);
  await pass(5);
  assert.deepEqual([world.runs, state().isOld], [2, false]);
  assert.ok(!checkups.treeChanged(world.cluster.id, 'ringmaster/checkup.json'), 'its own result is no change');
  checkups.treeChanged(world.cluster.id, 'storage.cfg');
  assert.ok(state().isOld);
  await pass(5);
  assert.equal(world.runs, 3);
  await pass(300);
  assert.equal(world.runs, 4);
});

test('it runs again within seconds when Pacemaker has started or stopped a resource', async (context) => {
  const { pass, world } = open(context);
  await pass(60);
  world.cluster = { ...world.cluster, topology: { ...world.cluster.topology, stopped: ['web'] } };
  await pass(5);
  assert.equal(world.runs, 2);
});

test('a request to measure everything is not answered by a lighter check-up', async (context) => {
  const { checkups, world } = open(context);
  const { id } = world.cluster;
  await Promise.all([checkups.run(id), ...[1, 2].map(() => checkups.run(id, { measuresAll: true }))]);
  assert.deepEqual([world.runs, world.completeRuns], [2, 1]);
});

test('it waits while nobody looks, and for the end of a change', async (context) => {
  const { pass, world } = open(context);
  world.isShown = false;
  await pass(10);
  world.isShown = true;
  world.cluster = { ...world.cluster, facts: { ...world.cluster.facts, underWay: ['A trial runs.'] } };
  await pass(10);
  assert.equal(world.runs, 0);
  world.cluster = clusterOf();
  await pass(5);
  assert.equal(world.runs, 1);
});

test('a fault is looked at again soon, and stays as old when the next check-up fails', async (context) => {
  const { pass, state, world } = open(context);
  world.news = [finding('no-fencing', 'error', 'Pacemaker cannot fence pve3.')];
  await pass(5);
  world.fails = true;
  await pass(25);
  assert.deepEqual([state().last?.news.length, state().isOld, state().error], [1, true, 'it broke']);
  [world.fails, world.news] = [false, []];
  await pass(45);
  assert.deepEqual([state().last?.news, state().isOld, state().error], [[], false, null]);
});
