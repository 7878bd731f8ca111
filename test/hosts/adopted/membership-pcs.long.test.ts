/** Changes a cluster with the commands of pcs(8), resets it, makes the same changes in the app, and compares every host after each. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { PASSWORD } from '../pcs-setup.ts';
import { listCommands, PcsApp, readHostStates, readStarts, waitForOutput } from '../pcs-membership.ts';
import { checkFootprint } from '../security/footprint.ts';

const FENCE_SPARE = "pcs stonith update power pcmk_host_list='hp1 hp2 hp3 hp5'";
const DESTROY_QNETD = 'pcs qdevice destroy net --force';

/** A CIB without the cluster's resources, which would win against that of the cluster. */
const OLD_CIB = `set -e
systemctl stop pacemaker
cd /var/lib/pacemaker/cib && rm -f ./*
cibadmin --empty | sed 's/admin_epoch="0"/admin_epoch="99"/' > cib.xml
CIB_file=cib.xml cibadmin --create --scope resources --xml-text '<primitive id="old" class="ocf" provider="pacemaker" type="Dummy"/>'
chown hacluster:haclient cib.xml
echo '{"format_version": 1, "data_version": 99, "known_hosts": {}}' > /var/lib/pcsd/known-hosts`;

describe('membership changes with the real pcs', { skip: whyNoHosts() }, () => {
  let cluster: PcsCluster;
  let ours: PcsApp;
  let hp1: Host, hp2: Host, hp3: Host, qnetd: Host, spare: Host;
  const byHand: Partial<Record<'qdevice' | 'join' | 'removal' | 'noQDevice', Record<string, string>>> = {};
  /** The app indents the device section otherwise than pcs, and writes the default of `tls`. */
  async function readStates(hosts = [hp1, hp2, hp3, spare]): Promise<Record<string, string>> {
    const states = Object.entries(await readHostStates(hosts));
    return Object.fromEntries(states.map(([name, state]) => [name, state.replace(/^\s*(?:tls: on\n\s*)?/gm, '')]));
  }

  async function prepareCluster(): Promise<void> {
    await Promise.all(cluster.nodes.map((host) => host.run('systemctl enable --quiet corosync pacemaker')));
    await hp1.run(FENCE_SPARE);
    await qnetd.run(DESTROY_QNETD);
  }

  async function followManual(): Promise<void> {
    const setPassword = `echo hacluster:${PASSWORD} | chpasswd`;
    const login = `-u hacluster -p ${PASSWORD}`;
    // Debian runs the daemon as coroqnetd, which cannot read the database that pcs creates.
    await qnetd.run(`set -e; ${setPassword}; systemctl enable --now pcsd
pcs qdevice setup model net --enable
chgrp -R coroqnetd /etc/corosync/qnetd/nssdb
pcs qdevice start net`);
    await waitForOutput(qnetd, 'ss -ltn', /:2224 /);
    await hp1.run(`set -e
pcs host auth ${qnetd.address} ${login}
pcs quorum device add model net host=${qnetd.address} algorithm=lms`);
    for (const host of cluster.nodes) await waitForOutput(host, 'corosync-quorumtool -s', /Total votes: +5/);
    byHand.qdevice = await readStates([...cluster.nodes]);

    await spare.run(`set -e; ${setPassword}; pcs cluster destroy`);
    await hp1.run(`set -e
pcs host auth hp5 ${login}
pcs cluster node add hp5 addr=${spare.address} --start --enable --wait=120`);
    await waitForOutput(spare, 'corosync-quorumtool -s', /Total votes: +7/);
    byHand.join = await readStates();

    await hp1.run('pcs cluster node remove hp3 hp5');
    await waitForOutput(hp1, 'cibadmin --query --scope nodes | grep -c "<node "', /^2$/m);
    await waitForOutput(hp1, 'corosync-quorumtool -s', /Total votes: +3/);
    byHand.removal = await readStates();

    await hp1.run('pcs quorum device remove');
    byHand.noQDevice = await readHostStates([hp1, hp2]);
  }

  before(async () => {
    cluster = await PcsCluster.up({ hasSpare: true });
    ({ qnetd, spare } = cluster);
    [hp1, hp2, hp3] = cluster.nodes;
    const conf = await hp1.run('cat /etc/corosync/corosync.conf');
    await prepareCluster();
    await followManual();

    await Promise.all([
      cluster.resetSpare(),
      qnetd.run("usermod -p '!' hacluster; pcs pcsd deauth; systemctl stop pcsd"),
    ]);
    await cluster.restart(conf);
    await cluster.waitForResources();
    await Promise.all([prepareCluster(), spare.run(OLD_CIB)]);
    ours = await PcsApp.open(cluster.lab);
  });

  after(async () => {
    ours?.close();
    await cluster.down();
  });

  it('adds a QDevice, without a password', async () => {
    const id = await ours.findCluster(cluster.nodes);
    const starts = await readStarts(cluster.nodes);
    await checkFootprint(cluster.lab.hosts, 'QDevice', () =>
      ours.finish(ours.app.api.addQDevice(id, { hostId: ours.hostId(qnetd) })),
    );
    const states = await readStates([...cluster.nodes]);
    assert.deepEqual(states, byHand.qdevice);
    assert.match(states['hp3'] ?? '', /TLS active:\s+Yes/);
    assert.deepEqual(await readStarts(cluster.nodes), starts);
    assert.equal(await qnetd.run('systemctl is-enabled corosync-qnetd'), 'enabled\n');
  });

  it('joins a host with an old CIB while the QDevice is configured', async () => {
    const id = await ours.findCluster(cluster.nodes);
    // pcs adds the node only if it can use pcsd on the QDevice server. hosts/qdevice has the join without it.
    await qnetd.run(`echo hacluster:${PASSWORD} | chpasswd && systemctl start pcsd`);
    await waitForOutput(qnetd, 'ss -ltn', /:2224 /);
    await hp1.run(`pcs host auth ${qnetd.address} -u hacluster -p ${PASSWORD}`);
    const operation = await ours.finish(ours.app.api.join(id, [ours.hostId(spare)]));
    assert.ok(operation.steps.some(({ command }) => command === `pcs cluster node add hp5 addr=${spare.address}`));
    const states = await readStates();
    assert.deepEqual(states, byHand.join);
    assert.match(
      states['hp5'] ?? '',
      /TLS active:\s+Yes[^]*pcs status: 0[^]*hp1: Online\nhp2: Online\nhp3: Online\nhp5: Online/,
    );

    const cib = await hp1.run('cibadmin --query');
    assert.match(cib, /admin_epoch="0"[^]*<group id="service"/);
    assert.doesNotMatch(cib, /id="old"|ringmaster-join/);
    const oldCib = 'tar -xzOf /var/lib/ringmaster-backups/*[0-9]-before-join.tar.gz var/lib/pacemaker/cib/cib.xml';
    assert.match(await spare.run(oldCib), /id="old"/);
    assert.doesNotMatch(await spare.run('cat /var/lib/pcsd/known-hosts'), /"data_version": \d\d/);
  });

  it('removes two nodes while the QDevice is configured', async () => {
    const id = await ours.findCluster([hp1, hp2, hp3, spare]);
    const nodeIds = [ours.nodeId(id, hp3), ours.nodeId(id, spare)];
    await checkFootprint(cluster.lab.hosts, 'Removal', () => ours.finish(ours.app.api.removeNodes(id, nodeIds, false)));
    assert.deepEqual(await readStates(), byHand.removal);
  });

  it('removes the QDevice, and leaves corosync-qnetd running', async () => {
    const id = await ours.findCluster([hp1, hp2]);
    await hp1.run('crm_resource --wait --timeout 120s');
    const starts = await readStarts([hp1, hp2]);
    const plan = await ours.app.api.planQDeviceRemoval(id);
    assert.ok(plan && listCommands(plan).includes('pcs quorum device remove'));
    await ours.finish(ours.app.api.removeQDevice(id));
    const states = await readHostStates([hp1, hp2]);
    assert.deepEqual(states, byHand.noQDevice);
    assert.match(states['hp1'] ?? '', /two_node: 1/);
    assert.deepEqual(await readStarts([hp1, hp2]), starts);
    await qnetd.run('systemctl is-active corosync-qnetd && test -e /etc/corosync/qnetd/nssdb/cert9.db');
    assert.deepEqual(cluster.power.fenced, []);
  });
});
