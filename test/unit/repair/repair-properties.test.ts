import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { configVersionOf } from '../../../agent/core/conf/index.ts';
import type { RepairPlan, RepairRequest } from '../../../agent/core/repair/plan-types.ts';
import { FAULTS, SimulatedCluster } from './simulated-cluster.ts';

const KINDS = ['proxmox', 'pacemaker', 'plain', 'agent'] as const;
const OPTIONS = { seed: 94, numRuns: 120 };

const broken = fc.record({
  kind: fc.constantFrom(...KINDS),
  size: fc.integer({ min: 2, max: 5 }),
  faults: fc.array(fc.tuple(fc.constantFrom(...(Object.keys(FAULTS) as (keyof typeof FAULTS)[])), fc.nat(4)), {
    minLength: 1,
    maxLength: 3,
  }),
});

function breakCluster({
  faults,
  kind,
  size,
}: typeof broken extends fc.Arbitrary<infer Value> ? Value : never): SimulatedCluster {
  const cluster = new SimulatedCluster(kind, size);
  for (const [fault, index] of faults) FAULTS[fault](cluster, cluster.node(index));
  const isKnown = ({ disk, isOn, loaded, shared }: (typeof cluster.nodes)[number]): boolean =>
    isOn && (loaded !== null || `${disk ?? ''}${shared ?? ''}` !== '');
  // A host without a file and a key cannot be told from a reinstalled one, and a cluster without any file has to be written again.
  fc.pre(
    cluster.nodes.every(
      (node) =>
        !node.isOn ||
        isKnown(node) ||
        cluster.nodes.some((other) => isKnown(other) && other.key !== null && other.key === node.key),
    ),
  );
  return cluster;
}

const describe = ({ blockers, causes, steps }: RepairPlan): string =>
  [
    ...causes.map(({ details, title }) => `${title}: ${details.join(' ')}`),
    ...blockers,
    ...steps.map(({ title, where }) => `${where}: ${title}`),
  ].join('\n');

/** Runs the first `count` steps. */
function repair(cluster: SimulatedCluster, request: RepairRequest, count = Infinity): void {
  const plan = cluster.plan(request);
  assert.deepEqual(plan.blockers, []);
  for (const step of plan.steps.slice(0, count)) {
    assert.ok(cluster.apply(step, plan), `${step.id} failed:\n${describe(plan)}`);
    assert.ok(cluster.countQuoratePartitions() <= 1, `split brain after ${step.id}`);
  }
}

function assertRepaired(cluster: SimulatedCluster): void {
  const plan = cluster.plan();
  assert.deepEqual([plan.causes.filter(({ kind }) => kind !== 'unreachable'), plan.steps], [[], []], describe(plan));
  for (const node of cluster.nodes.filter(({ isOn }) => isOn)) assert.ok(cluster.isQuorate(node), node.name);
}

test('a healthy cluster gets no cause and no step, whatever is requested', () => {
  for (const kind of KINDS)
    for (const size of [1, 2, 3, 8])
      for (const missingNodes of ['wait', 'temporary', 'permanent'] as const) {
        const { blockers, causes, script, steps, warnings } = new SimulatedCluster(kind, size).plan({ missingNodes });
        assert.deepEqual([causes, steps, blockers, warnings, script], [[], [], [], [], '']);
      }
});

test('the steps leave no cause of up to three faults, also when they are interrupted and planned again', async () => {
  await fc.assert(
    fc.property(broken, fc.option(fc.nat(25)), (faults, interruptedAfter) => {
      const cluster = breakCluster(faults);
      if (interruptedAfter !== null) repair(cluster, { missingNodes: 'temporary' }, interruptedAfter);
      repair(cluster, { missingNodes: 'temporary' });
      assertRepaired(cluster);
    }),
    OPTIONS,
  );
});

test('a repair that ends after any step leaves no file with a higher version than a node runs, and can be repeated', () => {
  for (const kind of ['agent', 'proxmox'] as const)
    for (const fault of ['one address', 'all addresses'] as const)
      for (let count = 0, total = 1; count <= total; count++) {
        const cluster = new SimulatedCluster(kind, 3);
        FAULTS[fault](cluster, cluster.node(2));
        const plan = cluster.plan();
        total = plan.steps.length;
        const done = plan.steps.slice(0, count);
        for (const step of done) assert.ok(cluster.apply(step, plan), describe(plan));
        // Our agent needs no undo for this, so it also holds when the app dies.
        if (kind !== 'agent' && !done.some(({ commits }) => commits)) for (const step of done) cluster.undo(step);
        const running = cluster.nodes.flatMap(({ loaded }) => configVersionOf(loaded?.text ?? '') ?? []);
        const files = cluster.nodes.flatMap(({ disk, shared }) => [disk, shared]);
        const highest = Math.max(...files.map((text) => configVersionOf(text ?? '') ?? 0));
        const limit = running.length > 0 ? Math.max(...running) : kind === 'agent' ? 5 : 6;
        assert.ok(highest <= limit, `${kind}, ${fault}: version ${highest} after ${done.at(-1)?.id}`);
        repair(cluster, {});
        assertRepaired(cluster);
      }
});

test('a repair that removes the lost nodes survives a reboot of all others', async () => {
  await fc.assert(
    fc.property(broken, (faults) => {
      // The model does not have the agent's own removal.
      fc.pre(faults.kind !== 'agent');
      const cluster = breakCluster(faults);
      repair(cluster, { missingNodes: 'permanent' });
      cluster.reboot();
      assertRepaired(cluster);
    }),
    OPTIONS,
  );
});

test('no step creates a second quorate partition beside a node that is cut off and was forced to have quorum', async () => {
  await fc.assert(
    fc.property(broken, fc.nat(4), (faults, index) => {
      const cluster = breakCluster(faults);
      const lone = cluster.node(index);
      lone.network = 1;
      fc.pre(lone.loaded !== null && cluster.countQuoratePartitions() === 0);
      if (lone.loaded !== null) lone.loaded.expected = 1;
      const plan = cluster.plan({ missingNodes: 'temporary' });
      for (const step of plan.steps) {
        const isDone = cluster.apply(step, plan);
        assert.ok(cluster.countQuoratePartitions() <= 1, `split brain after ${step.id}:\n${describe(plan)}`);
        if (!isDone) break;
      }
    }),
    OPTIONS,
  );
});

test('faults on one node never stop Corosync or Pacemaker on the others, and never cost them quorum', async () => {
  const local = [
    'missing file',
    'off during a change',
    'one address',
    'other key',
    'missing key',
    'masked',
    'reinstalled',
  ] as const;
  const faults = fc.array(fc.constantFrom(...local, 'stopped service', 'edited on one node'), {
    minLength: 1,
    maxLength: 3,
  });
  await fc.assert(
    fc.property(
      fc.constantFrom(...KINDS),
      fc.integer({ min: 3, max: 5 }),
      fc.nat(4),
      faults,
      (kind, size, index, names) => {
        const cluster = new SimulatedCluster(kind, size);
        const victim = cluster.node(index);
        for (const name of names) FAULTS[name](cluster, victim);
        const others = cluster.nodes.filter((node) => node !== victim);
        const plan = cluster.plan();
        for (const step of plan.steps) {
          assert.ok(cluster.apply(step, plan), describe(plan));
          assert.ok(step.action.kind !== 'stop' || step.where === victim.name, describe(plan));
          assert.ok(
            others.every((node) => cluster.isQuorate(node)),
            `${step.id}:\n${describe(plan)}`,
          );
        }
      },
    ),
    OPTIONS,
  );
});

test("the cluster's data survives every repair, whatever a reinstalled node has", async () => {
  await fc.assert(
    fc.property(broken, (faults) => {
      fc.pre(faults.kind === 'proxmox' || faults.kind === 'pacemaker');
      const cluster = breakCluster(faults);
      repair(cluster, { missingNodes: 'temporary' });
      for (const { name, store } of cluster.nodes.filter(({ isOn }) => isOn))
        assert.deepEqual([...store.files.keys()], ['resource web'], name);
    }),
    OPTIONS,
  );
});

test('every node is backed up before the first change, and votes go down only with a confirmation for each missing node', async () => {
  await fc.assert(
    fc.property(broken, fc.constantFrom('wait', 'temporary', 'permanent'), (faults, missingNodes) => {
      const cluster = breakCluster(faults);
      const { conf, confirmations, steps } = cluster.plan({ missingNodes });
      const online = cluster.nodes.filter(({ isOn }) => isOn).map(({ name }) => `back-up ${name}`);
      if (steps.length > 0)
        assert.deepEqual(
          steps.slice(0, online.length).map(({ action, where }) => `${action.kind} ${where}`),
          online,
        );
      const lowers =
        steps.some(({ action }) => action.kind === 'expect-votes') ||
        cluster.nodes.some(({ name }) => !conf.text.includes(name));
      assert.ok(!lowers || missingNodes !== 'wait');
      for (const { name } of cluster.nodes.filter(({ isOn }) => lowers && !isOn))
        assert.ok(
          confirmations.some(({ id }) => id === `powered-off:${name}`),
          name,
        );
    }),
    OPTIONS,
  );
});
