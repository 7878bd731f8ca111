/**
 * Trials when /etc/pve or a rollback timer fails. The rollback must never empty /etc/pve/corosync.conf, and the app must cope with one
 * that is empty.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { after, before, describe, test, type TestContext } from 'node:test';
import { setValue } from '../../../../agent/core/conf/index.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import { TIMER_FILES } from '../../../../electron/host/node-scripts/scripts.ts';
import { AppOnCluster } from '../../../node/app-on-cluster.ts';
import { until } from '../../../node/lab-nodes.ts';
import { whyNoHosts } from '../../lab/host-lab.ts';
import { CLUSTER_NAME, NODES, PveHosts, SHARED_CONF } from '../../proxmox/pve-hosts.ts';
import { agreeTo } from './procedures-on-pve.ts';

/** With one temporary name for all nodes, 5 of 30 such rounds left an empty file on the real pmxcfs. */
const ROUNDS = 30;

const TRIAL_FILES = '/var/lib/ringmaster-trial /etc/systemd/system/ringmaster-trial.service';
const withToken = (ms: number) => (text: string) => setValue(text, 'totem', 'token', String(ms));

describe('the shared file', { skip: whyNoHosts(), timeout: 1_400_000 }, () => {
  let hosts: PveHosts;

  before(async () => {
    hosts = await PveHosts.up();
  });
  after(() => hosts?.remove());

  async function openApp(t: TestContext, names: readonly string[] = NODES): Promise<AppOnCluster> {
    const on = new AppOnCluster(hosts, CLUSTER_NAME);
    t.after(() => on.app.close());
    for (const name of names) await on.app.api.addHost(hosts.login(name));
    const countKnown = (): number => on.cluster.members.filter(({ diskVersion }) => diskVersion !== null).length;
    await until('the cluster in the app', 90_000, () => on.ringOf(3) && countKnown() === names.length);
    return on;
  }

  const readTokens = async (): Promise<number[]> =>
    (await hosts.runOnAll('corosync-cmapctl -g totem.token')).map((line) => Number(line.split('=')[1]));

  async function waitForEndOfTrial(on: AppOnCluster): Promise<void> {
    await hosts.runOnAll(`timeout 90 sh -c 'while ls -d ${TRIAL_FILES} 2>/dev/null | grep -q .; do sleep 1; done'`);
    await until('a healthy cluster', 60_000, () => on.cluster.health.isSound && on.cluster.apply === null);
  }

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
    const on = await openApp(t);
    const plan = await on.plan(withToken(4000));
    await on.succeeded(await on.apply(plan, 60_000));
    await on.app.api.confirmConf(on.cluster.id);
    assert.deepEqual(await hosts.runOnAll(`cat ${SHARED_CONF}`), Array(NODES.length).fill(plan.text));
  });

  test('that hangs on one node refuses every change quickly, also in an app that reaches only another node', async (t) => {
    const [on, remote] = await Promise.all([openApp(t), openApp(t, ['hp1'])]);
    const { api } = on.app;
    const { id } = on.cluster;
    const plan = await on.plan(withToken(4100));
    await remote.plan(withToken(4100));
    const original = await hosts.run('hp1', `cat ${SHARED_CONF}`);
    await hosts.run('hp3', 'systemctl kill --signal=STOP pve-cluster');
    t.after(() => hosts.attempt('hp3', 'systemctl kill --signal=CONT pve-cluster'));

    const other = on.cluster.members[1]?.hostId ?? assert.fail();
    const calls = [
      () => on.apply(plan, 60_000),
      () => api.planConf(id, plan.text, plan.baseDigest),
      () => api.join(id, [other]),
      () => api.removeNodes(id, [2], false),
      () => api.addQDevice(id, { hostId: other }),
      () => remote.apply(plan, 60_000),
    ];
    for (const call of calls) {
      const startedMs = Date.now();
      await assert.rejects(
        call(),
        /cannot be changed while \/etc\/pve hangs on hp3\..*"systemctl restart pve-cluster"/,
      );
      t.diagnostic(`refused after ${Date.now() - startedMs} ms`);
      assert.ok(Date.now() - startedMs < 30_000);
    }
    assert.equal(await hosts.run('hp1', `cat ${SHARED_CONF}`), original);

    await hosts.run('hp3', 'systemctl restart pve-cluster');
    await hosts.waitUntilWritable();
    await on.plan(withToken(4100));
    await remote.plan(withToken(4100));
  });

  test('that a pmxcfs has given up refuses a change, although it can still be read there', async (t) => {
    const on = await openApp(t, ['hp1']);
    t.after(async () => {
      await hosts.run('hp3', 'systemctl restart pve-cluster');
      await hosts.waitUntilWritable();
    });
    // The limit fails the next write of its database, as a full disk does.
    await hosts.run('hp3', 'prlimit --pid "$(cat /run/pve-cluster.pid)" --fsize=1');
    await hosts.run('hp1', 'echo change > /etc/pve/given-up');
    const isOut = `! corosync-cpgtool | sed -n '/^pve_dcdb_v1/,/^pve_kv/p' | grep -q ' 3 ('`;
    await hosts.run('hp1', `timeout 30 sh -c ${quote(`until ${isOut}; do sleep 1; done`)}`);
    await assert.rejects(on.plan(withToken(4100)), /is not working on hp3\. Its pmxcfs is not connected to the others/);
  });

  test('whose rollback timers have stopped is rolled back or kept by another app', async (t) => {
    const [first, second] = await Promise.all([openApp(t), openApp(t)]);
    const { id } = second.cluster;
    const before = await readTokens();
    const stopTimers = async (script: string): Promise<void> => {
      await first.succeeded(await first.apply(await first.plan(withToken(4200)), 300_000));
      await hosts.runOnAll(script);
      await until('the alarm', 60_000, () => second.cluster.facts.stoppedTrial?.nodes.length === 3);
      assert.match(second.cluster.health.headline, /^The rollback timer has stopped on hp1, hp2 and hp3/);
      await assert.rejects(second.plan(withToken(4300)), /Roll it back or keep it first/);
    };

    await stopTimers(`systemctl stop ringmaster-trial && rm /etc/systemd/system/ringmaster-trial.service &&
      systemctl daemon-reload && echo 1 > /var/lib/ringmaster-trial/deadline`);
    await second.app.api.revertConf(id);
    assert.deepEqual(await readTokens(), before);
    await waitForEndOfTrial(second);

    await stopTimers('kill -STOP "$(cat /run/ringmaster-trial.pid)" && echo 1 > /var/lib/ringmaster-trial/deadline');
    assert.match(await second.app.api.confirmConf(id), /was kept on hp1, hp2 and hp3/);
    await waitForEndOfTrial(second);
    assert.deepEqual(await readTokens(), [4200, 4200, 4200]);
    assert.deepEqual((await second.app.api.planRepair(id, {})).blockers, []);
  });

  test('raises no alarm after somebody else has edited it during the countdown', async (t) => {
    const on = await openApp(t);
    const { api } = on.app;
    await on.succeeded(await on.apply(await on.plan(withToken(4500)), 300_000));
    const raise = String.raw`awk '$1 == "config_version:" { $2++ } { print }' ${SHARED_CONF} > /root/edited`;
    await hosts.run('hp2', `${raise} && cp /root/edited ${SHARED_CONF}.new && mv ${SHARED_CONF}.new ${SHARED_CONF}`);
    await hosts.runOnAll("timeout 90 sh -c 'until [ -s /var/lib/ringmaster-trial/outcome ]; do sleep 1; done'");
    const findError = () =>
      on.app.snapshot().operations.find(({ error }) => error?.includes('edited during the trial'))?.error;
    await until('the end of the task', 60_000, () => findError() !== undefined);
    assert.match(findError() ?? '', /was not fully rolled back on hp\d: corosync.conf was edited/);
    await until('a healthy cluster', 30_000, () => on.cluster.health.isSound && on.cluster.applyCheck === undefined);
    assert.deepEqual(await readTokens(), [4500, 4500, 4500]);
    assert.match((await api.confHistory(on.cluster.id))[0]?.incomplete ?? '', /edited during the trial/);

    await on.succeeded(await on.apply(await on.plan(withToken(4600)), 300_000));
    await api.confirmConf(on.cluster.id);
    await waitForEndOfTrial(on);
  });

  test('has no incomplete rollback once a node that died in the trial is removed', async (t) => {
    const on = await openApp(t);
    const { api } = on.app;
    const { id } = on.cluster;
    const hasFinding = (wanted: string): boolean => on.cluster.findings.some((found) => found.id === wanted);
    await on.succeeded(await on.apply(await on.plan(withToken(4400)), 300_000));
    await hosts.cutPower(['hp3']);
    await until(
      'the rollback',
      240_000,
      () => hasFinding('rollback-incomplete') && on.cluster.facts.underWay.length === 0,
    );
    await hosts.run('hp1', "timeout 200 sh -c 'until [ -s /var/lib/ringmaster-trial/outcome ]; do sleep 1; done'");
    await on.succeeded(await api.removeNodes(id, [3], true, agreeTo((await api.planRemoval(id, [3]))?.procedure)));
    await until('the end of the finding', 60_000, () => !hasFinding('rollback-incomplete'));

    await hosts.run('hp2', 'systemctl stop pve-cluster');
    await until('the outage as an error', 60_000, () => hasFinding('no-tree'));
  });
});
