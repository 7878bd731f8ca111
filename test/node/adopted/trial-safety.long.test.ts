/** The preflight, the evidence for Keep and the check of a rollback, on a real Corosync without our agent. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { after, before, beforeEach, describe, test } from 'node:test';
import { addLink, removeLink, setValue } from '../../../agent/core/conf/index.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { AppOnCluster, toDeafPort } from '../app-on-cluster.ts';
import { CorosyncHosts } from '../corosync-hosts.ts';
import { until, whyNoCorosyncLab } from '../lab-nodes.ts';
import { releasedSources, whyNoRelease } from '../released-agent.ts';

const NODES = ['db1', 'db2', 'db3'];
const TRIAL = '/var/lib/ringmaster-trial';

describe('a trial on an adopted cluster', { skip: whyNoCorosyncLab, timeout: 900_000 }, () => {
  let hosts: CorosyncHosts;
  let on: AppOnCluster;

  const onAll = (script: string): Promise<string[]> => Promise.all(NODES.map((name) => hosts.run(name, script)));
  const setToken = (token: number) => (text: string) => setValue(text, 'totem', 'token', String(token));
  const runningTokens = (): Promise<string[]> => onAll('corosync-cmapctl -g totem.token | cut -d= -f2 | xargs');
  const dropPort = (port: number): Promise<unknown> =>
    onAll(`nft add table inet fault && nft add chain inet fault in "{ type filter hook input priority 0; }" &&
nft add rule inet fault in udp dport ${port} drop`);
  const liftFault = (): Promise<unknown> => onAll('nft delete table inet fault 2>/dev/null; :');
  const tryOut = async (change: (text: string) => string, app = on): Promise<void> =>
    app.succeeded(await app.apply(await app.plan(change), 300_000));
  const connect = async (app: AppOnCluster): Promise<void> => {
    for (const name of NODES) await app.app.api.addHost(hosts.host(name));
    await until('the files of all three', 40_000, () => app.ringOf(3) && app.knowsAllFiles());
  };
  const seesNoTrial = (app: AppOnCluster): Promise<boolean> =>
    until('the end of the last trial', 90_000, () => app.ringOf(3) && app.cluster.apply === null);

  function addSecondLink(text: string): string {
    const added = addLink(text, 1, new Map(NODES.map((name, at) => [at + 1, `${hosts.address(name)}0`])));
    return added.ok ? added.value : assert.fail(added.error);
  }

  /** Runs the body while `fault` holds on db2. */
  async function withFault(fault: string, repair: string, body: () => Promise<unknown>): Promise<void> {
    await hosts.run('db2', fault);
    await body().finally(() => hosts.run('db2', repair));
  }

  before(async () => {
    hosts = await CorosyncHosts.make(NODES);
    for (const name of NODES) await hosts.run(name, `ip addr add ${hosts.address(name)}0/24 dev eth0`);
    const conf = setValue(hosts.conf('ledger', NODES, 3000), 'logging', 'to_logfile', 'yes');
    await hosts.startCorosync(NODES, setValue(conf, 'logging', 'logfile', '/var/log/corosync/corosync.log'));
    on = new AppOnCluster(hosts, 'ledger');
    await connect(on);
  });
  beforeEach(async () => {
    await liftFault();
    await seesNoTrial(on);
  });
  after(() => on.remove());

  test('is refused with the name of a file in uidgid.d that Corosync rejects', () =>
    withFault(
      'mkdir -p /etc/corosync/uidgid.d; printf "uidgid {\\n uid: 4711\\n gid: \\n}\\n" > /etc/corosync/uidgid.d/monitor',
      'rm /etc/corosync/uidgid.d/monitor',
      () => assert.rejects(on.plan(setToken(4000)), /db2: Corosync rejects \/etc\/corosync\/uidgid\.d\/monitor/),
    ));

  test('is refused when a reload would load another authkey on one node', () =>
    withFault(
      'cd /etc/corosync; mv authkey authkey.good; head -c 256 /dev/urandom > authkey',
      'cd /etc/corosync; mv authkey.good authkey',
      () => assert.rejects(on.plan(setToken(4000)), /authkey on db2 differs from the one on db1 and db3/),
    ));

  test('is refused when it restarts Corosync under DLM, and allowed when it only reloads', () =>
    withFault(
      'cp /bin/sleep /root/dlm_controld; setsid /root/dlm_controld 120 >/dev/null 2>&1 </dev/null & echo $! > /root/dlm.pid',
      'kill "$(cat /root/dlm.pid)"',
      async () => {
        await assert.rejects(on.plan(toDeafPort), /DLM is running on db2/);
        assert.equal((await on.plan(setToken(4000))).method, 'reload');
      },
    ));

  test('says when no safe rollback exists, and then does not restore a file that cannot work', () =>
    withFault('mv /var/log/corosync /var/log/gone', 'mv /var/log/gone /var/log/corosync', async () => {
      const moveLog = (text: string): string => setValue(text, 'logging', 'logfile', '/var/log/corosync.log');
      assert.match((await on.plan(moveLog)).warnings.join('\n'), /No safe rollback: .* db2: Corosync rejects it/);
      await tryOut(moveLog);
      await assert.rejects(
        on.app.api.revertConf(on.cluster.id),
        /not complete.*db1, db2 and db3: The new file was kept/,
      );
      await onAll('corosync -t');
      await until('the difference in the verdict', 20_000, () => !on.cluster.health.isSound);
    }));

  test('runs the scripts of the repository, and keeps a setting that knet rejects only with an override', async () => {
    await tryOut((text) => setValue(text, 'totem', 'knet_pmtud_interval', '100000'));
    for (const name of ['rollback-timer.sh', 'restore.sh', 'stack.sh']) {
      const source = join(import.meta.dirname, '../../../electron/host/node-scripts', name);
      assert.equal(readFileSync(hosts.path('db1', `${TRIAL}/${name}`), 'utf8'), readFileSync(source, 'utf8'));
    }
    await assert.rejects(on.app.api.confirmConf(on.cluster.id), /found unexpected problems.*knet_pmtud_interval/);
    await assert.rejects(on.app.api.confirmConf(on.cluster.id, ['link:0']), /found unexpected problems/);
    assert.match(
      await on.app.api.confirmConf(on.cluster.id, ['settings']),
      /was kept on db1, db2 and db3\. Accepted: /,
    );
  });

  test('that d93dd647 has opened is confirmed, or rolled back', { skip: whyNoRelease }, async (t) => {
    const source = pathToFileURL(join(await releasedSources('d93dd647'), 'electron/host/app.ts')).href;
    const released = new AppOnCluster(hosts, 'ledger', ((await import(source)) as { HostApp: typeof HostApp }).HostApp);
    t.after(() => released.app.close());
    await connect(released);
    await tryOut(setToken(3100), released);
    await hosts.run('db1', `test -e ${TRIAL}/watchdog`);
    assert.match(await on.app.api.confirmConf(on.cluster.id), /was kept on db1, db2 and db3/);
    await seesNoTrial(released);
    await tryOut(setToken(3200), released);
    assert.match(await on.app.api.revertConf(on.cluster.id), /db1, db2 and db3 have the old file again/);
    assert.deepEqual(await runningTokens(), ['3100\n', '3100\n', '3100\n']);
  });

  test('is not kept while the membership is cached and the token has stopped, and returns without a restart', async () => {
    await tryOut((text) => setToken(12_000)(addSecondLink(text)));
    await on.app.api.confirmConf(on.cluster.id);
    await seesNoTrial(on);
    const pids = await onAll('pidof corosync');
    await tryOut((text) => {
      const removed = removeLink(text, 0);
      return removed.ok ? removed.value : assert.fail(removed.error);
    });
    await dropPort(5406);
    assert.match(await hosts.run('db1', 'corosync-quorumtool -s'), /^Total votes: +3$/m);
    await assert.rejects(
      on.app.api.confirmConf(on.cluster.id, ['token', 'link:1']),
      /token was not received on db1, db2 and db3/,
    );
    // Link 1 worked before the change, and is still blocked.
    await assert.rejects(
      on.app.api.revertConf(on.cluster.id),
      /not complete.*old file again.*Link 1 is down on all nodes/,
    );
    assert.deepEqual(await onAll('pidof corosync'), pids);
    assert.match(await hosts.run('db1', 'corosync-quorumtool -s'), /^Total votes: +3$/m);
  });
});
