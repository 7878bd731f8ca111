/** Repairs a Proxmox VE cluster whose nodes have moved or are lost, or whose QDevice is. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { withDevice } from '../../../../agent/core/conf/index.ts';
import { until } from '../../../node/lab-nodes.ts';
import { whyNoHosts } from '../../lab/host-lab.ts';
import { LOCAL_CONF, NODES } from '../../proxmox/pve-hosts.ts';
import { raise, RepairRig, WAIT_MS } from './repair-rig.ts';

/**
 * A repair step that installs corosync.conf restores the former file after 90 s, unless Corosync has loaded the new one. This shortens
 * that wait to 20 s. It replaces only the value 90, so the test still times out if the product's wait becomes much longer.
 */
const withShortGuard = (command: string): string => command.replace('$(seq 90)', () => '$(seq 20)');

describe('the repair of the membership of a Proxmox VE cluster', { skip: whyNoHosts() }, () => {
  let rig: RepairRig;

  before(async () => {
    rig = await RepairRig.up({ hasQnetd: true });
    await rig.prepare();
  });
  afterEach((context) => rig.resetIfFailed(context));
  after(() => rig?.close());

  async function addQDevice(): Promise<void> {
    const conf = raise(withDevice(await rig.readConf(), rig.hosts.address('qnetd')).replace('tls: on', 'tls: off'));
    await rig.restartWith(conf, { hasQDevice: true });
  }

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
    for (const { command, where } of steps.slice(0, reload)) await rig.run(where, withShortGuard(command));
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
