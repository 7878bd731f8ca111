/** A node of a pcs cluster is off on purpose during a change, and returns: with and without its services enabled at boot. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { OffSession, RUNNING, withToken } from './off-session.ts';

const CONF = '/etc/corosync/corosync.conf';

describe('a node of a pcs cluster that is off on purpose', { skip: whyNoHosts(), timeout: 1_200_000 }, () => {
  let pcs: PcsCluster;
  let on: OffSession;
  let firstConf = '';

  before(async () => {
    pcs = await PcsCluster.up();
    await pcs.qnetd.cutPower();
    firstConf = await pcs.nodes[0].run(`cat ${CONF}`);
    on = await OffSession.open(pcs.lab);
  });
  after(async () => {
    on?.close();
    await pcs?.down();
  });

  async function changeWhileOff(tokenMs: number): Promise<number> {
    const [, , hp3] = pcs.nodes;
    await on.mark();
    await hp3.run('systemctl stop pacemaker corosync');
    await on.waitForAlarm(/powered on/);
    await hp3.cutPower();
    await on.waitUntilCalm();
    return (await on.applyAndKeep(withToken(tokenMs))).version;
  }

  async function expectReturn(tokenMs: number, version: number): Promise<void> {
    await pcs.waitForResources();
    for (const host of pcs.nodes) assert.equal(await host.run(RUNNING), `${tokenMs} ${version} 3\n`);
    assert.equal(await pcs.nodes[2].run(`cat ${CONF}`), await pcs.nodes[0].run(`cat ${CONF}`));
    await on.waitUntilWhole();
    assert.deepEqual(pcs.power.fenced, []);
  }

  test('gets the file before its services are started by hand', async () => {
    const [, , hp3] = pcs.nodes;
    const version = await changeWhileOff(4000);
    assert.match(
      JSON.stringify(await on.app.api.planWake(on.cluster.id, 3)),
      /\/etc\/ethers on hp1.*Install etherwake/,
    );
    const { operation } = await on.app.api.wakeNode(on.cluster.id, 3);
    await hp3.start();
    assert.match((await on.succeeded(({ kind }) => kind === 'finish-change')).result, /You can start them now/);
    assert.match((await on.succeeded(({ id }) => id === operation)).result, /"pcs cluster start"/);
    await hp3.run('pcs cluster start');
    await expectReturn(4000, version);
  });

  test('joins with its old file, which has no version, and then loads the new one', async () => {
    const [, , hp3] = pcs.nodes;
    on.close();
    await pcs.restart(firstConf);
    await pcs.waitForResources();
    await Promise.all(pcs.nodes.map((host) => host.run('systemctl enable --quiet corosync pacemaker')));
    on = await OffSession.open(pcs.lab);
    const version = await changeWhileOff(4500);
    on.app.close();
    await hp3.start();
    await pcs.waitForResources();
    on.restart();
    assert.match((await on.succeeded(({ kind }) => kind === 'finish-change')).result, /has rejoined/);
    await expectReturn(4500, version);
  });

  test('is an alarm until it is fenced, and then allows no change, because its file has a version', async () => {
    const [hp1, , hp3] = pcs.nodes;
    await on.mark();
    pcs.power.isEnabled = false;
    await hp3.cutPower();
    await on.waitForAlarm(/waiting for the fencing of hp3/);
    await hp1.run('pcs stonith confirm hp3 --force');
    await on.waitFor('the mark', () => on.hp3.offMark?.isOff === true);
    await assert.rejects(on.plan(withToken(5000)), /ghost member.*hp1 and hp2 are not known to have it/);
  });
});
