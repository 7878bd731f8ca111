/** A node of a pcs cluster is off on purpose during a change, and returns: with and without its services enabled at boot. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setConfigVersion } from '../../../agent/core/conf/index.ts';
import { until } from '../../../agent/os/wait.ts';
import { listProblems } from '../../../agent/core/health/presenter/problems.ts';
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

  async function changeWhileOff(tokenMs: number): Promise<void> {
    const [, , hp3] = pcs.nodes;
    await on.mark();
    await hp3.run('systemctl stop pacemaker corosync');
    await on.waitForAlarm(/powered on/);
    await hp3.cutPower();
    await on.waitUntilCalm();
    // The first change must not make the second one impossible.
    for (const ms of [tokenMs - 100, tokenMs]) assert.equal((await on.applyAndKeep(withToken(ms))).version, 0);
  }

  async function expectReturn(tokenMs: number): Promise<void> {
    await pcs.waitForResources();
    for (const host of pcs.nodes) assert.equal(await host.run(RUNNING), `${tokenMs} 3\n`);
    assert.equal(await pcs.nodes[2].run(`cat ${CONF}`), await pcs.nodes[0].run(`cat ${CONF}`));
    await on.waitUntilWhole();
    assert.deepEqual(pcs.power.fenced, []);
  }

  test('gets the file before its services are started by hand', async () => {
    const [, , hp3] = pcs.nodes;
    await changeWhileOff(4000);
    assert.match(
      JSON.stringify(await on.app.api.planWake(on.cluster.id, 3)),
      /\/etc\/ethers on hp1.*Install etherwake/,
    );
    const { operation } = await on.app.api.wakeNode(on.cluster.id, 3);
    await hp3.start();
    assert.match((await on.succeeded(({ kind }) => kind === 'finish-change')).result, /You can start them now/);
    assert.match((await on.succeeded(({ id }) => id === operation)).result, /"pcs cluster start"/);
    await hp3.run('pcs cluster start');
    await expectReturn(4000);
  });

  test('joins with its old file, which has no version, and then loads the new one', async () => {
    const [, , hp3] = pcs.nodes;
    on.close();
    await pcs.restart(firstConf);
    await pcs.waitForResources();
    await Promise.all(pcs.nodes.map((host) => host.run('systemctl enable --quiet corosync pacemaker')));
    on = await OffSession.open(pcs.lab);
    await changeWhileOff(4500);
    on.app.close();
    await hp3.start();
    await pcs.waitForResources();
    on.restart();
    assert.match((await on.succeeded(({ kind }) => kind === 'finish-change')).result, /has rejoined/);
    await expectReturn(4500);
  });

  test('is an alarm until it is fenced, and then allows no change, because its file has a version', async () => {
    const [hp1, , hp3] = pcs.nodes;
    const { offeredVersion = 0, text } = await on.plan(withToken(4600));
    assert.equal((await on.applyAndKeep(() => setConfigVersion(text, offeredVersion))).version, 1);
    await on.mark();
    pcs.power.isEnabled = false;
    await hp3.cutPower();
    await on.waitForAlarm(/waiting for the fencing of hp3/);
    await hp1.run('pcs stonith confirm hp3 --force');
    await on.waitFor('the mark', () => on.hp3.offMark?.isOff === true);
    await assert.rejects(on.plan(withToken(5000)), /ghost member.*hp1 and hp2 are not known to have it/);
  });

  test('is told to get the new file when its Corosync exits because of its older version', async () => {
    const [hp1, , hp3] = pcs.nodes;
    await on.app.api.markOff(on.cluster.id, on.hp3.nodeId, false);
    assert.equal((await on.applyAndKeep(withToken(5000))).version, 2);
    await hp3.start();
    const hasExited = async () =>
      (await hp3.attempt('journalctl -b -u corosync | grep "my config version"')).code === 0;
    assert.ok(await until(hasExited, 60_000, 1000));
    await on.waitFor('the cause', ({ findings }) => findings.some(({ fault }) => fault === 'stranded'));
    // Corosync runs briefly on hp3 before it exits. Until the app sees the exit, it reports hp3 as cut off and mentions the cables.
    await on.waitFor('the exit', () => on.hp3.status.state === 'stopped');
    const problems = JSON.stringify(listProblems(on.cluster));
    assert.match(problems, /hp3 cannot rejoin the cluster.*Copy \/etc\/corosync\/corosync.conf from hp[12] to hp3/);
    assert.doesNotMatch(problems, /cables/);
    await hp3.run(
      `cat > ${CONF} <<'END'\n${await hp1.run(`cat ${CONF}`)}END\nsystemctl reset-failed; systemctl restart corosync pacemaker`,
    );
    await pcs.waitForResources();
    assert.equal(await hp3.run(RUNNING), '5000 2 3\n');
  });
});
