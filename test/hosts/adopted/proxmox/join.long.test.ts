/** A Proxmox VE cluster of one node grows to five, through the app's API. The tests build on each other. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../node/lab-nodes.ts';
import { whyNoHosts } from '../../lab/host-lab.ts';
import { listFailures, listSubcommands, ProceduresOnPve, WAIT_MS } from './procedures-on-pve.ts';

const NAMES = ['hp1', 'hp2', 'hp3', 'hp4', 'hp5'];

/** More writes than the cluster has seen, so that this database would win if the two ever met. */
const CONFIGURE_HOST = String.raw`printf '\nnfs: archive\n\tserver 192.0.2.1\n\texport /archive\n' >> /etc/pve/storage.cfg
echo 'user:operator@pve:1:0::::::' >> /etc/pve/user.cfg
for number in $(seq 300); do echo "description: $number" > /etc/pve/datacenter.cfg; done
systemctl mask corosync`;

/** The files that a failed join must leave as they were. The LRM rewrites its status in every round. */
const HOST_FILES = `cd /etc/pve && find . -type f ! -name '.*' ! -name corosync.conf ! -name 'lrm_status*' -exec sha256sum {} + | sort; ls nodes
cat /root/.ssh/known_hosts; readlink /root/.ssh/authorized_keys; ls /etc/corosync; systemctl is-enabled corosync; :`;

describe('joins on Proxmox VE', { skip: whyNoHosts() }, () => {
  let on: ProceduresOnPve;

  const failNextStart = (name: string): Promise<string> => on.run(name, 'touch /run/corosync-fails');

  before(async () => {
    on = await ProceduresOnPve.up({ nodeCount: 1, spareCount: 4, hasQnetd: true });
    for (const name of ['hp2', 'hp3'])
      await on.hosts.addStartCheck(name, 'corosync', '[ ! -e /run/corosync-fails ] || [ ! -e /etc/corosync/authkey ]');
    await on.run('hp1', String.raw`printf 'dir: shared\n\tpath /mnt/shared\n' > /etc/pve/storage.cfg`);
    await on.hosts.writeSharedConf('hp1', `# Rack 4\n${await on.readConf()}`);
    await on.run('hp2', CONFIGURE_HOST);
    await on.addHosts(NAMES);
    await until('the cluster', WAIT_MS, () => on.quorate(1));
  });
  after(() => on?.remove());

  test('the plan names the SSH trust and what the host loses, and changes nothing', async () => {
    const files = await Promise.all(['hp1', 'hp2'].map((name) => on.run(name, HOST_FILES)));
    const plan = await on.planJoin(['hp2']);
    assert.equal(listFailures(plan), '');
    const titles = plan?.steps.map(({ title }) => title).join('\n') ?? '';
    assert.match(
      titles,
      /database[^]*Authorize the SSH key of root@hp2\nAdd the SSH host key of hp1[^]*Unmask[^]*with pvecm/,
    );
    const losses = plan?.losses.join('\n') ?? '';
    for (const lost of [
      /local, local-lvm and archive/,
      /users operator@pve\./,
      /etc\/pve: datacenter\.cfg\./,
      /comments/,
    ])
      assert.match(losses, lost);
    assert.deepEqual(await Promise.all(['hp1', 'hp2'].map((name) => on.run(name, HOST_FILES))), files);
  });

  test('a failed join gives a single node its quorum back, and the host its own /etc/pve', async () => {
    const files = await Promise.all(['hp1', 'hp2'].map((name) => on.run(name, HOST_FILES)));
    await failNextStart('hp2');
    const { error } = await on.join(['hp2'], 'failed');
    assert.match(error ?? '', /^pvecm could not join hp2: starting pve-cluster failed.* as healthy as before\.$/);
    await on.assertCluster(['hp1']);
    assert.deepEqual(await Promise.all(['hp1', 'hp2'].map((name) => on.run(name, HOST_FILES))), files);
    await on.run('hp2', 'rm /run/corosync-fails && ! pidof corosync && echo > /etc/pve/probe && rm /etc/pve/probe');
  });

  test('a host with a masked Corosync joins, and its database does not replace that of the cluster', async () => {
    await on.join(['hp2']);
    await on.assertCluster(['hp1', 'hp2']);
    for (const name of ['hp1', 'hp2'])
      assert.equal(await on.run(name, "grep '^[a-z]' /etc/pve/storage.cfg"), 'dir: shared');
    assert.equal(await on.run('hp2', 'systemctl is-enabled corosync'), 'enabled');
    const backup = 'tar -xzOf "$(ls /var/lib/ringmaster-backups/*-before-join.tar.gz | tail -n 1)" etc/pve/user.cfg';
    assert.match(await on.run('hp2', backup), /operator@pve/);
  });

  test('a failed join restores the QDevice', async () => {
    await on.setUpQDevice(3);
    await failNextStart('hp3');
    const losses = await on.countQuorumLosses();
    assert.match((await on.join(['hp3'], 'failed')).error ?? '', /could not join hp3.* as healthy as before\.$/);
    await on.assertCluster(['hp1', 'hp2'], { hasQDevice: true });
    assert.equal(await on.countQuorumLosses(), losses);
    await on.run('hp3', 'rm /run/corosync-fails');
  });

  test('two hosts join in one plan, and the QDevice votes for all four nodes', async () => {
    const plan = await on.planJoin(['hp3', 'hp4']);
    assert.deepEqual(listSubcommands(plan), ['qdevice remove', 'add', 'add']);
    assert.deepEqual(plan?.tolerance, { before: 1, after: 2 });
    const losses = await on.countQuorumLosses();
    await on.join(['hp3', 'hp4']);
    await on.assertCluster(NAMES.slice(0, 4), { hasQDevice: true });
    assert.equal(await on.countQuorumLosses(), losses);
  });

  test('a fifth node joins, and the QDevice stays removed', async () => {
    assert.match(
      (await on.planJoin(['hp5']))?.losses.join(' ') ?? '',
      /QDevice on \S+ will be removed and will not be set up again/,
    );
    await on.join(['hp5']);
    await on.assertCluster(NAMES);
  });
});
