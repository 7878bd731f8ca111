/** The page High availability on Pacemaker asks a node only after its observation has shown a change. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { ObservedFleet } from '../../../electron/host/drivers/adopted/members.ts';
import { pacemakerHa, readHaPage } from '../../../electron/host/drivers/pacemaker/ha.ts';
import { facts, pacemaker } from './recorded-cluster.ts';

const fixture = (name: string): string =>
  readFileSync(join(import.meta.dirname, `../../fixtures/pacemaker/mixed-${name}.xml`), 'utf8');

function watchedCluster() {
  const state = { calls: 0, monitor: fixture('monitor'), adopted: facts('db1', pacemaker(), undefined, 1000) };
  const exec = () => {
    state.calls += 1;
    return Promise.resolve({ code: 0, stdout: `${fixture('cib')}\f${state.monitor}`, stderr: '' });
  };
  const fleet: ObservedFleet = {
    cluster: () => assert.fail('a member is reachable'),
    adoptedMembers: () => [{ id: 'db1', entry: { name: 'db1' }, adopted: state.adopted, ssh: { exec }, watcher: null }],
  };
  const pause = (): void => {
    state.monitor = state.monitor.replace('maintenance-mode="false"', 'maintenance-mode="true"');
  };
  return { state, fleet, pause, isPaused: async () => (await readHaPage(fleet, 'c')).isPaused };
}

test('an open page asks again when the watcher has read Pacemaker again', async () => {
  const { isPaused, pause, state } = watchedCluster();
  assert.deepEqual([await isPaused(), await isPaused(), state.calls], [false, false, 1]);
  pause();
  state.adopted = facts('db1', pacemaker(), undefined, 2000);
  assert.deepEqual([await isPaused(), await isPaused(), state.calls], [true, true, 2]);
});

test('the page shows at once what a procedure has read', async () => {
  const { fleet, isPaused, pause } = watchedCluster();
  await isPaused();
  pause();
  await pacemakerHa(fleet, 'c');
  assert.equal(await isPaused(), true);
});

test('no answer is kept while the observation cannot read Pacemaker', async () => {
  const { isPaused, state } = watchedCluster();
  state.adopted = facts('db1', { ...pacemaker(), monitor: { kind: 'late' } });
  await isPaused();
  await isPaused();
  assert.equal(state.calls, 2);
});
