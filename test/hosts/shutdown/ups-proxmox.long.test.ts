/** Power outages on Proxmox VE with HA, with the manual's recipe for NUT. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';
import { findDoubleStarts } from '../run-log.ts';
import { Ups } from './ups.ts';

const INSTALL_HOOK = String.raw`printf '#!/bin/sh\nexec sleep 3600\n' > /root/hook && chmod +x /root/hook`;
const LIST_LOCKS = `grep -H '^lock:' /etc/pve/nodes/*/qemu-server/*.conf || true`;

describe('a UPS with Proxmox VE', { skip: whyNoHosts() }, () => {
  let cluster: PveCluster;
  let ups: Ups;

  const listRunning = async (): Promise<string[]> =>
    (await cluster.lab.readRuns()).flatMap(({ endMs, id, node }) => (endMs === null ? `${id} on ${node}` : [])).sort();

  async function startBackup(node: Host, vmid: number): Promise<void> {
    // The stand-in's backup lasts as long as its hook script. With the real vzdump, the transfer of the data does not end.
    await node.runOnConsole(
      cluster.hasRealManager
        ? `systemd-run vzdump ${vmid} --storage local`
        : `${INSTALL_HOOK} && systemd-run vzdump ${vmid} --script /root/hook`,
    );
    const isLocked = async (): Promise<boolean> => (await node.runOnConsole(LIST_LOCKS)).includes(`/${vmid}.conf`);
    await ups.waitUntil(`the backup locks guest ${vmid}`, isLocked);
  }

  /** After `outage` has begun it, every guest shuts down cleanly, and runs on its node again when the power returns. */
  async function cycle(outage: () => Promise<void>): Promise<void> {
    const [hp1] = cluster.nodes;
    const running = await listRunning();
    await outage();
    await ups.waitUntilOff();
    const killed = (await cluster.lab.readRuns()).filter(({ wasKilled }) => wasKilled);
    assert.deepEqual(killed, []);
    await ups.powerOn();
    assert.equal(await ups.waitForStart(), 0);
    assert.deepEqual(await listRunning(), running);
    await cluster.waitForHa();
    assert.doesNotMatch(await hp1.runOnConsole('ha-manager status'), /disarm|ignored|error/);
    assert.equal(await hp1.runOnConsole(LIST_LOCKS), '');
    assert.deepEqual(findDoubleStarts(await cluster.lab.readRuns()), []);
    assert.deepEqual(cluster.resets, []);
  }

  before(async () => {
    cluster = await PveCluster.up({ hasQnetd: true, hasShortHaRounds: true });
    const [hp1, hp2, hp3] = cluster.nodes;
    // With this policy, nodes that power off by themselves would hang.
    await hp1.runOnConsole(`echo 'ha: shutdown_policy=migrate' >> /etc/pve/datacenter.cfg`);
    [ups] = await Promise.all([
      Ups.install(cluster.lab, cluster.qnetd, cluster.nodes, 'virt'),
      cluster.addGuests([
        { vmid: 100, node: hp1, isHa: true },
        { vmid: 101, node: hp2, isHa: false },
        { vmid: 102, node: hp3, isHa: true },
        { vmid: 103, node: hp3, isHa: false },
      ]),
    ]);
    // QEMU itself takes part only in the backup of a VM that has a disk.
    if (cluster.hasRealManager)
      await hp2.runOnConsole(
        'pvesm set local --content backup,images && qm shutdown 101 && qm set 101 --scsi0 local:0.125 && qm start 101',
      );
  });
  after(() => cluster?.down());

  test('an outage during backups and with stale locks kills no guest, also if the power returns midway', () =>
    cycle(async () => {
      const [hp1, hp2, hp3] = cluster.nodes;
      await Promise.all([startBackup(hp1, 100), startBackup(hp2, 101)]);
      await hp3.runOnConsole(`for id in 102 103; do echo 'lock: backup' >> /etc/pve/qemu-server/$id.conf; done`);
      await ups.loseMains(2);
      await ups.waitUntil('the timer starts the shutdown', () => ups.hasBegun());
      await ups.restoreMains();
    }));

  test('at a low battery, the secondaries leave the shutdown to the cluster', () =>
    cycle(() => ups.loseMains(3600, 'OB LB')));
});
