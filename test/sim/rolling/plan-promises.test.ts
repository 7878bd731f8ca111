/** Tests that a run does only what its plan has checked. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { finding } from '../../../agent/core/health/finding.ts';
import { ok } from '../../../agent/core/result.ts';
import { makePlan } from '../../../agent/core/rolling/lead.ts';
import { readStoredRun, storedText } from '../../../agent/core/rolling/stored.ts';
import { planText, runText } from '../../../agent/core/rolling/words.ts';
import { observerOf, planOf, REQUEST, SimulatedRun } from './runs.ts';
import { World } from './world.ts';

const FIRST = { nodes: ['pve1'] };
const GONE = 'ide2: installer.iso does not exist';
const inHa = (vmid: number, isRuled: boolean) => ({ ha: { id: `vm-${vmid}`, isRuled, prefers: null } });

test('no choice stops a guest that would not start again', async () => {
  const world = new World({ nodes: 2 });
  world.add(100, 'pve1', { cannotStart: GONE, barred: { pve2: 'pve2 lacks it' } });
  world.add(101, 'pve1', { cannotStart: GONE, kind: 'container' });
  for (const shutDown of [[], ['100', '101'], ['all']]) {
    const { isPossible, nodes, stuck } = await planOf(world, { ...FIRST, shutDown });
    assert.deepEqual([isPossible, nodes[0]?.guests], [false, []]);
    assert.deepEqual(
      stuck.map(({ choices }) => choices),
      [['skip-node'], ['skip-node']],
    );
    for (const { reason } of stuck)
      assert.match(reason, /The guest would not start again on pve1: ide2: installer\.iso/);
  }
});

test('a drained node that the quorum depends on is an objection, also when it is drained after the plan', async () => {
  const world = new World({ nodes: 3, hasHa: true });
  const sim = await SimulatedRun.begin(world, FIRST);
  world.node('pve3').inStandby = true;
  const { isPossible, objections } = await planOf(world, FIRST);
  assert.deepEqual([isPossible, objections?.map(({ key }) => key)], [false, ['drained']]);
  assert.ok((await planOf(world, { ...FIRST, accepts: ['drained'] })).isPossible);
  assert.match((await sim.lead()).pause?.reason ?? '', /pve3 is in standby\. If it stops while pve1 is off/);
  assert.equal(world.node('pve1').reboots, 0);
  assert.equal((await sim.resume({ accepts: true })).outcome?.kind, 'done');
});

test('a machine that migrates live may go, with a word on its way home', async () => {
  const world = new World({ nodes: 2 });
  world.add(100, 'pve1', { cannotStart: GONE });
  const plan = await planOf(world, FIRST);
  assert.ok(plan.isPossible);
  assert.match(planText(plan), /VM 100 may be unable to migrate back: ide2/);
});

test('a disc that is deleted while the node is emptied keeps its guest running', async () => {
  const world = new World({ nodes: 2 });
  world.add(100, 'pve1');
  const guest = world.add(101, 'pve1');
  const sim = await SimulatedRun.begin(world, { ...FIRST, shutDown: ['101'] });
  sim.beforeStep = () => void (world.actions.length > 0 && (guest.cannotStart = GONE));
  assert.match((await sim.lead()).pause?.reason ?? '', /^VM 101 was not shut down\. The guest would not start again/);
  assert.deepEqual([guest.state, world.breaches], ['running', []]);
});

test('the record keeps the choice to migrate a guest with unchecked lines', async () => {
  const world = new World({ nodes: 2 });
  world.add(100, 'pve1', { unchecked: ['args'] });
  const sim = await SimulatedRun.begin(world, { ...FIRST, migrate: ['all'] });
  const stored = readStoredRun(storedText(sim.run));
  assert.deepEqual(stored.ok && stored.value.migrate, ['100']);
  sim.beforeStep = () => sim.killLeader();
  assert.equal((await sim.lead()).outcome?.kind, 'done');
});

test('a pause offers to migrate a guest that has got such a line since the plan', async () => {
  const world = new World({ nodes: 2 });
  const guest = world.add(100, 'pve1');
  const other = world.add(101, 'pve1');
  const sim = await SimulatedRun.begin(world, FIRST);
  guest.unchecked = ['args'];
  other.ownStorages = ['local'];
  assert.match(runText(await sim.lead()), /resume --migrate 100 +migrate anyway/);
  sim.killLeader();
  assert.throws(() => sim.resume({ migrate: ['101'] }), /the selected action applies only to 100, not to 101/);
  assert.deepEqual((await sim.resume({ migrate: ['all'] })).pause?.ids, ['101']);
  assert.equal((await sim.resume({ copyDisks: ['101'] })).outcome?.kind, 'done');
});

test('HA that rebalances gets the standby before the other guests leave, and after its own are shut down', async () => {
  const world = new World({ nodes: 2, hasHa: true });
  world.add(100, 'pve1');
  world.add(101, 'pve1', inHa(101, true));
  world.add(102, 'pve1', inHa(102, true));
  const look = world.look.bind(world);
  world.look = () => {
    const seen = look();
    return seen.ha?.ok === true ? { ...seen, ha: ok({ ...seen.ha.value, rebalances: true }) } : seen;
  };
  const sim = await SimulatedRun.begin(world, { ...FIRST, shutDown: ['102'] });
  assert.deepEqual([(await sim.lead()).outcome?.kind, world.breaches], ['done', []]);
  assert.deepEqual(
    world.actions.slice(0, 4).map(({ kind }) => kind),
    ['shut-down', 'standby', 'migrate', 'reboot'],
  );
});

test('a machine of ours that Pacemaker would reboot is a question, and is not called live', async () => {
  const world = new World({ nodes: 2, hasHa: true });
  world.add(100, 'pve1', inHa(100, true));
  const effect = { resource: 'vm-100', when: 'begin', kind: 'moves', node: 'pve1', to: 'pve2' } as const;
  const plan = await makePlan(
    {
      ...observerOf(world),
      ask: async (one) => (one.kind === 'forecast' ? ok({ choices: [], effects: [effect] }) : world.ask(one)),
    },
    { ...REQUEST, ...FIRST },
  );
  assert.match(
    planText(plan),
    /vm-100 while draining pve1: HA shuts vm-100 down on pve1[^]*HA moves VM 100 with a restart/,
  );
  assert.equal(plan.isPossible, false);
});

test('a guest that HA would stop together with another one is a question of its own', async () => {
  const world = new World({ nodes: 2, hasHa: true });
  world.add(100, 'pve1', inHa(100, true));
  for (const vmid of [101, 102]) world.add(vmid, 'pve1', { ha: { ...inHa(vmid, true).ha, needs: [`vm-${vmid - 1}`] } });
  const open = async (...shutDown: string[]) =>
    (await planOf(world, { ...FIRST, shutDown })).stuck.flatMap(({ chosen, reason }) =>
      chosen === null ? reason : [],
    );
  assert.deepEqual(await open('102'), []);
  assert.deepEqual(await open('100'), [
    'This guest depends on VM 100, which will be shut down, so HA would stop it too.',
  ]);
  const { nodes } = await planOf(world, { ...FIRST, shutDown: ['100', 'all'] });
  assert.deepEqual(
    nodes[0]?.guests.map(({ way }) => way),
    ['shut-down', 'shut-down', 'shut-down'],
  );
});

test('a run does not begin unasked while a managed unit is enabled at boot on one of its nodes', async () => {
  const world = new World({ nodes: 3 });
  const id = 'unit-enabled-at-boot';
  world.findings = [finding(id, 'warning', 'shop.service is enabled at boot on pve1.', { nodes: ['pve1'] })];
  const { isPossible, obstacles } = await planOf(world, FIRST);
  assert.deepEqual([isPossible, obstacles], [false, ['shop.service is enabled at boot on pve1.']]);
  assert.ok((await planOf(world, { ...FIRST, accepts: [id] })).isPossible);
  assert.ok((await planOf(world, { nodes: ['pve2'] })).isPossible);
});
