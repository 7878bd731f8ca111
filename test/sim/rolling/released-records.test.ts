/** Leads the open runs of released versions to their end. Their programs wrote the records, in this simulation. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Run } from '../../../agent/core/rolling/run.ts';
import { readStoredRun, storedText } from '../../../agent/core/rolling/stored.ts';
import { SimulatedRun } from './runs.ts';
import { NEW_FINDING, World } from './world.ts';

function released(name: string): Run {
  const text = readFileSync(new URL(`../../fixtures/formats/rolling-1/${name}.json`, import.meta.url), 'utf8');
  const stored = readStoredRun(text);
  const run = stored.ok ? stored.value : assert.fail(stored.error);
  assert.deepEqual(JSON.parse(storedText(run)), JSON.parse(text));
  return run;
}

function worldOf({ turn }: Run, boot: number): World {
  const world = new World({ nodes: 3, hasCeph: true });
  for (const { target, vmid } of turn?.guests ?? [])
    world.add(vmid, target ?? 'pve1', { state: target ? 'running' : 'off' });
  Object.assign(world.node('pve1'), { boot, inStandby: true, hasNoout: true });
  return world;
}

const places = ({ guests }: World): Set<string> => new Set(guests.map(({ node, state }) => `${state} on ${node}`));

test('a run that has paused for its node goes on', async () => {
  const run = released('rolling');
  const world = worldOf(run, 2);
  const { notes, outcome } = await new SimulatedRun(world, run).resume();
  assert.deepEqual(
    [outcome?.kind, notes, world.breaches, places(world)],
    ['done', [], [], new Set(['running on pve1'])],
  );
});

test('a second abort that has given an action up by its title tries that once more, and ends', async () => {
  const run = released('given-up');
  assert.deepEqual(run.abort?.givenUp, ["Unset Ceph's noout for pve1"]);
  const world = worldOf(run, 1);
  const sim = new SimulatedRun(world, run);
  let refusals = 0;
  sim.defect = ({ act }) => ({
    act: (action, now) =>
      action.kind === 'noout' ? Promise.reject(new Error(`no way ${++refusals}`)) : act(action, now),
  });
  const { outcome } = await sim.lead();
  assert.deepEqual([outcome?.kind, refusals, places(world)], ['aborted', 1, new Set(['running on pve1'])]);
});

test('no key of a new record is a sentence', async () => {
  const world = new World({ nodes: 3, hasCeph: true });
  world.add(100, 'pve1', { name: 'web' });
  world.findings.push(NEW_FINDING);
  world.node('pve1').removals = ['old-tool'];
  const request = { kind: 'update', nodes: ['pve1'], holds: true, accepts: ['remove:old-tool'] } as const;
  const sim = await SimulatedRun.begin(world, request);
  const keys = new Set<string>();
  sim.beforeStep = () => {
    const { abort, known, turn } = sim.run;
    for (const key of [...known, ...(abort?.givenUp ?? []), ...Object.keys(turn?.tries ?? {})]) keys.add(key);
  };
  await sim.lead();
  sim.defect = () => ({ act: () => Promise.reject(new Error('no way')) });
  sim.killLeader();
  const { abort } = await sim.abort().abort().lead();
  assert.equal(abort?.givenUp?.length, 3);
  assert.deepEqual(
    [...keys].filter((key) => !/^(\w+=\S+ ?)+$/.test(key)),
    ['warning mtu pve1', 'remove:old-tool'],
  );
});
