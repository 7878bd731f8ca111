/** The rollback must never empty /etc/pve/corosync.conf, and the app must cope with one that is empty. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { setValue } from '../../../../agent/conf/index.ts';
import { TIMER_FILES } from '../../../../electron/host/node-scripts/scripts.ts';
import { AppOnCluster } from '../../../node/app-on-cluster.ts';
import { until } from '../../../node/lab-nodes.ts';
import { whyNoHosts } from '../../lab/host-lab.ts';
import { CLUSTER_NAME, NODES, PveHosts, SHARED_CONF } from '../../proxmox/pve-hosts.ts';

/** With one temporary name for all nodes, 5 of 30 such rounds left an empty file on the real pmxcfs. */
const ROUNDS = 30;

describe('the shared file', { skip: whyNoHosts(), timeout: 900_000 }, () => {
  let hosts: PveHosts;

  before(async () => {
    hosts = await PveHosts.up();
  });
  after(() => hosts?.remove());

  test('is intact after all nodes have restored it at once', async () => {
    const files = { ...TIMER_FILES, 'back.conf': 'old\n' };
    for (const node of NODES)
      for (const [name, text] of Object.entries(files)) writeFileSync(hosts.path(node, `root/${name}`), text);
    await hosts.run('hp1', `for n in $(seq ${ROUNDS}); do echo new > /etc/pve/round-$n; done`);
    await hosts.waitUntilWritable();
    await hosts.runOnAll(`dir=/root manager=proxmox local=/root/local after=${createHash('sha256').update('new\n').digest('hex')}
. /root/node.sh; . /root/restore.sh
for n in $(seq ${ROUNDS}); do
  touch "/etc/pve/ready-$n.$(uname -n)"
  timeout 30 sh -c "until [ \\$(ls /etc/pve | grep -c '^ready-$n\\.') = ${NODES.length} ]; do :; done" || exit 1
  conf=/etc/pve/round-$n
  restore_file || exit 1
done`);
    await hosts.waitUntilWritable();
    const contents = await hosts.runOnAll(`for n in $(seq ${ROUNDS}); do cat /etc/pve/round-$n; done`);
    assert.deepEqual(contents, Array(NODES.length).fill('old\n'.repeat(ROUNDS)));
  });

  test('that is empty leaves the cluster visible, and an apply replaces it', async (t) => {
    await hosts.writeSharedConf('hp1', '');
    await hosts.waitUntilWritable();
    const on = new AppOnCluster(hosts, CLUSTER_NAME);
    t.after(() => on.app.close());
    for (const name of NODES) await on.app.api.addHost(hosts.login(name));
    await until('the cluster in the app', 40_000, () => on.ringOf(3) && on.knowsAllFiles());
    const plan = await on.plan((text) => setValue(text, 'totem', 'token', '4000'));
    await on.succeeded(await on.apply(plan, 60_000));
    await on.app.api.confirmConf(on.cluster.id);
    assert.deepEqual(await hosts.runOnAll(`cat ${SHARED_CONF}`), Array(NODES.length).fill(plan.text));
  });
});
