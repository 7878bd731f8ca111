/** hp3 is renamed again and again while it runs an HA guest. pvecm, ha-manager, qm and the guests' log tell the result. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../../node/lab-nodes.ts';
import { findDoubleStarts } from '../../run-log.ts';
import { checkFootprint } from '../../security/footprint.ts';
import { chooseCases, interrupt, nameOf, rebootAll, type Interruption } from './interruptions.ts';
import { listFailures, WAIT_MS, type ProceduresOnPve } from './procedures-on-pve.ts';

const STEPS = [
  'Add ',
  "Set the node's HA resources",
  'Stop the HA services',
  'Write the new name',
  'Wait until Corosync',
  "Copy the node's files",
  'Set the host name',
  'Move the guests',
  'Restart pve-cluster',
  'Reload the firewall',
  'Rename the node in storages',
  "Renew the node's certificate",
  'Rename the node in its own files',
  'Reload the services',
  'Remove /etc/pve/nodes',
  'Rename the node in the files of hp2',
  'Return the resources',
];

const CASES: readonly Interruption[] = [
  ...STEPS.map((step): Interruption => ({
    fault: 'both',
    step,
    outcome: 'done',
    ...(step === 'Move the guests' && { isDefault: true }),
  })),
  { fault: 'app-killed', step: 'Stop the HA services', outcome: 'done' },
  { fault: 'power-cut', step: 'Set the host name', outcome: 'done' },
];

/** The log of the guests has the part of a node's name before the hyphen. */
const nameAfter = (renames: number): string => (renames === 0 ? 'hp3' : `hp3-r${renames}`);

const NAME_NODE = String.raw`set -e
cd /etc/pve && mkdir -p ha mapping
printf '\ndir: fast\n\tpath /srv/fast\n\tnodes hp1,hp3\n' >> storage.cfg
printf '\nvzdump: weekly\n\tnode hp3\n\tschedule sat\n' >> jobs.cfg
printf 'local: 100-0\n\ttarget hp3\n\tsource hp1\n' > replication.cfg
printf 'node-affinity: home\n\tnodes hp3:2,hp1:1\n\tresources vm:300\n' > ha/rules.cfg
printf 'gpu\n\tmap id=10de:1b06,node=hp3,path=0000:01:00\n' > mapping/pci.cfg
echo 'acl:1:/nodes/hp3:root@pam:PVEAuditor:' >> user.cfg
printf '[OPTIONS]\nenable: 0\n' > nodes/hp3/host.fw
printf 'name: mover\n' > nodes/hp1/qemu-server/301.conf
echo hp3.example.com > /etc/mailname`;

const ON_EACH_NODE = (address: string): string => String.raw`set -e
grep -qw hp3 /etc/hosts || echo '${address} hp3.example.com hp3 # rack 2' >> /etc/hosts
mkdir -p /var/lib/rrdcached/db/pve-node-9.0 /var/lib/pve-manager
echo history > /var/lib/rrdcached/db/pve-node-9.0/hp3
echo '{"100":{"local/hp3":{"last_node":"hp1"}}}' > /var/lib/pve-manager/pve-replication-state.json`;

const BMC_LINE = '198.51.100.3 hp3.ipmi.example.com';
const DROP_IN = '/etc/systemd/system/pve-cluster.service.d/name.conf';
const REFUSE_OTHER_NAMES = String.raw`mkdir -p "$(dirname ${DROP_IN})"
printf '[Service]\nExecStartPre=grep -qx hp3 /etc/hostname\n' > ${DROP_IN}`;

/** Prints the files that have the name, in their path or their content. The manager forgets a node only after an hour. */
const findName = (
  name: string,
): string => String.raw`places='/etc/pve/* /etc/hosts /etc/hostname /etc/mailname /etc/corosync/corosync.conf /root/.ssh/id_rsa.pub /var/lib/pve-manager /var/lib/rrdcached/db'
grep -rlsP --exclude='manager_status*' --exclude='*.pem' --exclude='*.key' '(?<![\w/+-])${name}(?![\w+-])|(nodes|local)/${name}(?![\w-])' $places; find $places -name ${name} 2>/dev/null; :`;

/** `assertJoined` checks the guests that the node has brought into the cluster. */
export function testRename(getApp: () => ProceduresOnPve, assertJoined: (node: string) => Promise<void>): void {
  let renames = 0;
  const run = (name: string, script: string): Promise<string> => getApp().run(name, script);

  async function plan(to = nameAfter(renames + 1)) {
    const on = getApp();
    await until(
      'the cluster',
      WAIT_MS,
      () => on.ringOf(3) && on.cluster.members.some(({ name }) => name === nameAfter(renames)),
    );
    return (await on.app.api.planRename(on.cluster.id, on.nodeIdOf(nameAfter(renames)), to)).procedure;
  }

  async function start(): Promise<{ operation: string }> {
    const on = getApp();
    assert.equal(listFailures(await plan()), '');
    return on.app.api.renameNode(on.cluster.id, on.nodeIdOf(nameAfter(renames)), nameAfter(renames + 1));
  }

  async function waitUntilHaManages(name: string): Promise<void> {
    const on = getApp();
    const { cluster } = on.hosts;
    await cluster.waitUntilWritable(cluster.lab.hosts);
    await until('HA', 300_000, async () => {
      const service = (await cluster.readManagerStatus(on.hosts.get('hp1'))).service_status?.['vm:300'];
      if (service?.node !== name || service.state !== 'started' || service.running !== 1) return false;
      // After a reboot of all nodes, the manager's status may be out of date, so this also asks the nodes.
      return (await cluster.nodesRunning(300)).length > 0 && cluster.isWatchdogActive(on.hosts.get('hp3'));
    });
    assert.equal(await run('hp3', 'uname -n; cat /etc/hostname; qm status 300'), `${name}\n${name}\nstatus: running`);
  }

  async function assertRenamed(): Promise<void> {
    const on = getApp();
    const { cluster } = on.hosts;
    const name = nameAfter(renames);
    await waitUntilHaManages(name);
    for (const node of ['hp1', 'hp2', 'hp3']) {
      assert.equal(await run(node, findName(nameAfter(renames - 1))), '', node);
      assert.match(await run(node, 'pvecm nodes'), new RegExp(` ${name}\\b`));
      assert.equal(await run(node, `cat /var/lib/rrdcached/db/pve-node-9.0/${name}`), 'history');
    }
    const named = await run(
      'hp2',
      `cd /etc/pve; grep -l -e '${name}' *.cfg ha/*.cfg mapping/pci.cfg; ls nodes/${name}/host.fw`,
    );
    assert.equal(
      named,
      `jobs.cfg\nreplication.cfg\nstorage.cfg\nuser.cfg\nha/rules.cfg\nmapping/pci.cfg\nnodes/${name}/host.fw`,
    );
    assert.match(
      await run('hp2', `openssl x509 -noout -checkhost ${name} -in /etc/pve/nodes/${name}/pve-ssl.pem`),
      /does match/,
    );
    await run('hp1', `qm migrate 301 ${name}`);
    await until(
      'the migration back',
      20_000,
      async () => (await on.hosts.attempt('hp3', 'qm migrate 301 hp1')).code === 0,
    );
    const runs = await cluster.lab.readRuns();
    assert.deepEqual([findDoubleStarts(runs), cluster.resets], [[], []]);
    assert.deepEqual([...new Set(runs.flatMap(({ id, node }) => (id === '300' ? node : [])))], ['hp3']);
  }

  test('refuses a rename with Ceph, a locked guest or a name that is taken', async () => {
    const on = getApp();
    await run(
      'hp3',
      `${NAME_NODE}\necho 'name: ha' > qemu-server/300.conf; qm start 300; ha-manager add vm:300 --state started`,
    );
    for (const node of ['hp1', 'hp2', 'hp3']) await run(node, ON_EACH_NODE(on.hosts.address('hp3')));
    await on.hosts.cluster.waitForHa();
    assert.match(listFailures(await plan('HP1')), /a node named HP1 already exists/);
    await run('hp3', "mkdir -p /var/lib/ceph/osd/ceph-0; echo 'lock: backup' > /etc/pve/qemu-server/302.conf");
    const failures = listFailures(await plan());
    await run('hp3', 'rm -r /var/lib/ceph /etc/pve/qemu-server/302.conf');
    assert.match(failures, /hp3 runs Ceph services.*Guest 302 is locked \(backup\)/);
  });

  test('restores the old name, with HA, when pve-cluster does not start under the new one', async () => {
    const on = getApp();
    const { cluster } = on.hosts;
    const runs = await cluster.lab.readRuns();
    await run('hp3', `${REFUSE_OTHER_NAMES}\nsystemctl daemon-reload`);
    const { error } = await on.finish(start(), 'failed');
    await run('hp3', `rm ${DROP_IN}; systemctl daemon-reload`);
    assert.match(error ?? '', /^"Restart pve-cluster" failed.* hp3 keeps its name\./);
    await on.assertCluster(['hp1', 'hp2', 'hp3']);
    await waitUntilHaManages('hp3');
    assert.equal(await run('hp3', findName(nameAfter(1))), '');
    assert.deepEqual([await cluster.lab.readRuns(), cluster.resets], [runs, []]);
  });

  test('renames a node while its guests run', async () => {
    const on = getApp();
    const { lab } = on.hosts.cluster;
    const runs = await lab.readRuns();
    for (const node of ['hp1', 'hp3']) await run(node, `echo '${BMC_LINE}' >> /etc/hosts`);
    await checkFootprint(lab.hosts, 'Rename', async () => {
      const finished = on.finish(start(), 'done');
      await finished.finally(() => (renames += 1));
      assert.equal(
        (await finished).result,
        `The node hp3 is now called hp3-r1. The word hp3 still occurs in /etc/hosts ("${BMC_LINE}").`,
      );
    });
    for (const node of ['hp1', 'hp3'])
      await run(node, `grep -x '${BMC_LINE}' /etc/hosts && sed -i '/ipmi/d' /etc/hosts`);
    await assertRenamed();
    assert.deepEqual(await lab.readRuns(), runs);
  });

  for (const interruption of chooseCases(CASES))
    test(`rename, ${nameOf(interruption)}: the node completes it`, async () => {
      const on = getApp();
      await interrupt(on, on.hosts.get('hp3'), interruption, start);
      renames += 1;
      await assertRenamed();
    });

  test('the new name and the guests survive a reboot of all nodes', async () => {
    const on = getApp();
    await rebootAll(on);
    await assertRenamed();
    await assertJoined(nameAfter(renames));
    await until('guest 100', 300_000, async () => (await on.hosts.cluster.nodesRunning(100)).length === 1);
  });
}
