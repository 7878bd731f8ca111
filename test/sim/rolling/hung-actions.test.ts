/** Tests a living leader whose action does not end, and a node that dies in the middle of a step. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '../../../agent/core/result.ts';
import { REQUEST, SimulatedRun } from './runs.ts';
import { World } from './world.ts';

const LIMIT_S = 8 * REQUEST.patienceS;

/** The first migration hangs. `progress` is the measure that its node reports. */
async function hanging(progress: (nowS: number) => number = () => 0) {
  const world = new World({ nodes: 3 });
  world.add(100, 'pve1');
  const sim = await SimulatedRun.begin(world, { nodes: ['pve1'] });
  sim.defect = ({ act, look }) => ({
    act: (action, run) => {
      if (world.actions.length > 0) return act(action, run);
      world.actions.push(action);
      world.node('pve1').isActing = true;
      return new Promise(() => undefined);
    },
    look: async () => {
      const seen = await look();
      const actionProgress = progress(world.nowS);
      const nodes = [...seen.nodes].map(
        ([name, own]) => [name, own.ok ? ok({ ...own.value, actionProgress }) : own] as const,
      );
      return { ...seen, nodes: new Map(nodes) };
    },
  });
  return { sim, world };
}

test('an action without progress pauses the run, which goes on once the node is free', async () => {
  const { sim, world } = await hanging();
  const { pause } = await sim.lead();
  assert.equal(pause?.reason, '"Migrate VM 100 to pve2" has not finished. Maintenance is not making progress.');
  assert.ok(world.nowS >= LIMIT_S && world.nowS < LIMIT_S + 20, `${world.nowS} s`);
  assert.match((await sim.resume()).pause?.reason ?? '', /^pve1 is still working on the previous step/);
  world.node('pve1').isActing = false;
  assert.deepEqual([(await sim.resume()).outcome?.kind, world.breaches], ['done', []]);
});

test('the time counts from its last progress', async () => {
  const { sim, world } = await hanging((nowS) => Math.min(nowS, 3 * LIMIT_S));
  assert.equal((await sim.lead()).pause?.kind, 'overdue');
  assert.equal(Math.round(world.nowS / LIMIT_S), 4);
});

test('the crash of a third node pauses the run while the action still runs', async () => {
  const { sim, world } = await hanging();
  sim.duringAction = () => world.crash(world.node('pve3'));
  assert.match((await sim.lead()).pause?.reason ?? '', /^pve3 went offline/);
  assert.ok(world.nowS <= 20, `${world.nowS} s`);
});

test('an abort waits for the action, and a second one does not', async () => {
  const { sim, world } = await hanging();
  sim.duringAction = () => void ([50, 100].includes(world.nowS) && sim.abort());
  const { outcome } = await sim.lead();
  assert.deepEqual([outcome?.kind, world.nowS, world.actions.length, world.breaches], ['aborted', 100, 1, []]);
});

for (const during of ['question', 'action'])
  test(`a node that dies during ${during === 'action' ? 'an' : 'a'} ${during} is named as the cause, and no guest is`, async () => {
    const world = new World({ nodes: 2 });
    world.add(100, 'pve1');
    const sim = await SimulatedRun.begin(world, { nodes: ['pve1'] });
    const dies = (): Promise<never> => (
      world.crash(world.node('pve2')),
      Promise.reject(new Error('SSH has timed out'))
    );
    sim.defect = ({ ask }) =>
      during === 'action'
        ? { act: dies }
        : { ask: (question) => (question.kind === 'migration' ? dies() : ask(question)) };
    const { pause } = await sim.lead();
    assert.deepEqual(
      [pause?.reason, pause?.choices],
      ['pve2 went offline unexpectedly.', ['resume', 'skip-node', 'abort']],
    );
  });

test('a guest whose target has crashed comes home only after that node has started it', async () => {
  const world = new World({ nodes: 3 });
  const guest = world.add(100, 'pve1', { onBoot: true });
  const sim = await SimulatedRun.begin(world, { nodes: ['pve1'] });
  sim.beforeStep = () => void (sim.run.turn?.phase === 'home' && world.crash(world.node('pve2')));
  assert.match((await sim.lead()).pause?.reason ?? '', /^pve2 went offline/);
  sim.beforeStep = () => undefined;
  Object.assign(world.node('pve2'), { isUp: true, isStarting: true });
  world.after(30, () => {
    world.node('pve2').isStarting = false;
    if (guest.node === 'pve2') guest.state = 'running';
  });
  const { notes, outcome } = await sim.resume();
  assert.deepEqual([outcome?.kind, notes, guest.state, guest.node], ['done', [], 'running', 'pve1']);
});

for (const isInHa of [true, false])
  test(`a machine that HA ignores ${isInHa ? 'since its node died in its shutdown goes back to HA' : 'by choice stays so'}`, async () => {
    const world = new World({ nodes: 3, hasHa: true });
    const ignored = { ha: null, backToHa: ['ha-manager', 'set', 'vm:100', '--state', 'started'] };
    const ha = { id: 'vm:100', isRuled: false, prefers: null };
    const guest = world.add(100, 'pve1', isInHa ? { ha } : ignored);
    const sim = await SimulatedRun.begin(world, { nodes: ['pve1'], shutDown: ['100'] });
    sim.defect = ({ act }) => ({
      act: async (action, run) => {
        if (action.kind === 'mend') delete Object.assign(guest, { ha }).backToHa;
        if (action.kind !== 'shut-down') return act(action, run);
        Object.assign(guest, ignored);
        world.crash(world.node('pve1'));
        return false;
      },
    });
    assert.match((await sim.lead()).pause?.reason ?? '', /^pve1 went offline/);
    assert.equal((await sim.abort().lead()).outcome?.kind, 'aborted');
    assert.deepEqual(world.actions, isInHa ? [{ kind: 'mend', node: 'pve2', command: ignored.backToHa }] : []);
  });
