/** Tests that a run answers for all that ran: its comparison, its gates, its waits, and nodes that die. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ok } from '../../../agent/core/result.ts';
import type { SeenCluster } from '../../../agent/core/rolling/facts.ts';
import { ledgerOf, lostIn } from '../../../agent/core/rolling/ledger.ts';
import { expectedAway, type Run } from '../../../agent/core/rolling/run.ts';
import { chooseMark, nodeWords, planText, runText } from '../../../agent/core/rolling/words.ts';
import { planOf, SimulatedRun } from './runs.ts';
import { World, type Shape } from './world.ts';

function cluster(shape: Partial<Shape> = {}): World {
  const world = new World({ nodes: 3, ...shape });
  world.add(100, 'pve1');
  return world;
}

const FIRST = { nodes: ['pve1'] };
const reboots = ({ nodes }: World): number => nodes.reduce((sum, node) => sum + node.reboots, 0);
const places = ({ guests }: World): string[] => guests.map(({ node, state }) => `${state} on ${node}`);
const reasonOf = async (run: Promise<Run>): Promise<string> => (await run).pause?.reason ?? 'it has not paused';

function once(sim: SimulatedRun, isDue: () => boolean, happen: () => unknown): void {
  sim.beforeStep = () => {
    if (!isDue()) return;
    sim.beforeStep = () => undefined;
    happen();
  };
}

type Resource = NonNullable<SeenCluster['ha'] & { ok: true }>['value']['resources'][number];

/** HA lists this resource too. */
function withResource(sim: SimulatedRun, now: () => Partial<Resource>): void {
  sim.defect = ({ look }) => ({
    look: async () => {
      const seen = await look();
      const resources = [{ id: 'db', vmid: null, state: 'running', nodes: [], ...now() }];
      return { ...seen, ha: seen.ha?.ok === true ? ok({ ...seen.ha.value, resources }) : seen.ha };
    },
  });
}

describe('the comparison', () => {
  test('pauses before the reboot for a moved resource that does not start, with the reason of HA', async () => {
    const world = cluster({ hasHa: true });
    const sim = await SimulatedRun.begin(world, FIRST);
    const failed = { state: 'failed', failures: [{ node: 'pve2', operation: 'start', reason: 'no such device' }] };
    withResource(sim, () => (world.node('pve1').inStandby ? failed : { nodes: ['pve1'] }));
    assert.equal(
      await reasonOf(sim.lead()),
      'db runs nowhere, and ran on pve1. Its start has failed on pve2: no such device.',
    );
    assert.deepEqual([reboots(world), world.nowS < 30], [0, true]);
    assert.equal((await sim.resume({ accepts: true })).outcome?.kind, 'done');
  });

  test('knows roles and clones, and excuses only the copy on the node in turn', async () => {
    const during = async (state: Partial<Resource>, shutDown: string[] = []): Promise<string> => {
      const world = cluster({ hasHa: true });
      const sim = await SimulatedRun.begin(world, FIRST);
      sim.run = { ...sim.run, shutDown };
      withResource(sim, () =>
        world.node('pve1').inStandby ? state : { nodes: ['pve1', 'pve2', 'pve3'], promotedOn: ['pve1'] },
      );
      return (await sim.lead()).pause?.reason ?? 'done';
    };
    const nodes = ['pve2', 'pve3'];
    assert.equal(await during({ nodes, promotedOn: ['pve3'] }), 'done');
    assert.equal(await during({ nodes }), 'db is promoted nowhere, and was promoted on pve1.');
    assert.equal(await during({ nodes }, ['db']), 'done');
    assert.match(
      await during({ nodes: ['pve3'], promotedOn: ['pve3'] }),
      /^db runs only on pve3, and ran on pve1, pve2/,
    );
  });

  test('does not call a run done while a guest of another node is off, and names it in the result', async () => {
    const world = cluster();
    const other = world.add(101, 'pve3', { failure: 'its disk is full' });
    const sim = await SimulatedRun.begin(world, FIRST);
    once(
      sim,
      () => sim.run.turn?.phase === 'home',
      () => (other.state = 'off'),
    );
    assert.equal(await reasonOf(sim.lead()), 'VM 101 is not running on pve3. its disk is full.');
    const { ledger, notes } = await sim.resume({ accepts: true });
    assert.deepEqual([notes.length, ledger?.strays], [1, [{ vmid: 101, name: 'VM 101', home: 'pve3' }]]);
  });

  test('misses a daemon of Ceph on another node, though Ceph is clean without it', async () => {
    const world = cluster({ hasCeph: true });
    const sim = await SimulatedRun.begin(world, FIRST);
    once(
      sim,
      () => sim.run.turn?.phase === 'empty',
      () => (world.node('pve3').isOsdDown = true),
    );
    assert.deepEqual([await reasonOf(sim.lead()), reboots(world)], ["Ceph's osd.3 is down.", 0]);
    const lost = [{ key: 'ceph:osd.3', kind: 'ceph', id: 'osd.3' }];
    assert.deepEqual(lostIn(sim.run), lost);
    const ended = await sim.resume({ accepts: true });
    assert.deepEqual([ended.outcome?.kind, ended.notes, lostIn(ended)], ['done', ["Ceph's osd.3 is down."], lost]);
  });

  for (const choice of ['abort', 'shut-down'])
    test(`starts a container at home that did not start on its target: ${choice}`, async () => {
      const world = new World({ nodes: 3 });
      const guest = world.add(100, 'pve1', { kind: 'container' });
      const sim = await SimulatedRun.begin(world, FIRST);
      once(
        sim,
        () => guest.node !== 'pve1',
        () => (guest.state = 'off'),
      );
      assert.equal(await reasonOf(sim.lead()), 'CT 100 is not running on pve2.');
      const { notes } = await (choice === 'abort' ? sim.abort().lead() : sim.resume({ shutDown: ['100'] }));
      assert.deepEqual([notes, places(world), reboots(world)], [[], ['running on pve1'], choice === 'abort' ? 0 : 1]);
    });

  test('stops and starts in the order of startup, with its delays, and tells the result', async () => {
    const world = cluster();
    for (const [vmid, order, up] of [
      [101, null, 0],
      [102, 2, 0],
      [103, 1, 90],
    ] as const)
      world.add(vmid, 'pve1', { startup: { order, up } });
    const sim = await SimulatedRun.begin(world, { ...FIRST, kind: 'update', shutDown: ['101', '102', '103'] });
    const startedS = new Map<number, number>();
    sim.beforeStep = () => {
      const last = world.actions.at(-1);
      if (last?.kind === 'start' && !startedS.has(last.vmid)) startedS.set(last.vmid, world.nowS);
    };
    const text = runText(await sim.lead());
    const stopped = world.actions.flatMap((action) => (action.kind === 'shut-down' ? action.vmid : []));
    assert.deepEqual(
      [stopped, [...startedS.keys()]],
      [
        [101, 102, 103],
        [103, 102, 101],
      ],
    );
    assert.ok((startedS.get(102) ?? 0) - (startedS.get(103) ?? 0) >= 90);
    assert.match(
      text,
      /It took 3 min\.\n +pve1: 3 min, 3 packages\n +VM 100: 2 moves, no downtime seen\n +VM 101: down for up to 3 min\n/,
    );
  });
});

describe('a gate', () => {
  const syncing = (outOfSyncKib: number) => ({
    drbd: [{ name: 'r0', peers: [{ name: 'pve2', replication: 'SyncSource', disk: 'Inconsistent', outOfSyncKib }] }],
  });

  test('waits as long as DRBD gets on, and pauses when its number only changes', async () => {
    for (const getsOn of [true, false]) {
      const world = cluster();
      const sim = await SimulatedRun.begin(world, FIRST);
      const leftKib = (): number => (getsOn ? 1000 - world.nowS : 5000 + world.nowS) * 1024;
      sim.beforeStep = () => void (world.node('pve1').work = leftKib() > 0 ? syncing(leftKib()) : {});
      const { outcome, pause } = await sim.lead();
      if (getsOn) assert.deepEqual([outcome?.kind, world.nowS > 1000], ['done', true]);
      else
        assert.deepEqual(
          [/^DRBD is resync.*not making progress\.$/.test(pause?.reason ?? ''), world.actions],
          [true, []],
        );
    }
  });

  test('is asked again between the last migration and the standby', async () => {
    const world = cluster();
    const sim = await SimulatedRun.begin(world, FIRST);
    once(
      sim,
      () => world.actions.length > 0,
      () => (world.node('pve1').work = syncing(1)),
    );
    assert.deepEqual([(await sim.lead()).pause?.kind, world.node('pve1').inStandby], ['overdue', false]);
  });

  test('pauses for a reason whose number changes, and for work that never ends', async () => {
    const world = cluster();
    const sim = await SimulatedRun.begin(world, FIRST);
    sim.defect = () => ({ ask: () => Promise.reject(new Error(`no answer at ${world.nowS} s`)) });
    assert.match(await reasonOf(sim.lead()), /^no answer at 6\d s/);
    const busy = await SimulatedRun.begin(cluster(), FIRST);
    busy.world.add(101, 'pve1', { busyWith: 'backup' });
    assert.equal(await reasonOf(busy.lead()), 'VM 101 is busy (backup). Maintenance is not making progress.');
  });

  test('lets an update remove only what the person has named, also after the refresh', async () => {
    const world = cluster();
    const request = { ...FIRST, kind: 'update' } as const;
    world.node('pve1').removals = ['old-tool'];
    const plan = await planOf(world, request);
    assert.equal(plan.isPossible, false);
    assert.match(
      planText(plan),
      /^These need your confirmation:\n.*remove old-tool from pve1.*\n.*--accept remove:old-tool\n\n/,
    );
    const sim = await SimulatedRun.begin(world, { ...request, accepts: ['remove:old-tool'] });
    once(
      sim,
      () => world.actions.length > 0,
      () => world.node('pve1').removals.push('ceph-osd'),
    );
    assert.match(await reasonOf(sim.lead()), /^The update would remove ceph-osd from pve1\. A missing/);
    assert.equal(world.actions.length, 1);
    assert.equal((await sim.resume({ accepts: true })).outcome?.kind, 'done');
  });

  test('asks once about a repository that fails on all nodes, before anything moves', async () => {
    const sim = await SimulatedRun.begin(cluster(), { kind: 'update' });
    const problems = ['http://vendor failed: 404 Not Found.'];
    sim.beforeStep = () => {
      for (const { kind, node } of sim.world.actions)
        if (kind === 'refresh')
          sim.world.node(node).repositories = problems.map((sentence) => ({ address: 'http://vendor', sentence }));
    };
    const { pause } = await sim.lead();
    assert.deepEqual(
      [pause?.reason, pause?.faults, sim.world.actions.map(({ kind }) => kind)],
      [`On pve2, ${problems[0]}`, ['repository:http://vendor'], ['refresh']],
    );
    const plan = await planOf(sim.world, { kind: 'update' });
    assert.deepEqual(
      [plan.isPossible, /On pve2, http.*after the package lists are refreshed/.test(planText(plan))],
      [true, true],
    );
    const { notes, outcome } = await sim.resume({ accepts: true });
    assert.deepEqual(
      [outcome?.kind, notes],
      ['done', ['pve2', 'pve3', 'pve1'].map((one) => `On ${one}, ${problems[0]}`)],
    );
  });

  test('names a stale lock in the plan, and such a lock keeps no other guest off in an abort', async () => {
    const world = cluster();
    const lock = (vmid: number): void => {
      Object.assign(world.guests.find((one) => one.vmid === vmid) ?? {}, { busyWith: 'snapshot-delete' });
      world.node('pve1').work = { locks: [{ vmid, lock: 'snapshot-delete', tool: 'qm' }] };
    };
    world.add(101, 'pve1', { state: 'off' });
    for (const vmid of [102, 103]) world.add(vmid, 'pve1');
    lock(101);
    assert.match(planText(await planOf(world, FIRST)), /on pve1: "qm unlock 101"\.\n.*--accept lock:101/);
    const sim = await SimulatedRun.begin(world, {
      ...FIRST,
      holds: true,
      shutDown: ['102', '103'],
      accepts: ['lock:101'],
    });
    assert.equal((await sim.lead()).pause?.kind, 'planned');
    lock(102);
    assert.match(await reasonOf(sim.abort().lead()), /"qm unlock 102"/);
    assert.deepEqual(places(world), ['running on pve1', 'off on pve1', 'off on pve1', 'running on pve1']);
  });

  test('repeats a replication that the reboot has broken', async () => {
    const world = cluster();
    const sim = await SimulatedRun.begin(world, FIRST);
    const job = { id: '200-0', vmid: 200, from: 'pve2', to: 'pve1', ticks: null, error: 'no route to host' };
    const mends = () => world.actions.filter(({ kind }) => kind === 'mend');
    sim.beforeStep = () => {
      const isBroken = reboots(world) > 0 && mends().length === 0;
      world.node('pve1').work = { replication: { jobs: isBroken ? [job] : [], doubts: [] } };
    };
    assert.equal((await sim.lead()).outcome?.kind, 'done');
    assert.deepEqual(mends(), [{ kind: 'mend', node: 'pve2', command: ['pvesr', 'schedule-now', '200-0'] }]);
  });

  test('names a replica in the result that stays old', async () => {
    const world = cluster();
    const sim = await SimulatedRun.begin(world, FIRST);
    const job = { id: '200-0', vmid: 200, from: 'pve2', to: 'pve1', ticks: null, error: 'pool is full' };
    once(
      sim,
      () => reboots(world) > 0,
      () => (world.node('pve1').work = { replication: { jobs: [job], doubts: [] } }),
    );
    assert.match(await reasonOf(sim.lead()), /pool is full/);
    const ended = await sim.resume({ accepts: true });
    assert.match(ended.notes.join('\n'), /^The replica of guest 200 on pve1 is out of date.*pool is full\.$/);
    assert.deepEqual(lostIn(ended), [{ key: 'replica:200-0', kind: 'replica', id: '200-0' }]);
  });

  test('starts a Pacemaker that its update has stopped, also in an abort', async () => {
    for (const aborts of [false, true]) {
      const world = cluster({ hasHa: true });
      const sim = await SimulatedRun.begin(world, { ...FIRST, kind: 'update' });
      once(
        sim,
        () => world.node('pve1').updates.size > 0,
        () => {
          world.node('pve1').autostart = 'not-started';
          if (aborts) sim.abort();
        },
      );
      assert.deepEqual(
        [(await sim.lead()).outcome?.kind, places(world)],
        [aborts ? 'aborted' : 'done', ['running on pve1']],
      );
    }
  });
});

describe('a node that dies at any step', () => {
  for (const name of ['pve1', 'pve2'])
    for (const isBackAtOnce of [false, true])
      test(`${name}${isBackAtOnce ? ', back at once,' : ''} pauses the run, which then goes on or is aborted`, async () => {
        for (let step = 1; ; step++) {
          const world = cluster();
          const sim = await SimulatedRun.begin(world, { ...FIRST, kind: 'update' });
          const crash = { atS: -1, actions: 0 };
          once(
            sim,
            () => sim.steps === step && sim.run.turn !== null && expectedAway(sim.run) !== name,
            () => {
              world.crash(world.node(name));
              if (isBackAtOnce) world.boot(world.node(name));
              Object.assign(crash, { atS: world.nowS, actions: world.actions.length });
            },
          );
          const { pause } = await sim.lead();
          if (step >= sim.steps) return assert.ok(step > 15);
          if (crash.atS < 0) continue;
          assert.match(
            pause?.reason ?? '',
            new RegExp(`^${name} (went offline|rebooted) unexpectedly`),
            `step ${step}`,
          );
          assert.equal(world.actions.length, crash.actions);
          if (!isBackAtOnce) world.boot(world.node(name));
          world.pass(30);
          for (const guest of world.guests) guest.state = 'running';
          let run = await (step % 2 === 0 ? sim.resume() : sim.abort().lead());
          if (run.pause?.kind === 'update-failed') run = await sim.resume();
          const isHalfUpdated = [...world.node('pve1').updates.values()].at(-1) === 'failed';
          assert.deepEqual(
            [run.pause, run.notes, places(world), world.node('pve1').inStandby],
            [null, isHalfUpdated ? ['The update of pve1 failed. dpkg has failed.'] : [], ['running on pve1'], false],
            `step ${step}`,
          );
        }
      });

  test('after its turn is asked nothing by an abort, which names it and takes its check mark away', async () => {
    const world = cluster();
    const sim = await SimulatedRun.begin(world, { nodes: ['pve1', 'pve2'] });
    once(
      sim,
      () => sim.run.turn?.node === 'pve2',
      () => world.crash(world.node('pve1')),
    );
    assert.match(await reasonOf(sim.lead()), /^pve1 went offline/);
    const asked: string[] = [];
    sim.killLeader();
    // A question to a dead node takes as long as the timeouts of SSH.
    sim.defect = ({ ask }) => ({ ask: (question) => (asked.push(question.node), ask(question)) });
    assert.match(runText(sim.abort().run), /Maintenance is being aborted\. Checking what to restore on pve2/);
    const run = await sim.lead();
    assert.deepEqual([run.outcome?.kind, asked.includes('pve1')], ['aborted', false]);
    assert.ok(run.notes.includes('pve1 is offline.'), runText(run));
    const done = run.nodes[0] ?? assert.fail();
    const bare = { ...run, ledger: { ...ledgerOf(run), strays: [] } };
    assert.deepEqual([chooseMark(bare, done, []), chooseMark(bare, done, ['pve1'])], ['done', 'lacking']);
    assert.equal(nodeWords(bare, done, ['pve1']), 'done, and is offline now');
  });

  test('holds up no abort, whose result names the guest that it has taken with it', async () => {
    const world = cluster();
    const sim = await SimulatedRun.begin(world, FIRST);
    once(
      sim,
      () => world.node('pve1').inStandby,
      () => world.crash(world.node('pve2')),
    );
    await sim.lead();
    const text = runText(await sim.abort().lead());
    assert.match(
      text,
      /pve1 +skipped, and is missing a guest\n[^]*unknown whether VM 100 is running on pve2\.\nNote: VM 100 stays on pve2\./,
    );
    assert.ok(world.nowS < 60);
  });
});

test('the plan says once that no other node may fail', async () => {
  assert.equal(planText(await planOf(cluster())).match(/cannot tolerate another node failure/g)?.length, 1);
});

describe('the result of a run', () => {
  async function resultWith(kind: 'moves' | 'migrates' | 'restarts'): Promise<string> {
    const world = cluster({ hasHa: true });
    world.services.push({ id: 'address', node: 'pve1', onlyOn: null }, { id: 'web', node: 'pve2', onlyOn: null });
    const ask = world.ask.bind(world);
    const effect = {
      resource: kind === 'restarts' ? 'web' : 'address',
      when: 'begin',
      kind,
      node: 'pve1',
      to: 'pve2',
    } as const;
    world.ask = (question) => (question.kind === 'forecast' ? ok({ choices: [], effects: [effect] }) : ask(question));
    return runText(await (await SimulatedRun.begin(world, { ...FIRST, shutDown: ['web'] })).lead());
  }

  test('says that HA has stopped and started a service, although no look has seen that', async () => {
    assert.match(await resultWith('moves'), /address: \d moves?, stopped and started, downtime not measured\n/);
  });

  test('has "no downtime seen" only for a service that HA has migrated live', async () => {
    assert.match(await resultWith('migrates'), /address: \d moves?, no downtime seen\n/);
    assert.match(await resultWith('restarts'), /address: \d moves?, downtime not measured\n/);
  });

  test('lists a service that HA has restarted in its place', async () => {
    assert.match(await resultWith('restarts'), /web: stopped and started, downtime not measured\n/);
  });
});
