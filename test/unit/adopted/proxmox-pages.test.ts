/** The pages Guests and High availability on Proxmox VE agree with the observations, and call pvesh only after a change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hostnameOf } from '../../../agent/core/health/observation/observation.ts';
import type { ObservedFleet } from '../../../electron/host/drivers/adopted/members.ts';
import { readGuestsPage, readHaPage } from '../../../electron/host/drivers/proxmox/pages.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import type { HostReading } from '../../../electron/host/read-host/host-reading.ts';
import { withCapabilities } from '../../e2e/invented-clusters.ts';
import { facts, NAMES, proxmox, reportOf } from './recorded-cluster.ts';
import { listedGuest } from './recorded-proxmox.ts';

/** The app is connected to db1 and db2. pvesh lists vm:100 on db1, and vm:300 on db3. */
function watchedCluster() {
  const state = { calls: 0, status: 'running', checksum: '1', rrd: '', scene: { guests: 'vm:100', state: 'started' } };
  const exec = (script: string) => {
    const guests = JSON.stringify([
      listedGuest('vm:100', 'db1', state.status),
      listedGuest('vm:300', 'db3', 'running'),
    ]);
    const service = { type: 'service', sid: 'vm:100', node: 'db1', crm_state: state.scene.state };
    const isPvesh = script.includes('pvesh');
    state.calls += Number(isPvesh);
    const listed = script.includes('/cluster/ha/') ? `0\f${guests}\f${JSON.stringify([service])}` : guests;
    const stdout = isPvesh ? listed : `\fchecksums\n${state.checksum} 9 .vmlist\n\f.rrd\n${state.rrd}\farp\n`;
    return Promise.resolve({ code: 0, stdout, stderr: '' });
  };
  const observe = (): HostReading[] =>
    NAMES.slice(0, 2).map((name) => facts(name, proxmox({ ...state.scene, ...(name !== 'db1' && { guests: '' }) })));
  const fleet: ObservedFleet = {
    cluster: () =>
      withCapabilities(
        clusterView(
          'c',
          'c',
          observe().map((host) => reportOf(hostnameOf(host.observation), host)),
          [],
          null,
          0,
        ) ?? assert.fail(),
      ),
    adoptedMembers: () =>
      observe().map((adopted) => ({
        id: hostnameOf(adopted.observation),
        entry: { name: hostnameOf(adopted.observation) },
        adopted,
        ssh: { exec },
        watcher: null,
      })),
  };
  const guests = async (): Promise<string[]> =>
    (await readGuestsPage(fleet, 'c')).map(({ cpu, state: now, vmid }) => `${vmid} ${now} ${cpu}`);
  const resource = async () => (await readHaPage(fleet, 'c')).resources[0]?.state;
  return { state, guests, resource };
}

test('a guest runs when its node has its process, whatever pvestatd has last reported', async () => {
  const { guests, state } = watchedCluster();
  assert.deepEqual(await guests(), ['100 running 0.07', '300 running 0.07']);
  state.scene.guests = '';
  assert.deepEqual(await guests(), ['100 off null', '300 running 0.07']);
  Object.assign(state, { status: 'stopped', scene: { guests: 'vm:100' } });
  assert.equal((await guests())[0], '100 running null');
  state.status = 'paused';
  assert.equal((await guests())[0], '100 paused 0.07');
});

test('an open page calls pvesh twice after a change, and takes the usage from .rrd', async () => {
  const { guests, state } = watchedCluster();
  const callsOfPolls = async (): Promise<number> => {
    state.calls = 0;
    for (let poll = 0; poll < 5; poll += 1) await guests();
    return state.calls;
  };
  // The lines are written by hand after update_qemu_status in PVE/Service/pvestatd.pm, for versions 8 and 9.
  const rrd = (status: string, cpu: number): string =>
    `pve2.3-vm/100:60:web:running:0:1700000000:4:${cpu}:4096:1024\npve-vm-9.0/300:60:db:${status}:0:1700000000:4:${cpu}:4096:1024\n`;
  state.rrd = rrd('running', 0.1);
  assert.equal(await callsOfPolls(), 2);
  state.rrd = rrd('running', 0.5);
  assert.deepEqual([await callsOfPolls(), await guests()], [0, ['100 running 0.5', '300 running 0.5']]);
  for (const change of [{ rrd: rrd('stopped', 0) }, { checksum: '2' }, { scene: { guests: '' } }]) {
    Object.assign(state, change);
    assert.equal(await callsOfPolls(), 2, JSON.stringify(change));
  }
});

test('the HA page follows the status of the manager in the observation', async () => {
  const { resource, state } = watchedCluster();
  assert.deepEqual(
    [await resource(), await resource(), await resource(), state.calls],
    ['running', 'running', 'running', 2],
  );
  state.scene.state = 'error';
  assert.equal(await resource(), 'blocked');
});

test('the HA page does not show a guest as running that has no process', async () => {
  const { resource, state } = watchedCluster();
  state.scene.guests = '';
  assert.equal(await resource(), 'stopped');
});
