/** hp3 joins hp1 and hp2 with its guests. pvecm, qm, the files and the guests' log tell the result. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../../node/lab-nodes.ts';
import { isPaused, pauseJobAt, resumeJob } from '../../job-pauses.ts';
import { SHARED_DIRECTORY } from '../../lab/rack.ts';
import { checkFootprint } from '../../security/footprint.ts';
import { chooseCases, interrupt, nameOf, type Interruption } from './interruptions.ts';
import { agreeTo, listFailures, WAIT_MS, type ProceduresOnPve } from './procedures-on-pve.ts';

const CASES: readonly Interruption[] = [
  { fault: 'both', step: 'Copy the files', outcome: 'undone' },
  { fault: 'both', step: 'Back up the database', outcome: 'undone' },
  { fault: 'both', step: 'Reserve the VMIDs', outcome: 'undone' },
  { fault: 'both', step: 'Take the guest configurations', outcome: 'undone' },
  { fault: 'power-cut', step: 'Join the cluster', outcome: 'undone' },
  { fault: 'both', step: 'pve-cluster-stops', outcome: 'undone', isDefault: true },
  { fault: 'both', step: 'pve-cluster-starts', outcome: 'done' },
  { fault: 'power-cut', step: 'Import the guests', outcome: 'done' },
  { fault: 'app-killed', step: 'Copy the files', outcome: 'done' },
  { fault: 'app-killed', step: 'Join the cluster', outcome: 'done' },
];

/** A template, a VM with a snapshot and a firewall file, and a container, with a storage, a secret, a job and a mapping. */
const CREATE_GUESTS = String.raw`set -e
mkdir -p /srv/tank/images/200 /srv/tank/images/201 /srv/tank/images/202 /srv/share && cd /srv/tank/images
for disk in 200/base-200-disk-0.raw 201/vm-201-disk-0.raw 201/vm-201-state-old.raw 202/vm-202-disk-0.raw; do echo $disk > $disk; done
cd /etc/pve && mkdir -p firewall mapping priv/storage
printf '\ndir: tank\n\tpath /srv/tank\n\tcontent images,rootdir\n\npbs: vault\n\tserver 192.0.2.1\n\tdatastore main\n\tcontent backup\n' >> storage.cfg
echo 'a password' > priv/storage/vault.pw
printf 'vzdump: nightly\n\tschedule 02:00\n\tall 1\n\tstorage vault\n' > jobs.cfg
printf 'stick\n\tmap id=0951:1666,node=hp3\n' > mapping/usb.cfg
printf 'template: 1\nscsi0: tank:200/base-200-disk-0.raw,size=1G\n' > qemu-server/200.conf
printf '#caf\303\251\nname: web\nonboot: 1\nscsi0: tank:201/vm-201-disk-0.raw\nusb0: mapping=stick\n\n[old]\nvmstate: tank:201/vm-201-state-old.raw\n' > qemu-server/201.conf
printf 'rootfs: tank:202/vm-202-disk-0.raw\nmp0: /srv/share,mp=/share\n' > lxc/202.conf
printf '[RULES]\nIN ACCEPT -source 192.0.2.0/24\n' > firewall/201.fw
cd / && qm start 201`;

/** All hosts have this directory, as they would have an export of a NAS. */
const NAS = `${SHARED_DIRECTORY.onHosts}/nas`;
const mountNas = (path: string): string => `mkdir -p ${NAS} ${path} && mount --bind ${NAS} ${path}`;
const formatNas = (id: string, path: string): string =>
  String.raw`\ndir: ${id}\n\tpath ${path}\n\tcontent images,backup\n`;
const FILL_NAS = `cd ${NAS} && mkdir -p images/201 dump && echo > images/201/vm-201-disk-9.raw && echo > dump/vzdump-qemu-201-2026_01_01-02_00_00.vma && touch -d 2026-01-01 images/201`;

/** A script that prints checksums of the guests' files. Its output does not depend on the node's name, so it also serves after a rename. */
const listGuestFiles = (node: string): string => `set -e
cd /etc/pve/nodes/${node} && sha256sum */2??.conf
cd /etc/pve && sha256sum firewall/*.fw priv/storage/* && sed 's/node=${node}$/node=NODE/' mapping/usb.cfg`;
const DISKS = "find /srv -type f -printf '%p %i %T@ %s\\n' | sort";
const CLUSTER_FILES =
  'cd /etc/pve; ls nodes nodes/*/qemu-server; grep name: corosync.conf; cat storage.cfg jobs.cfg mapping/*; :';

/** The tests build on each other, and leave hp3 in the cluster. Returns the check of that result, for hp3's name at the time. */
export function testJoinWithGuests(getApp: () => ProceduresOnPve): (node: string) => Promise<void> {
  let before = { guests: '', disks: '', cluster: '' };
  const run = (name: string, script: string): Promise<string> => getApp().run(name, script);

  async function createGuests(): Promise<void> {
    await run('hp3', CREATE_GUESTS);
    before = {
      guests: await run('hp3', listGuestFiles('hp3')),
      disks: await run('hp3', DISKS),
      cluster: await run('hp1', CLUSTER_FILES),
    };
  }

  async function start(): Promise<{ operation: string }> {
    const on = getApp();
    await until('the cluster', WAIT_MS, () => on.quorate(2) && on.hostOf('hp3').clusterId === null);
    const plan = await on.planJoin(['hp3']);
    assert.equal(listFailures(plan), '');
    assert.doesNotMatch(plan?.steps.map(({ command }) => command).join() ?? '', /--force/);
    return on.app.api.join(on.cluster.id, [on.hostOf('hp3').id], agreeTo(plan));
  }

  async function assertGuestsIn(place: 'host' | 'cluster', node = 'hp3'): Promise<void> {
    const on = getApp();
    assert.equal(await run(place === 'host' ? 'hp3' : 'hp1', listGuestFiles(node)), before.guests);
    assert.equal(await run('hp3', DISKS), before.disks);
    await until('guest 201', WAIT_MS, async () => (await run('hp3', 'qm status 201')) === 'status: running');
    assert.match(await run('hp3', 'pvesm list tank'), /vm-201-disk-0/);
    if (place === 'host') {
      await on.assertStandalone('hp3');
      await on.assertCluster(['hp1', 'hp2']);
      return assert.equal(await run('hp1', CLUSTER_FILES), before.cluster);
    }
    await on.assertCluster(['hp1', 'hp2', 'hp3'], { nodeNames: ['hp1', 'hp2', node] });
    assert.match(await run('hp1', 'pvesm list tank 2>&1; :'), /not available on node 'hp1'/);
    assert.match(
      await run('hp1', 'cat /etc/pve/jobs.cfg'),
      new RegExp(`^vzdump: nightly\n(?:\t.*\n)+\tnode ${node}$`, 'm'),
    );
    await run('hp1', `cd /etc/pve && openssl verify -CAfile pve-root-ca.pem nodes/${node}/pve-ssl.pem`);
  }

  /** Makes hp3 a standalone host with its guests again, as pvecm(1) describes. */
  async function separate(): Promise<void> {
    await run(
      'hp3',
      `systemctl stop corosync pve-cluster; rm /etc/corosync/authkey /etc/corosync/corosync.conf /var/lib/pve-cluster/config.db*
tar -xzf "$(ls /var/lib/ringmaster-backups/*/database.tar.gz | tail -n 1)" -C / && systemctl start pve-cluster`,
    );
    await getApp().hosts.waitUntilWritable(['hp1', 'hp2']);
    await run(
      'hp1',
      `pvecm delnode hp3; cd /etc/pve; rm -r nodes/hp3 jobs.cfg mapping/* firewall/*.fw priv/storage/*; cat /root/storage.cfg > storage.cfg`,
    );
  }

  test('refuses a VMID or a storage ID that clashes', async () => {
    await run('hp1', 'cat /etc/pve/storage.cfg > /root/storage.cfg');
    await createGuests();
    await run(
      'hp1',
      String.raw`cd /etc/pve; echo 'name: other' > qemu-server/202.conf; printf '\nzfspool: tank\n\tpool tank\n' >> storage.cfg`,
    );
    const plan = await getApp().planJoin(['hp3']);
    const failures = listFailures(plan);
    await run('hp1', 'cd /etc/pve; rm qemu-server/202.conf; cat /root/storage.cfg > storage.cfg');
    assert.match(failures, /hp3 has guest 202, and the cluster uses the same VMID\. .*: 202 as 203\./);
    assert.doesNotMatch(JSON.stringify(plan), /No guest on hp3 uses/);
    assert.match(failures, /storage ID tank means \(dir, path \/srv\/tank\) on hp3, but \(zfspool, pool tank\)/);
  });

  test('finds the storage that the cluster has under another ID and path, and protects its backups', async () => {
    const plan = async (): Promise<string> => listFailures(await getApp().planJoin(['hp3']));
    for (const node of ['hp1', 'hp2']) await run(node, mountNas('/mnt/nas'));
    await run(
      'hp1',
      `printf '${formatNas('nas', '/mnt/nas')}\\tshared 1\\n\\tprune-backups keep-last=1\\n' >> /etc/pve/storage.cfg`,
    );
    await run('hp3', `${mountNas('/mnt/filer')}\n${FILL_NAS}\ncat /etc/pve/storage.cfg > /root/storage.cfg`);
    const define = (id: string, path: string) =>
      run('hp3', `{ cat /root/storage.cfg; printf '${formatNas(id, path)}'; } > /etc/pve/storage.cfg`);
    try {
      await define('filer', '/mnt/filer');
      assert.match(await plan(), /^The storage filer on hp3 .* is the cluster's storage nas .* change its ID to nas /);
      await define('nas', '/mnt/filer');
      assert.match(await plan(), /Both hold the same data, so keep the ID\./);
      await run('hp3', mountNas('/mnt/nas'));
      await define('nas', '/mnt/nas');
      assert.match(
        await plan(),
        /^The storage nas has the retention keep-all=1 on hp3, but keep-last=1 .* guest 201\./,
      );
      await run('hp1', "sed -i '/keep-last=1/d' /etc/pve/storage.cfg");
      assert.equal(await plan(), '');
      await run(
        'hp3',
        'mkdir -p /mnt/other/images/201 /mnt/other/dump && echo > /mnt/other/images/201/vm-201-disk-8.raw',
      );
      await define('other', '/mnt/other');
      assert.equal(await plan(), '');
    } finally {
      for (const node of ['hp1', 'hp3']) await run(node, 'cat /root/storage.cfg > /etc/pve/storage.cfg');
    }
  });

  test('stays standalone when somebody takes a VMID after the check', async () => {
    const on = getApp();
    const host = on.hosts.get('hp3');
    await pauseJobAt(host, 'Reserve the VMIDs');
    const started = await start();
    await until('the step', 200_000, async () => on.endedOperation(started.operation) !== null || isPaused(host));
    await run('hp2', "echo 'name: other' > /etc/pve/qemu-server/202.conf");
    await resumeJob(host);
    const { error } = await on.finish(Promise.resolve(started), 'failed');
    assert.equal(await run('hp2', 'cd /etc/pve/qemu-server; cat 202.conf; rm 202.conf'), 'name: other');
    assert.match(
      error ?? '',
      /VMID 202 has been taken.* hp3 is standalone, and has all of its guests\. The cluster is as healthy/,
    );
    await assertGuestsIn('host');
  });

  for (const interruption of chooseCases(CASES))
    test(`join, ${nameOf(interruption)}: the guests are all in one place`, async () => {
      const on = getApp();
      await interrupt(on, on.hosts.get('hp3'), interruption, start);
      await assertGuestsIn(interruption.outcome === 'done' ? 'cluster' : 'host');
      if (interruption.outcome === 'done') await separate();
    });

  test('joins while a guest runs', async () => {
    const on = getApp();
    const { lab } = on.hosts.cluster;
    const runs = await lab.readRuns();
    await checkFootprint(lab.hosts, 'Join', async () => {
      const { result, steps } = await on.finish(start(), 'done');
      assert.match(result ?? '', /Imported guests 200, 201 and 202\.$/);
      assert.equal(steps.find(({ id }) => id === 'verify-guests-hp3')?.output.length, 5);
    });
    await assertGuestsIn('cluster');
    assert.deepEqual(await lab.readRuns(), runs);
  });

  return (node) => assertGuestsIn('cluster', node);
}
