/**
 * A cluster that runs Corosync and not our agent, shown and changed over SSH. Each test leaves the cluster whole for the
 * next.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import type { HostView } from '../../../electron/host/api.ts';
import { AppOnCluster, LOCAL_CONF } from '../app-on-cluster.ts';
import { CorosyncHosts } from '../corosync-hosts.ts';
import { until, whyNoCorosyncLab } from '../lab-nodes.ts';

const MEMBERS = ['db1', 'db2', 'db3'];

describe('a cluster that runs Corosync and not our agent', { skip: whyNoCorosyncLab, timeout: 440_000 }, () => {
  let hosts: CorosyncHosts;
  let on: AppOnCluster;

  const host = (name: string): HostView | null =>
    on.app.snapshot().hosts.find((one) => one.host.address === hosts.address(name)) ?? null;
  const running = async (name: string, key: string): Promise<string> =>
    (await hosts.run(name, `corosync-cmapctl -g ${key}`)).trim();
  const withToken =
    (token: number) =>
    (text: string): string =>
      setValue(text, 'totem', 'token', String(token));
  /** Applies another token timeout, which is then to be confirmed. */
  const applyToken = async (token: number, confirmWithinMs: number): Promise<void> => {
    const plan = await on.plan(withToken(token));
    assert.equal(plan.method, 'reload');
    await on.succeeded(await on.apply(plan, confirmWithinMs));
  };

  before(async () => {
    hosts = await CorosyncHosts.make([...MEMBERS, 'db4']);
    await hosts.startCorosync(MEMBERS, hosts.conf('payroll', MEMBERS, 2000));
    on = new AppOnCluster(hosts, 'payroll');
  });
  after(() => on.remove());

  test('the app sees the whole cluster from one host, and offers to add the others', async () => {
    await on.app.api.addHost(hosts.host('db1'));
    await until('the ring of three', 40_000, () => on.ringOf(3));
    const { adopted, quorum, members, ringId, configVersion, transport } = on.cluster;
    assert.equal(quorum.quorate, true);
    assert.match(ringId ?? '', /^1\.[0-9a-f]+$/);
    assert.deepEqual([configVersion, transport], [1, 'knet']);
    assert.deepEqual(
      members.map(({ name, hostId }) => [name, hostId !== null]),
      [
        ['db1', true],
        ['db2', false],
        ['db3', false],
      ],
    );
    assert.equal(adopted?.manager, 'plain');
    assert.match(adopted?.versions ?? '', /^Corosync 3\./);
    assert.deepEqual(
      adopted?.offers.map(({ name, address }) => [name, address]),
      [
        ['db2', hosts.address('db2')],
        ['db3', hosts.address('db3')],
      ],
    );
    assert.equal(on.app.snapshot().hosts.length, 1);
  });

  test('the app shows the latency and MTU of links, and the statistics of the ring', async () => {
    const link = await until('a measured link', 30_000, () => {
      const found = host('db1')?.adopted?.links.find(({ peer }) => peer === 2);
      return found !== undefined && found.latencyUs !== null && found.mtu !== null ? found : null;
    });
    assert.equal(link.connected, true);
    assert.ok((link.mtu ?? 0) > 400 && (link.mtu ?? 0) < 1500, String(link.mtu));
    assert.ok((host('db1')?.adopted?.statistics?.messagesSent ?? 0) > 0);
  });

  test('the app writes nothing to a host that it only reads', async () => {
    for (const place of ['var/lib/ringmaster', 'etc/corosync/corosync.conf.bak']) {
      assert.equal(existsSync(hosts.path('db1', place)), false, place);
    }
    assert.equal((await hosts.run('db1', 'ls /run /tmp')).includes('ringmaster'), false);
  });

  test('a change is refused while a member cannot be reached, because every node needs the same file', async () => {
    await assert.rejects(on.plan(withToken(3000)), /db2 and db3 are online but unreachable/);
  });

  test('one step adds the others with the same key, also one that only the first node reaches', async () => {
    const laptop = hosts.address('db3').replace(/\d+$/, '254');
    const chain = `nft 'add chain inet private in { type filter hook input priority 0; }'`;
    await hosts.run('db3', `nft add table inet private; ${chain}`);
    await hosts.run('db3', `nft add rule inet private in ip saddr ${laptop} tcp dport 22 reject with tcp reset`);
    await hosts.run('db1', 'cp /root/.ssh/known_hosts /root/kept; sed -i /db2/d /root/.ssh/known_hosts; ssh-keygen -H');
    const { nodes } = await on.app.api.offerOtherNodes(on.cluster.id);
    await hosts.run('db1', 'mv /root/kept /root/.ssh/known_hosts');
    assert.deepEqual(
      nodes.map(({ name, key, isThroughFirst }) => [name, key.kind, isThroughFirst]),
      [
        ['db2', 'unknown', false],
        ['db3', 'confirmed', true],
      ],
    );
    await on.app.api.addOtherNodes(on.cluster.id, [2, 3]);
    await until('the files of all three', 30_000, () => on.knowsAllFiles());
    await on.app.api.removeHost(host('db3')?.id ?? '');
    await hosts.run('db3', 'nft delete table inet private');
    await on.app.api.addHost(hosts.host('db3'));
    await until('db3 again', 30_000, () => on.knowsAllFiles());
  });

  test('the plan names a wrong address, a name that one node lacks, and what Corosync itself refuses', async () => {
    const third = (address: string) =>
      on.plan((text) => text.replace(`_addr: ${hosts.address('db3')}`, `_addr: ${address}`));
    await assert.rejects(
      third(`${hosts.address('db3')}3`),
      /ring0_addr \S+ is not assigned to any interface of db3\. db3 has /,
    );
    for (const name of ['db1', 'db3']) await hosts.run(name, `echo ${hosts.address('db3')} ring3 >> /etc/hosts`);
    await assert.rejects(third('ring3'), /ring0_addr ring3 cannot be resolved on db2\./);
    const noKey = on.plan((text) => setValue(text, 'totem', 'keyfile', '/etc/corosync/nokey'));
    await assert.rejects(noKey, /db\d: Corosync rejects it: .*nokey/);
  });

  test('the app names a node whose corosync.conf differs, and says what to do', async () => {
    await until('the files of all three', 30_000, () => on.knowsAllFiles());
    await hosts.run('db3', `sed -i 's/token: 2000/token: 2500/' /${LOCAL_CONF}`);
    const found = await until(
      'the finding',
      20_000,
      () => on.cluster.findings.find(({ id, nodes }) => id === 'drift' && nodes.join() === 'db3') ?? null,
    );
    assert.equal(found.message, 'db3 has a different corosync.conf than db1 and db2: both are version 1.');
    assert.match(found.remedy?.text ?? '', /The repair shows the differences, and installs one file on all nodes/);
    await hosts.run('db3', `sed -i 's/token: 2500/token: 2000/' /${LOCAL_CONF}`);
    await until('no finding', 20_000, () => on.cluster.findings.every(({ id }) => id !== 'drift'));
  });

  test('an apply takes effect on every node, and stays when it is confirmed', async () => {
    await applyToken(3000, 60_000);
    const waiting = on.cluster.apply;
    assert.equal(waiting?.phase, 'confirm');
    assert.ok((waiting?.remainingMs ?? 0) > 40_000);
    for (const name of MEMBERS) assert.match(await running(name, 'totem.token'), /= 3000$/);
    await on.app.api.confirmConf(on.cluster.id);
    for (const name of MEMBERS) {
      assert.match(on.onDisk(name), /config_version: 2\n/);
      await until(
        `no trace on ${name}`,
        10_000,
        async () =>
          (await hosts.on(name, '! ls -d /var/lib/ringmaster* /run/ringmaster* /etc/*/*ringmaster*')).code === 0,
      );
    }
    assert.equal((await on.app.api.confHistory(on.cluster.id))[0]?.outcome, 'confirmed');
  });

  test('after an edit by hand that waits for a restart, the plan says so and the apply succeeds', async () => {
    // Corosync 3 keeps rrp_mode in cmap but does not use it, so no node has to restart.
    for (const name of MEMBERS) {
      await hosts.run(name, `sed -i 's/^totem {/totem {\\n  rrp_mode: passive/' /${LOCAL_CONF}`);
    }
    await applyToken(3100, 60_000);
    await on.app.api.confirmConf(on.cluster.id);
    for (const name of MEMBERS) {
      await hosts.run(name, `sed -i 's/ip_version: .*/ip_version: ipv4/; /rrp_mode/d' /${LOCAL_CONF}`);
    }
    const plan = await on.plan(withToken(3000));
    assert.equal(plan.method, 'whole-restart');
    assert.match(plan.warnings.join(' '), /wait(s|ing) for Corosync to be restarted on db1, db2 and db3/);
    await on.succeeded(await on.apply(plan, 60_000));
    await on.app.api.confirmConf(on.cluster.id);
    for (const name of MEMBERS) assert.match(await running(name, 'totem.ip_version'), /= ipv4$/);
  });

  test('an apply that needs restarts restarts one node after the other, and quorum holds all the time', async () => {
    const plan = await on.plan((text) => setValue(text, 'totem', 'link_mode', 'active'));
    assert.equal(plan.method, 'rolling-restart', JSON.stringify(plan, null, 1));
    const pids = async (): Promise<string[]> => Promise.all(MEMBERS.map((name) => hosts.run(name, 'pidof corosync')));
    const before = await pids();
    const { operation } = await on.apply(plan, 60_000);
    const view = await until('its end', 120_000, async () => {
      const samples = await Promise.all(MEMBERS.map((name) => hosts.on(name, 'corosync-quorumtool -s')));
      const quorate = samples.filter(({ stdout }) => /^Quorate: +Yes/m.test(stdout)).length;
      assert.ok(quorate >= 2, samples.map(({ stdout, stderr }) => stdout + stderr).join('\n'));
      return on.endedOperation(operation);
    });
    assert.equal(view.state, 'done', JSON.stringify(view, null, 1));
    await on.app.api.confirmConf(on.cluster.id);
    for (const [index, pid] of (await pids()).entries()) assert.notEqual(pid, before[index], MEMBERS[index]);
    for (const name of MEMBERS) assert.match(await running(name, 'totem.link_mode'), /= active$/);
  });

  test('an apply that is rolled back leaves the old file and the old settings on every node', async () => {
    const before = on.onDisk('db2');
    await applyToken(4000, 60_000);
    await on.app.api.revertConf(on.cluster.id);
    for (const name of MEMBERS) {
      assert.equal(on.onDisk(name), before);
      assert.match(await running(name, 'totem.token'), /= 3000$/);
    }
  });

  test('without a confirmation every node rolls back by itself, even with the app gone and the nodes cut off', async () => {
    const before = on.onDisk('db1');
    await applyToken(5000, 6_000);
    on.app.close();
    await hosts.cut(['db3']);
    for (const name of MEMBERS) {
      await until(
        `${name} is back`,
        40_000,
        async () => on.onDisk(name) === before && /= 3000$/.test(await running(name, 'totem.token')),
      );
    }
    await hosts.cut([]);
    on.reopen();
    await until('the ring of three', 40_000, () => on.ringOf(3));
    assert.deepEqual([...new Set(MEMBERS.map((name) => on.onDisk(name)))], [before]);
  });

  test('an apply changes no node while another change waits for its confirmation on one of them', async () => {
    const before = on.onDisk('db1');
    const plan = await on.plan(withToken(6000));
    await hosts.run(
      'db2',
      'rm -rf /var/lib/ringmaster-trial; mkdir /var/lib/ringmaster-trial; echo {} > /var/lib/ringmaster-trial/meta.json; ' +
        'sleep 60 >/dev/null 2>&1 & echo $! > /run/ringmaster-trial.pid',
    );
    const view = await on.ended((await on.apply(plan, 10_000)).operation);
    assert.equal(view.state, 'failed');
    assert.match(view.error ?? '', /db2: another change is waiting for confirmation here/);
    await hosts.run(
      'db2',
      'kill $(cat /run/ringmaster-trial.pid); rm -rf /var/lib/ringmaster-trial /run/ringmaster-trial.pid',
    );
    for (const name of MEMBERS) assert.equal(on.onDisk(name), before);
  });

  test('a host with Corosync joins, and every member counts its vote', async () => {
    const { id } = await on.app.api.addHost(hosts.host('db4'));
    await until('db4 is looked at', 20_000, () => (host('db4')?.adopted?.corosync ?? null) !== null);
    const { checks, places } = await on.app.api.preflightJoin(on.cluster.id, [id]);
    assert.deepEqual(
      checks.filter(({ state }) => state === 'fail'),
      [],
    );
    assert.equal(places[0]?.nodeId, 4);
    await on.succeeded(await on.app.api.join(on.cluster.id, [id]));
    await until('the ring of four', 30_000, () => on.ringOf(4));
    assert.equal(on.onDisk('db4'), on.onDisk('db1'));
    assert.equal((await hosts.run('db4', 'stat -c %a /etc/corosync/authkey')).trim(), '400');
  });

  test('a removed node is stopped and loses its corosync.conf; the others load a file without it', async () => {
    await on.succeeded(await on.app.api.removeNodes(on.cluster.id, [4], false));
    await until('the ring of three', 30_000, () => on.ringOf(3));
    for (const name of MEMBERS) assert.doesNotMatch(on.onDisk(name), /db4/);
    assert.equal(existsSync(hosts.path('db4', LOCAL_CONF)), false);
    assert.match(await hosts.run('db1', 'corosync-quorumtool -s || true'), /Expected votes: +3/);
  });

  test('the app names a node whose Corosync has stopped, and says how to start it', async () => {
    await hosts.run('db3', 'service corosync stop');
    const found = await until(
      'the finding',
      30_000,
      () => on.cluster.findings.find(({ id, nodes }) => id === 'stopped' && nodes.join() === 'db3') ?? null,
    );
    assert.match(found.remedy?.commands?.[0] ?? '', /corosync start/);
    // The app reads the hosts one by one, so the votes may still come from an earlier reading of another host.
    await until('two votes', 20_000, () => on.cluster.quorum.totalVotes === 2);
    await hosts.run('db3', 'service corosync start');
    await until('the ring of three', 40_000, () => on.ringOf(3));
  });
});
