/** The list of guests of the Proxmox VE demo, as the driver reads it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedCluster } from '../../../electron/demo/proxmox/cluster.ts';
import { formatResources } from '../../../electron/demo/proxmox/pve-answers.ts';
import { readResources } from '../../../electron/host/drivers/proxmox/guests.ts';

test('the guests of a failed node keep the state that it last reported, until it or HA runs them again', () => {
  const cluster = new SimulatedCluster(0);
  const failed = cluster.server(cluster.guests.find(({ isHa }) => !isHa)?.node ?? '');
  const survivor = cluster.servers.find((server) => server !== failed) ?? assert.fail();
  const own = cluster.guests.filter(({ node }) => node === failed.name);
  const [plain = assert.fail(), managed = assert.fail()] = [false, true].map((isHa) =>
    own.find((guest) => guest.isHa === isHa),
  );
  const stopped = cluster.guests.find((guest) => !own.includes(guest)) ?? assert.fail();
  const listAfter = (seconds: number): string[] => {
    cluster.advance(cluster.nowMs + seconds * 1000);
    const listed = readResources(
      formatResources(cluster, survivor),
      new Set(failed.bootMs === null ? [failed.name] : []),
    );
    return [plain, managed, stopped].map(({ vmid }) => {
      const { detail, state } = listed.find((guest) => guest.vmid === vmid) ?? assert.fail();
      return detail?.replace(`${failed.name} is not responding. `, '') ?? state;
    });
  };
  Object.assign(stopped, { node: failed.name, isStopped: true, isRunning: false });
  cluster.powerOff(failed);
  assert.deepEqual(listAfter(5), ['Last known: running.', 'Last known: running.', 'Last known: stopped.']);
  assert.deepEqual(listAfter(130).slice(0, 2), ['Last known: running.', 'running']);
  plain.isStopped = true;
  cluster.boot(failed);
  assert.deepEqual(listAfter(5), ['off', 'running', 'off']);
});
