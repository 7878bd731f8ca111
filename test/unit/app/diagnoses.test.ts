/** When the app diagnoses a cluster, and for how long it shows the result. The clock is simulated. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { listFindings } from '../../../agent/core/health/checks/answers.ts';
import { LINK_CAUSE } from '../../../agent/core/health/faults/diagnosed.ts';
import { reportFault } from '../../../agent/core/health/faults/fault.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { withCheckup } from '../../../electron/host/fleet/cluster-view.ts';
import { Diagnoses, type DiagnosisPorts } from '../../../electron/host/fleet/diagnoses.ts';
import { snapshotOfType } from '../../e2e/invented-types.ts';

const clusterOf = (change: Parameters<typeof snapshotOfType>[1]): ClusterView =>
  snapshotOfType('proxmox', change).clusters[0] ?? assert.fail();
const healthy = clusterOf({});
const cutOff = clusterOf({ apart: [3] });
const alone = clusterOf({ off: [2, 3] });
const offer = { text: 'Copy the key to pve3', request: {}, nodes: [], kind: 'steps' } as const;

function start(context: TestContext, cluster: ClusterView) {
  context.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  context.mock.method(performance, 'now', () => Date.now());
  const operations: ReturnType<DiagnosisPorts['operations']>[number][] = [];
  const world = { cluster, operations, runs: 0, isShown: true, fails: false };
  const diagnoses: Diagnoses = new Diagnoses({
    clusters: () => [world.cluster],
    news: () => [],
    operations: () => operations,
    isShown: () => world.isShown,
    changed: () => diagnoses.changed(),
    async diagnose() {
      world.runs += 1;
      if (world.fails) throw new Error('No node responds.');
      const effects = listFindings(world.cluster.health.checks, 'no').filter(({ id }) => id === 'node-absent');
      const cause = { ...reportFault(LINK_CAUSE, { message: 'No carrier.', nodes: ['pve3'] }), effects };
      return { causes: [cause], notes: [], offer, sideChoice: null };
    },
  });
  async function pass(seconds: number): Promise<void> {
    for (let left = seconds * 4; left > 0; left -= 1) {
      diagnoses.changed();
      context.mock.timers.tick(250);
      await new Promise(setImmediate);
    }
  }
  return { world, pass, state: () => diagnoses.stateOf(world.cluster) };
}

test('a healthy cluster is never diagnosed, and neither is one that nobody looks at', async (context) => {
  const { pass, state, world } = start(context, healthy);
  await pass(120);
  assert.equal(state(), undefined);
  Object.assign(world, { cluster: cutOff, isShown: false });
  await pass(30);
  assert.equal(world.runs, 0);
});

test('the cause leads the verdict, is checked again ever more rarely, and goes with its fault', async (context) => {
  const { pass, state, world } = start(context, cutOff);
  assert.equal(state()?.isPending, true);
  await pass(2);
  assert.deepEqual([world.runs, state()?.isPending, state()?.offer], [1, false, offer]);
  const [first] = withCheckup(cutOff, cutOff.checkup, state()).health.causes;
  assert.deepEqual([first?.id, first?.effects?.[0]?.id], ['link-cause', 'node-absent']);
  await pass(600);
  assert.equal(world.runs, 5);
  world.cluster = alone;
  assert.deepEqual([state()?.causes, state()?.offer], [[], null]);
  world.cluster = healthy;
  await pass(1);
  world.cluster = cutOff;
  assert.deepEqual([state()?.causes, state()?.isPending], [[], true]);
});

test('a fault that comes and goes is soon diagnosed only every ten seconds', async (context) => {
  const { pass, world } = start(context, cutOff);
  for (let turn = 0; turn < 150; turn += 1) {
    world.cluster = turn % 2 === 0 ? cutOff : alone;
    await pass(2);
  }
  assert.ok(world.runs >= 30 && world.runs <= 36, `${world.runs} runs in five minutes`);
});

test('nothing runs during a change, and a failure is shown', async (context) => {
  const { pass, state, world } = start(context, cutOff);
  world.operations.push({ clusterId: cutOff.id, kind: 'join', state: 'running', endedMs: null });
  await pass(30);
  assert.deepEqual([world.runs, state()?.isPending], [0, false]);
  world.operations.length = 0;
  world.fails = true;
  await pass(2);
  assert.deepEqual([world.runs, state()?.error], [1, 'No node responds.']);
});
