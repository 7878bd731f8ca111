/** Tests the plan and the run against the ways in which rolling updates of other products have failed, and against their own edges. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { finding } from '../../../agent/core/health/finding.ts';
import { err } from '../../../agent/core/result.ts';
import { makePlan } from '../../../agent/core/rolling/lead.ts';
import { resumed } from '../../../agent/core/rolling/run.ts';
import { planText, runText } from '../../../agent/core/rolling/words.ts';
import { observerOf, planOf, SimulatedRun } from './runs.ts';
import { GIB, NEW_FINDING, World, type Shape } from './world.ts';

function cluster(shape: Partial<Shape> = {}): World {
  const world = new World({ nodes: 3, ...shape });
  world.add(100, 'pve1');
  return world;
}

const FIRST = { nodes: ['pve1', 'pve2'] };
const kinds = ({ actions }: World): string[] => actions.map(({ kind }) => kind);
const reboots = ({ nodes }: World): number[] => nodes.map((node) => node.reboots);
const places = ({ guests }: World): string[] => guests.map(({ node, state }) => `${state} on ${node}`);

async function endsWell(sim: SimulatedRun): Promise<void> {
  const { outcome, pause } = await sim.lead();
  assert.deepEqual([pause, outcome?.kind, sim.world.breaches], [null, 'done', []]);
}

describe('the plan', () => {
  test('lists a guest with local disks first, with its choices, and nothing moves', async () => {
    const world = cluster();
    world.add(101, 'pve3', { name: 'db', ownStorages: ['local'] });
    const plan = await planOf(world);
    assert.deepEqual([plan.isPossible, world.actions], [false, []]);
    assert.match(
      planText(plan),
      /^These cannot be migrated automatically:\n {2}VM 101 \(db\) on pve3: Its disks are on local.*\n +Choose: --copy-disks 101, or --shut-down 101, or --skip pve3\n/,
    );
    for (const choice of [{ copyDisks: ['101'] }, { shutDown: ['101'] }, { skip: ['3'] }])
      assert.ok((await planOf(world, choice)).isPossible);
  });

  test('takes the emptiest node first, or the order that is given', async () => {
    const order = async (nodes: string[]) => (await planOf(cluster(), { nodes })).nodes.map(({ name }) => name);
    assert.deepEqual(await order([]), ['pve2', 'pve3', 'pve1']);
    assert.deepEqual(await order(['3', 'pve1', 'pve3']), ['pve3', 'pve1']);
  });

  test('finds the target with the bridge, the processor and the memory', async () => {
    const world = new World({ nodes: 5 });
    const guest = world.add(100, 'pve1', { needsSameProcessor: true, barred: { pve2: 'pve2 has no vmbr1' } });
    world.node('pve3').processor = 'EPYC';
    world.node('pve4').memory = GIB;
    assert.equal((await planOf(world, { nodes: ['pve1'] })).nodes[0]?.guests[0]?.target, 'pve5');
    guest.barred['pve5'] = 'pve5 lacks its disc';
    const [stuck] = (await planOf(world, { nodes: ['pve1'] })).stuck;
    assert.match(
      stuck?.reason ?? '',
      /no vmbr1.*pve3 has a different CPU.*pve4 does not have enough memory.*lacks its disc\.$/,
    );
    assert.deepEqual(stuck?.choices, ['shut-down', 'skip-node']);
  });

  test("holds HA's own choice against memory", async () => {
    const world = cluster({ hasHa: true });
    world.add(101, 'pve1', { ha: { id: 'vm-101', isRuled: true, prefers: null } });
    world.node('pve2').memory = GIB;
    assert.match(
      (await planOf(world)).stuck[0]?.reason ?? '',
      /pve2 does not have enough memory.*HA would move the guest to pve2/,
    );
  });

  test('asks before a service of HA stops', async () => {
    const world = cluster({ hasHa: true });
    world.services.push({ id: 'dongle', node: 'pve1', onlyOn: 'pve1' }, { id: 'address', node: 'pve1', onlyOn: null });
    assert.match(
      planText(await planOf(world)),
      /dongle while draining pve1: HA stops [^\n]+? because no other node can run it.*HA stops address on pve1, and starts it on pve2/s,
    );
    await endsWell(await SimulatedRun.begin(world, { shutDown: ['dongle'] }));
    assert.equal(world.services[0]?.node, 'pve1');
  });

  test('refuses the one of two nodes without which the other has no quorum, unless a QDevice votes', async () => {
    const obstacles = async (shape: Partial<Shape>) => (await planOf(cluster({ nodes: 2, ...shape }))).obstacles;
    assert.match((await obstacles({ deciding: 'tree' })).join('\n'), /^Without pve1 .*Add a QDevice.*skip pve1\.$/);
    assert.deepEqual(await obstacles({ deciding: 'tree', hasQDevice: true }), []);
    assert.deepEqual(await obstacles({ deciding: 'totem' }), []);
    assert.match((await obstacles({ nodes: 1 }))[0] ?? '', /would stop the whole cluster/);
  });

  test('refuses mistakes, an absent node, a silent one, and an update that removes too much', async () => {
    const world = cluster();
    const refusal = async (request = {}) => (await planOf(world, request)).obstacles.join(' ');
    assert.match(await refusal({ nodes: ['PVE2'] }), /No node of the cluster is named PVE2\. Did you mean pve2/);
    assert.match(await refusal({ shutDown: ['10'], copyDisks: ['x'] }), /VMID x\. 10 is neither/);
    assert.match(await refusal({ shutDown: ['100'], copyDisks: ['100'] }), /not both/);
    assert.equal(await refusal({ nodes: ['pve1'], skip: ['pve1'] }), 'Every node is skipped.');
    world.node('pve2').refusal = 'It would remove corosync.';
    assert.equal(await refusal({ kind: 'update' }), 'pve2 cannot be updated. It would remove corosync.');
    const mute = { ...observerOf(world), ask: () => Promise.reject(new Error('no answer')) };
    const request = { kind: 'reboot', nodes: [], skip: [], copyDisks: [], shutDown: [] } as const;
    assert.equal((await makePlan(mute, { ...request, holds: false, patienceS: 1 })).isPossible, false);
    world.node('pve3').isUp = false;
    assert.match(await refusal({ skip: ['pve3'] }), /^pve3 is offline\. .*including skipped ones\. Start each/);
  });
});

describe('a run', () => {
  test('does not reboot a node whose guest has failed to migrate', async () => {
    const world = cluster();
    const sim = await SimulatedRun.begin(world, FIRST);
    sim.mishap = 'fails';
    assert.match(runText(await sim.lead()), /"Migrate VM 100 to pve2" failed: it broke\..*resume --shut-down 100/s);
    assert.deepEqual(reboots(world), [0, 0, 0]);
    await sim.resume({ shutDown: ['100'] });
    assert.deepEqual([reboots(world), places(world)], [[1, 1, 0], ['running on pve1']]);
  });

  test('pauses when a node does not come back, and begins no other', async () => {
    const world = cluster({ hasCeph: true });
    world.node('pve1').isBroken = true;
    const sim = await SimulatedRun.begin(world, FIRST);
    assert.equal((await sim.lead()).pause?.reason, 'pve1 is offline.');
    assert.equal((await sim.resume()).pause?.kind, 'overdue');
    const { notes, outcome } = await sim.abort().lead();
    const { hasNoout, inStandby } = world.node('pve1');
    assert.deepEqual([outcome?.kind, reboots(world), hasNoout, inStandby], ['aborted', [1, 0, 0], false, false]);
    assert.deepEqual(notes, [
      'Maintenance did not wait for pve1 to return. pve1 is offline.',
      "Ceph's osd.1 is down.",
      'VM 100 stays on pve2.',
    ]);
  });

  test('never takes the silence of Ceph for a yes, and leaves a cluster without Ceph alone', async () => {
    for (const hasCeph of [true, false]) {
      const world = cluster({ hasCeph });
      const sim = await SimulatedRun.begin(world, FIRST);
      world.ceph = 'silent';
      assert.equal((await sim.lead()).pause?.reason, hasCeph ? 'Ceph is silent.' : undefined);
      assert.deepEqual([reboots(world), kinds(world).includes('noout')], [hasCeph ? [0, 0, 0] : [1, 1, 0], false]);
    }
  });

  test('does not wait for a warning that was there before, and asks about a new one', async () => {
    const world = cluster();
    world.findings.push(finding('other', 'warning', 'A daemon has crashed last week.'));
    const sim = await SimulatedRun.begin(world, FIRST);
    world.findings.push(NEW_FINDING);
    assert.deepEqual([(await sim.lead()).pause?.reason, reboots(world)], [NEW_FINDING.message, [1, 0, 0]]);
    assert.equal((await sim.resume({ accepts: true })).outcome?.kind, 'done');
  });

  test('brings the guests of a full cluster home before the next node begins', async () => {
    const world = new World({ nodes: 3 });
    for (const [index, { name }] of world.nodes.entries())
      for (const vmid of [100, 200]) world.add(vmid + index, name, { memory: 5 * GIB });
    const before = places(world);
    await endsWell(await SimulatedRun.begin(world));
    assert.deepEqual(places(world), before);
  });

  for (const keepsGuestsOff of [true, false])
    test(`keeps the room that a guest with onboot ${keepsGuestsOff ? 'would take' : 'has taken'}`, async () => {
      const world = cluster({ keepsGuestsOff });
      world.add(101, 'pve1', { state: 'off', onBoot: true, memory: 15 * GIB });
      await endsWell(await SimulatedRun.begin(world, FIRST));
      assert.deepEqual(places(world), ['running on pve1', 'off on pve1']);
      assert.equal(kinds(world).includes('shut-down'), !keepsGuestsOff);
    });

  test('leaves the moves of a guest with a rule to HA, and brings back one that sticks', async () => {
    const world = new World({ nodes: 3, hasHa: true });
    world.add(100, 'pve1', { ha: { id: 'vm-100', isRuled: true, prefers: 'pve1' } });
    world.add(101, 'pve1', { ha: { id: 'vm-101', isRuled: true, prefers: null } });
    await endsWell(await SimulatedRun.begin(world, { nodes: ['pve1'] }));
    const moves = world.actions.filter(({ kind }) => kind === 'migrate');
    assert.deepEqual(moves, [{ kind: 'migrate', node: 'pve2', vmid: 101, target: 'pve1' }]);
    assert.deepEqual(places(world), ['running on pve1', 'running on pve1']);
  });

  test('pauses when a load balancer keeps moving guests back', async () => {
    const world = cluster();
    const sim = await SimulatedRun.begin(world, FIRST);
    sim.beforeStep = () => world.guests.forEach((guest) => (guest.node = 'pve1'));
    assert.match((await sim.lead()).pause?.reason ?? '', /"Migrate VM 100 to pve2" had no effect after 3 attempts/);
  });

  test('shuts a guest with a device down, and starts it again', async () => {
    const world = cluster();
    const why = 'hostpci0 is a device of the node';
    world.add(101, 'pve1', { barred: { pve2: why, pve3: why } });
    assert.equal((await planOf(world)).stuck[0]?.reason, `${why}.`);
    await endsWell(await SimulatedRun.begin(world, { nodes: ['pve1'], shutDown: ['101'] }));
    assert.deepEqual(kinds(world), ['migrate', 'shut-down', 'standby', 'reboot', 'standby', 'start', 'migrate']);
  });

  test('goes on with a new leader at every step, and updates only when asked to', async () => {
    for (const kind of ['update', 'reboot'] as const) {
      const world = cluster({ hasCeph: true });
      const sim = await SimulatedRun.begin(world, { kind });
      sim.beforeStep = () => sim.killLeader();
      await endsWell(sim);
      const updates = kinds(world).filter((one) => one === 'update');
      assert.deepEqual([reboots(world), updates.length], [[1, 1, 1], kind === 'update' ? 3 : 0]);
    }
  });

  test('waits at the empty node for firmware and for dnf, and counts a reboot by hand', async () => {
    const world = cluster();
    world.node('pve1').byHand = 'It has dnf.';
    const sim = await SimulatedRun.begin(world, { ...FIRST, kind: 'update', holds: true });
    assert.equal((await sim.lead()).pause?.reason, 'pve1 is drained. Update it yourself, and then resume.');
    world.reboot(world.node('pve1'));
    world.pass(5);
    assert.equal((await sim.resume()).pause?.reason, 'pve2 is drained. Perform your maintenance, and then resume.');
    assert.equal((await sim.resume()).outcome?.kind, 'done');
    assert.deepEqual([reboots(world), world.breaches], [[1, 1, 0], []]);
  });

  test('leaves a standby that somebody else has set', async () => {
    const world = cluster({ hasHa: true });
    world.node('pve1').inStandby = true;
    await endsWell(await SimulatedRun.begin(world, { nodes: ['pve1'] }));
    assert.deepEqual([world.node('pve1').inStandby, places(world)], [true, ['running on pve1']]);
  });

  test('ends after a second abort, and names what it could not take back', async () => {
    const world = cluster({ hasCeph: true });
    const sim = await SimulatedRun.begin(world, { ...FIRST, holds: true });
    await sim.lead();
    sim.defect = () => ({ act: () => Promise.reject(new Error('no way')) });
    sim.killLeader();
    assert.match((await sim.abort().lead()).pause?.reason ?? '', /Unset Ceph's noout for pve1" failed/);
    const { notes, outcome } = await sim.abort().lead();
    assert.equal(outcome?.kind, 'aborted');
    assert.match(notes.join(' '), /noout.*out of standby.*back to pve1.*VM 100 stays on pve2\.$/);
  });

  test('refuses a choice that its pause does not offer', async () => {
    const sim = await SimulatedRun.begin(cluster(), FIRST);
    const none = { copyDisks: [], shutDown: [], leave: [], accepts: false, skipsNode: false };
    assert.deepEqual(resumed(sim.run, none), err('the rolling update or reboot is not paused'));
    sim.mishap = 'fails';
    const run = await sim.lead();
    assert.deepEqual(
      resumed(run, { ...none, leave: ['100'] }),
      err('the choice "leave" is not available at this point'),
    );
    assert.deepEqual(
      resumed(run, { ...none, shutDown: ['7'] }),
      err('the selected action applies only to 100, not to 7'),
    );
    assert.deepEqual(
      resumed(run, { ...none, accepts: true }),
      err('the operation is paused, but not for a problem that can be accepted'),
    );
  });
});

describe('a cluster without our agent', () => {
  test('goes on while its nodes differ in the versions that the run updates', async () => {
    const sim = await SimulatedRun.begin(cluster(), { kind: 'update' });
    sim.world.findings = (['mixed-proxmox', 'mixed-pacemaker'] as const).map((id) =>
      finding(id, 'warning', 'They differ.'),
    );
    await endsWell(sim);
  });

  test('starts Pacemaker where the boot does not, also during an abort', async () => {
    for (const aborts of [false, true]) {
      const world = cluster({ hasHa: true });
      world.node('pve1').autostart = 'disabled';
      const sim = await SimulatedRun.begin(world, FIRST);
      sim.beforeStep = () => void (aborts && sim.run.turn?.phase === 'return' && sim.run.abort === null && sim.abort());
      assert.equal((await sim.lead()).outcome?.kind, aborts ? 'aborted' : 'done');
      assert.deepEqual(
        [world.actions.filter(({ kind }) => kind === 'start-services'), places(world)],
        [[{ kind: 'start-services', node: 'pve1' }], ['running on pve1']],
      );
    }
  });
});
