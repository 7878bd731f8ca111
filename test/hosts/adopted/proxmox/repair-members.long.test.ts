/** Repairs a Proxmox VE cluster whose nodes have moved or are lost, or whose QDevice is. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { withDevice } from '../../../../agent/core/conf/index.ts';
import { until } from '../../../node/lab-nodes.ts';
import { whyNoHosts } from '../../lab/host-lab.ts';
import { LOCAL_CONF, NODES } from '../../proxmox/pve-hosts.ts';
import { raise, RepairRig, WAIT_MS } from './repair-rig.ts';

describe('the repair of the membership of a Proxmox VE cluster', { skip: whyNoHosts() }, () => {
  let rig: RepairRig;

  before(async () => {
    rig = await RepairRig.up({ hasQnetd: true });
    await rig.prepare();
  });
  afterEach((context) => rig.resetIfFailed(context));
  after(() => rig?.close());

  async function addQDevice(): Promise<string> {
    const conf = raise(withDevice(await rig.readConf(), rig.hosts.address('qnetd')).replace('tls: on', 'tls: off'));
    await rig.restartWith(conf, { hasQDevice: true });
    return conf;
  }

  test('the printed commands stop exactly the second copies, also those that hang, and while /etc/pve hangs', async () => {
    const { cluster } = rig.hosts;
    const [hp1, hp2] = cluster.nodes;
    const vmids = [100, 101, 102];
    await cluster.addGuests([
      ...vmids.map((vmid) => ({ vmid, node: hp1, isHa: false })),
      { vmid: 1000, node: hp2, isHa: false },
    ]);
    // The administrator takes the guests for dead, and starts them on hp2. The container is only a process in its cgroup.
    await hp1.runOnConsole(`mv /etc/pve/nodes/hp1/qemu-server/*.conf /etc/pve/nodes/hp2/qemu-server/
echo 'hostname: web' > /etc/pve/nodes/hp2/lxc/200.conf`);
    await hp2.runOnConsole(vmids.map((vmid) => `qm start ${vmid}`).join(' && '));
    const container = `$(findmnt -nt cgroup2 -o TARGET | tail -n 1)/lxc/200`;
    for (const host of [hp1, hp2])
      await host.runOnConsole(
        `mkdir -p ${container}; setsid sleep 900 <&- >&- 2>&- & echo $! > ${container}/cgroup.procs`,
      );
    await hp1.runOnConsole('touch /run/hung-101; kill -STOP $(cat /run/qemu-server/102.pid)');
    // Earlier releases advised this command, which leaves the process in a scope that is no longer active.
    await hp1.runOnConsole('systemctl stop 100.scope && kill -0 $(cat /run/qemu-server/100.pid)');
    await rig.connect();
    const { steps: commands } = await rig.app.plan(['finding'], {}, ({ steps }) => steps.length === 4);
    assert.deepEqual([...new Set(commands.map(({ where }) => where))], ['hp1']);

    await hp1.runOnConsole('kill -STOP $(cat /run/pve-cluster.pid)');
    for (const { command } of commands) await hp1.runOnConsole(command);
    await hp1.runOnConsole(`! pgrep -x kvm && grep -x 'populated 0' ${container}/cgroup.events`);
    await hp1.runOnConsole('kill -CONT $(cat /run/pve-cluster.pid)');
    for (const vmid of [...vmids, 1000]) assert.deepEqual(await cluster.nodesRunning(vmid), ['hp2']);
    await hp2.runOnConsole(`grep -x 'populated 1' ${container}/cgroup.events`);

    // The pid file of a killed VM stays, and here its pid goes to another VM.
    await hp1.runOnConsole(`set -e
echo 'name: other' > /etc/pve/local/qemu-server/300.conf && qm start 300
cp /run/qemu-server/300.pid /run/qemu-server/101.pid`);
    for (const { command } of commands) await hp1.runOnConsole(command);
    assert.deepEqual(await cluster.nodesRunning(300), ['hp1']);
    await rig.app.plan([]);
    for (const host of [hp1, hp2]) await host.runOnConsole(`qm stopall && echo 1 > ${container}/cgroup.kill`);
    await hp2.runOnConsole('rm /etc/pve/nodes/*/qemu-server/*.conf /etc/pve/nodes/*/lxc/*.conf');
  });

  test('a changed address, with repairs that are cancelled, fail and are interrupted, and then run again', async () => {
    await rig.connect();
    await rig.moveTo('hp3', '10.10.10.33');
    const plan = await rig.app.plan(
      ['address-changed'],
      {},
      ({ nodes }) => nodes.map(({ state }) => state).join() === 'quorate,quorate,no-quorum',
    );
    const { state } = await rig.app.attempt(plan, {}, [], async ({ id, steps }) => {
      if (steps.some((step) => step.id.endsWith('-stop') && step.state !== 'waiting'))
        await rig.on.app.api.cancel(id).catch(() => undefined);
    });
    assert.equal(state, 'cancelled');
    const planAgain = () =>
      until('a plan', WAIT_MS, async () => {
        const next = await rig.on.app.api.planRepair(rig.on.cluster.id, {});
        return next.steps.length > 0 && next;
      });
    const former = await rig.readConf();
    const readFiles = () => Promise.all(NODES.map((name) => rig.run(name, `cat ${LOCAL_CONF}`)));
    assert.deepEqual(await readFiles(), [former, former, former]);

    // hp1 installs the file with the higher version, and then hp2 cannot.
    await rig.run('hp2', `mkdir ${LOCAL_CONF}.unlisted`);
    assert.match((await rig.app.attempt(await planAgain())).error ?? '', /out of the nodelist.* failed on hp2/);
    assert.deepEqual(await readFiles(), [former, former, former]);
    await rig.run('hp2', `rmdir ${LOCAL_CONF}.unlisted`);

    // The app dies before the reload.
    const { steps } = await planAgain();
    const reload = steps.findIndex(({ action }) => action.kind === 'reload');
    for (const { command, where } of steps.slice(0, reload)) await rig.run(where, command);
    assert.notEqual((await readFiles())[0], former);
    await until('the former files', 2 * WAIT_MS, async () => (await readFiles()).every((text) => text === former));

    const { causes } = await planAgain();
    const again = await rig.app.repairInPage([...new Set(causes.map(({ kind }) => kind))]);
    assert.match(again.conf.text, /ring0_addr: 10\.10\.10\.33\n/);
    await rig.checkAfterReboot(again.conf.text);
  });

  test('all addresses changed, with an edit of the proposed file and a stale /etc/hosts', async () => {
    await rig.connect();
    const edited = (await rig.readConf()).replace(/(?<=name: hp(\d)[^}]*ring0_addr: ).*/g, '10.10.11.$1');
    for (const name of NODES) await rig.moveTo(name, `10.10.11.${name.at(-1)}`);
    await rig.run('hp1', 'echo 10.10.10.2 hp2.old >> /etc/hosts');
    await rig.reboot();
    const { conf, warnings } = await rig.app.repairInPage(['address-changed'], { text: edited });
    assert.match(warnings.join(), /\/etc\/hosts on hp1 maps hp2 to 10\.10\.10\.2/);
    await rig.checkAfterReboot(conf.text);
    assert.match(await rig.run('hp3', 'corosync-cfgtool -s'), /10\.10\.11\.3/);
  });

  test('a QDevice whose client is stopped, and no authkey on any node', async () => {
    await rig.connect();
    const conf = await addQDevice();
    await rig.hosts.runOnAll('systemctl stop corosync-qdevice; rm /etc/corosync/authkey');
    await rig.app.repairInPage(['qdevice', 'authkey']);
    await rig.checkAfterReboot(conf);
    await rig.waitFor('hp2', 'corosync-quorumtool -s -i | grep -q "^Total votes: *5"');
  });

  test('two lost nodes of three and a lost QDevice: refused while the nodes respond, then for now, then for good', async () => {
    await rig.connect();
    await addQDevice();
    await rig.hosts.run('qnetd', 'systemctl stop corosync-qnetd');
    // These nodes still respond to ping.
    const closeSsh =
      'table inet closed { chain input { type filter hook input priority 0; tcp dport 22 reject with tcp reset; }; }';
    for (const name of ['hp2', 'hp3']) await rig.run(name, `systemctl stop corosync && nft '${closeSsh}'`);
    const request = { missingNodes: 'permanent' } as const;
    const refused = await rig.app.plan(['no-majority'], request, ({ blockers }) => blockers.length === 2);
    assert.match(refused.blockers.join(), /^hp2 is running/);
    await rig.hosts.cutPower(['hp2', 'hp3']);
    const { warnings } = await rig.app.repairInPage(['no-majority'], { missingNodes: 'temporary' });
    assert.match(warnings.join(), /The QDevice is removed from corosync\.conf/);
    await rig.hosts.waitUntilWritable(['hp1']);
    await rig.reboot(['hp1']);
    await rig.waitFor('hp1', 'corosync-quorumtool -s -i | grep -q "^Quorate: *No"');
    const { conf, confirmations } = await rig.app.repairInPage(['no-majority'], request);
    assert.deepEqual(
      confirmations.map((confirmation) => confirmation.id),
      ['powered-off:hp2', 'powered-off:hp3'],
    );
    await rig.checkAfterReboot(conf.text, ['hp1']);
  });
});
