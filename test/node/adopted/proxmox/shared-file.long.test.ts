/** The rollback must never empty /etc/pve/corosync.conf, and the app must cope with one that is empty. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { setValue } from '../../../../agent/conf/index.ts';
import { TIMER_FILES } from '../../../../electron/host/node-scripts/scripts.ts';
import { AppOnCluster } from '../../app-on-cluster.ts';
import { until } from '../../lab-nodes.ts';
import { CLUSTER_NAME, NODES, ProxmoxCluster, SHARED_CONF, whyNoProxmoxCluster } from './proxmox-cluster.ts';
import { describePvePrograms, readPvePrograms } from './pve-programs.ts';

const programs = readPvePrograms();

/** With one temporary name for all nodes, 5 of 30 such rounds left an empty file on the real pmxcfs. */
const ROUNDS = 30;

describe(`the shared file on ${describePvePrograms(programs)}`, { skip: whyNoProxmoxCluster, timeout: 400_000 }, () => {
  let cluster: ProxmoxCluster;

  before(async () => {
    cluster = await ProxmoxCluster.create(programs);
  });
  after(() => cluster?.remove());

  test('is intact after all nodes have restored it at once', async () => {
    const files = { ...TIMER_FILES, 'back.conf': 'old\n' };
    for (const node of NODES)
      for (const [name, text] of Object.entries(files)) writeFileSync(cluster.hosts.path(node, `root/${name}`), text);
    await cluster.hosts.run('pve1', `for n in $(seq ${ROUNDS}); do echo new > /etc/pve/round-$n; done`);
    await cluster.waitUntilWritable();
    await cluster.runOnAll(`dir=/root manager=proxmox local=/root/local after=${createHash('sha256').update('new\n').digest('hex')}
. /root/node.sh; . /root/restore.sh
for n in $(seq ${ROUNDS}); do
  touch "/etc/pve/ready-$n.$(uname -n)"
  timeout 30 sh -c "until [ \\$(ls /etc/pve | grep -c '^ready-$n\\.') = ${NODES.length} ]; do :; done" || exit 1
  conf=/etc/pve/round-$n
  restore_file || exit 1
done`);
    await cluster.waitUntilWritable();
    const contents = await cluster.runOnAll(`for n in $(seq ${ROUNDS}); do cat /etc/pve/round-$n; done`);
    assert.deepEqual(contents, Array(NODES.length).fill('old\n'.repeat(ROUNDS)));
  });

  test('that is empty leaves the cluster visible, and an apply replaces it', async (t) => {
    await cluster.writeSharedConf('pve1', '');
    await cluster.waitUntilWritable();
    const on = new AppOnCluster(cluster.hosts, CLUSTER_NAME);
    t.after(() => on.app.close());
    for (const name of NODES) await on.app.api.addHost(cluster.hosts.host(name));
    await until('the cluster in the app', 40_000, () => on.ringOf(3) && on.knowsAllFiles());
    const plan = await on.plan((text) => setValue(text, 'totem', 'token', '4000'));
    await on.succeeded(await on.apply(plan, 60_000));
    await on.app.api.confirmConf(on.cluster.id);
    assert.deepEqual(await cluster.runOnAll(`cat ${SHARED_CONF}`), Array(NODES.length).fill(plan.text));
  });
});
