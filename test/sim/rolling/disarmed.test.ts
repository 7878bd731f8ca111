/** While HA is disarmed, Proxmox VE kills its guests at a shutdown. A run must then take no node down. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '../../../agent/core/result.ts';
import { planOf, SimulatedRun } from './runs.ts';
import { World } from './world.ts';

const REFUSAL = 'HA is disarmed, so it would neither migrate nor shut down its guests. Arm HA first.';

function cluster(isDisarmed: () => boolean): World {
  const world = new World({ nodes: 3, hasHa: true, keepsGuestsOff: false });
  world.add(100, 'pve1', { ha: { id: 'vm:100', isRuled: false, prefers: null } });
  const look = world.look.bind(world);
  world.look = () => {
    const { cluster: facts, ha, ...seen } = look();
    const state = ha?.ok === true ? ha.value : assert.fail();
    return { ...seen, cluster: { ...facts, hasMaintenanceMode: true }, ha: ok({ ...state, isPaused: isDisarmed() }) };
  };
  return world;
}

test('the plan refuses, also if the guests may be shut down', async () => {
  const plan = await planOf(
    cluster(() => true),
    { shutDown: ['all'] },
  );
  assert.deepEqual([plan.isPossible, plan.obstacles], [false, [REFUSAL]]);
});

test('a run reboots no node after HA was disarmed, at whichever step, and continues when it is armed', async () => {
  for (let step = 0; ; step++) {
    let isDisarmed = false;
    const world = cluster(() => isDisarmed);
    const node = world.node('pve1');
    const sim = await SimulatedRun.begin(world, { nodes: ['pve1'] });
    sim.beforeStep = () => void (isDisarmed ||= sim.steps === step && node.reboots === 0);
    const { pause } = await sim.lead();
    if (!isDisarmed) return assert.ok(step > 3, `the node was rebooted at step ${step}`);
    assert.equal(node.reboots, 0, `step ${step}`);
    assert.ok(pause?.reason.includes(REFUSAL), `step ${step}: ${pause?.reason}`);

    isDisarmed = false;
    assert.deepEqual([(await sim.resume()).outcome?.kind, node.reboots, world.breaches], ['done', 1, []]);
  }
});
