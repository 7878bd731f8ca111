/** The move to encrypted knet on Proxmox VE, where pmxcfs reloads Corosync by itself. Corosync is real, and pmxcfs is a stand-in. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { setValue } from '../../../../agent/core/conf/index.ts';
import { AppOnCluster } from '../../app-on-cluster.ts';
import { CorosyncHosts } from '../../corosync-hosts.ts';
import { DESCRIBE_KEY, ENCRYPTS, KEY, move } from '../../knet-move.ts';
import { until, whyNoCorosyncLab } from '../../lab-nodes.ts';
import { installPmxcfs, whyNoStandIn } from './pve-programs.ts';

const NAMES = ['pve1', 'pve2', 'pve3'];

describe('the move to encrypted knet on Proxmox VE', { skip: whyNoCorosyncLab || whyNoStandIn }, () => {
  let hosts: CorosyncHosts;
  let on: AppOnCluster;

  const onAll = async (script: string): Promise<string[]> =>
    (await Promise.all(NAMES.map((name) => hosts.run(name, script)))).map((output) => output.trim());
  const waitForRest = (): Promise<boolean> =>
    until('three nodes without a trial', 90_000, async () => {
      const isWritable = (await onAll(`grep -cs '"quorate": 1' /etc/pve/.members; :`)).every((count) => count === '1');
      return isWritable && on.ringOf(3) && on.knowsAllFiles() && on.cluster.apply === null;
    });

  before(async () => {
    hosts = await CorosyncHosts.make(NAMES);
    await hosts.startCorosync(NAMES, setValue(hosts.conf('virt', NAMES, 3000), 'totem', 'secauth', 'off'));
    for (const name of NAMES) {
      installPmxcfs(hosts.path(name, ''), null);
      writeFileSync(hosts.path(name, 'usr/local/bin/pveversion'), '#!/bin/sh\necho pve-manager/8.2.4/0\n', {
        mode: 0o755,
      });
      await hosts.run(name, 'service pve-cluster start');
    }
    await hosts.run('pve2', `rm ${KEY}`);
    on = new AppOnCluster(hosts, 'virt');
    for (const name of NAMES) await on.app.api.addHost(hosts.host(name));
    await waitForRest();
  });
  after(() => on.remove());

  test('the nodes restore their keys when the countdown ends, and keep the new one after Keep', async () => {
    assert.equal(on.cluster.adopted?.manager, 'proxmox');
    const readRing = (): Promise<string[]> => onAll("pidof corosync; corosync-quorumtool -s | grep '^Ring ID'");
    const ring = await readRing();
    const oldKeys = await onAll(DESCRIBE_KEY);
    await on.succeeded(await on.apply(await on.plan(move), 8000));
    assert.equal(new Set(await onAll(DESCRIBE_KEY)).size, 1);
    await until('the old keys', 60_000, async () => (await onAll(DESCRIBE_KEY)).join() === oldKeys.join());
    await waitForRest();
    assert.deepEqual(await onAll(ENCRYPTS), ['no', 'no', 'no']);

    await on.succeeded(await on.apply(await on.plan(move), 300_000));
    await on.app.api.confirmConf(on.cluster.id);
    assert.deepEqual(await onAll(ENCRYPTS), ['yes', 'yes', 'yes']);
    assert.equal(new Set(await onAll(DESCRIBE_KEY)).size, 1);
    assert.deepEqual(await readRing(), ring);
  });
});
