/** Trials on a cluster that the real pcs created: with a slow sbd, a split brain, a stopped timer, an edit by pcs, and a node that is off. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import { until } from '../../../agent/os/wait.ts';
import type { ClusterView, OperationView } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { toDeafPort as toOtherPort } from '../../node/app-on-cluster.ts';
import { appWith } from '../app-on-host.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PcsCluster } from '../pcs-cluster.ts';

const CONF = '/etc/corosync/corosync.conf';

/** Has the dependencies of sbd's src/sbd.service.in, and only sleeps. The real sbd needs a watchdog. */
const SLOW_SBD = `set -e
printf 'SBD_DEVICE=/dev/null\\nSBD_DELAY_START=125\\n' > /etc/default/sbd
cat > /etc/systemd/system/sbd.service <<'END'
[Unit]
Before=pacemaker.service
PartOf=corosync.service
[Service]
Type=oneshot
RemainAfterExit=yes
EnvironmentFile=/etc/default/sbd
ExecStart=/bin/sleep $SBD_DELAY_START
[Install]
RequiredBy=corosync.service pacemaker.service
END
systemctl enable --quiet sbd`;
const NO_SBD =
  'systemctl disable --quiet sbd; rm /etc/default/sbd /etc/systemd/system/sbd.service; systemctl daemon-reload';

/** The same unit without its sleep, for an sbd that seems to run. Its start delay is too short for a token of 30 s. */
const DELAYED_SBD = `${SLOW_SBD.replace('oneshot', 'oneshot\nTimeoutStartSec=90').replace('$SBD_DELAY_START', '0')}
printf 'SBD_WATCHDOG_TIMEOUT=15\\nSBD_DELAY_START=38\\n' > /etc/default/sbd
printf '%10s\\n' "$(pidof corosync)" > /run/sbd.pid
systemctl daemon-reload`;
const READ_TIMERS = `echo $(grep DELAY /etc/default/sbd) $(systemctl show -p TimeoutStartUSec sbd) \\
  $(crm_attribute --name stonith-timeout --query --quiet --default none)`;

const CUT_RING = `nft 'add table inet cut; add chain inet cut in { type filter hook input priority 0; };
add chain inet cut out { type filter hook output priority 0; };
add rule inet cut in udp dport 5405-5412 drop; add rule inet cut out udp dport 5405-5412 drop'`;

/** Simulates a busy node. The app runs stat whenever it reads a host, and this delays stat by five seconds. */
const SLOW_READINGS = `mv /usr/bin/stat /usr/bin/stat.real
printf '#!/bin/sh\\nsleep 5\\nexec stat.real "$@"\\n' > /usr/bin/stat && chmod +x /usr/bin/stat`;

const SLOW_SYSTEMCTL = '/usr/local/sbin/systemctl';
/** The last reload of one timer takes until the next trial has written its unit. Meanwhile systemd enables no unit. */
const HOLD_RELOAD = `#!/bin/sh
case $* in *' enable ringmaster-trial.service') sleep 3 ;; esac
[ "$1" = daemon-reload ] && [ ! -e /run/held ] && grep -q ringmaster-trial /proc/self/cgroup || exec /usr/bin/systemctl "$@"
touch /run/held
until [ -e /etc/systemd/system/ringmaster-trial.service ]; do sleep 0.01; done`;

describe('a trial on a pcs cluster', { skip: whyNoHosts() }, () => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-trial-'));
  let cluster: PcsCluster;
  let app: HostApp;

  const view = (): ClusterView | undefined => app.snapshot().clusters.find(({ name }) => name === 'web');
  const id = (): string => view()?.id ?? assert.fail('the app shows no cluster');
  const onAll = (script: string): Promise<string[]> => Promise.all(cluster.nodes.map((host) => host.run(script)));
  const waitFor = async (what: string, isDone: () => boolean, ms = 120_000): Promise<void> =>
    assert.ok(await until(isDone, ms, 250), `timed out waiting for ${what}`);
  const showsOnline = (count: number): Promise<void> =>
    waitFor(`${count} nodes`, () => {
      const online = view()?.members.filter(({ diskVersion, state }) => state === 'member' && diskVersion !== null);
      return online?.length === count && view()?.apply === null;
    });

  async function apply(
    change: (text: string) => string,
    raiseTimers = false,
  ): Promise<{ warnings: string; log: string[] }> {
    const { file } = await app.api.openConf(id());
    const { baseDigest, method, text, warnings } = await app.api.planConf(id(), change(file.text), file.digest);
    const request = { text, baseDigest, method, confirmWithinMs: 300_000, disarmHa: method !== 'reload', raiseTimers };
    const { operation } = await app.api.applyConf(id(), request);
    const find = (): OperationView | undefined => app.snapshot().operations.find((entry) => entry.id === operation);
    await waitFor('the apply', () => find()?.state !== 'running', 600_000);
    assert.equal(find()?.state, 'done', find()?.error ?? '');
    return { warnings: warnings.join('\n'), log: find()?.steps.flatMap(({ output }) => output) ?? [] };
  }

  /** Runs the work, and checks that the DC began to stop Pacemaker only after the other nodes had stopped it. */
  async function checkDcStopsLast(work: () => Promise<unknown>): Promise<void> {
    const dc = /hp\d/.exec(await cluster.nodes[0].run('crmadmin --dc_lookup'))?.[0];
    const since = Math.floor(Date.now() / 1000);
    await work();
    const journals = await onAll(`journalctl -o short-unix --since @${since} _PID=1 UNIT=pacemaker.service`);
    const times = cluster.nodes.map(({ name }, index) => {
      const pattern = name === dc ? /^([\d.]+) .*Stopping/m : /^([\d.]+) .*Stopped/m;
      return { name, seconds: Number(pattern.exec(journals[index] ?? '')?.[1] ?? assert.fail(journals[index])) };
    });
    const dcSeconds = times.find(({ name }) => name === dc)?.seconds ?? 0;
    // The controller leaves its CPG group shortly before systemd logs the stop.
    for (const { name, seconds } of times) assert.ok(seconds <= dcSeconds + 5, `${name} stopped after the DC ${dc}`);
  }

  before(async () => {
    cluster = await PcsCluster.up({ editConf: (text) => setConfigVersion(text, 3) });
    app = appWith(cluster.lab, settings);
    for (const { address, name } of cluster.nodes)
      await app.api.addHost({ name, address, port: 22, user: 'root', identityFile: cluster.lab.identityFile });
  });
  after(async () => {
    app?.close();
    await cluster?.down();
    rmSync(settings, { recursive: true, force: true });
  });

  test('a restart of all nodes outwaits SBD_DELAY_START, and it and its rollback stop the DC last', async (t) => {
    await showsOnline(3);
    await onAll(SLOW_SBD);
    t.after(() => onAll(NO_SBD));
    await checkDcStopsLast(async () => {
      const { log } = await apply(toOtherPort);
      assert.match(log.join('\n'), /waiting for Pacemaker to stop on hp\d \(the DC\)/);
    });
    // unit/adopted/rollback-start tests a rollback with a long delay, on a virtual clock.
    await onAll("sed -i 's/^SBD_DELAY_START=.*/SBD_DELAY_START=5/' /etc/default/sbd");
    await checkDcStopsLast(() => app.api.revertConf(id()));
    await cluster.waitForResources();
    assert.deepEqual(cluster.power.fenced, []);
    for (const journal of await onAll('journalctl -u corosync')) assert.doesNotMatch(journal, /my config version/);
    for (const version of await onAll('corosync-cmapctl -g totem.config_version')) assert.match(version, /= 3$/m);
  });

  test('a longer token raises the timers of sbd and Pacemaker in its trial, and a rollback restores them', async (t) => {
    await showsOnline(3);
    const original = await cluster.nodes[0].run(`cat ${CONF}`);
    await onAll(DELAYED_SBD);
    t.after(async () => {
      await onAll(`rm -rf /run/sbd.pid /etc/systemd/system/sbd.service.d; ${NO_SBD}`);
      await cluster.restart(original);
      await cluster.waitForResources();
    });
    const hasTimers = async (expected: string): Promise<void> => {
      for (const timers of await onAll(READ_TIMERS)) assert.equal(timers.trim(), expected);
    };
    const raiseToken = () => apply((text) => setValue(text, 'totem', 'token', '30000'), true);
    const raised = 'SBD_DELAY_START=98 TimeoutStartUSec=1min 58s 128';

    assert.match((await raiseToken()).warnings, /makes .*SBD_DELAY_START and stonith-timeout too short/);
    await hasTimers(raised);
    await app.api.revertConf(id());
    await hasTimers('SBD_DELAY_START=38 TimeoutStartUSec=1min 30s none');

    await showsOnline(3);
    await raiseToken();
    await app.api.confirmConf(id());
    await showsOnline(3);
    await hasTimers(raised);
    assert.deepEqual(cluster.power.fenced, []);
  });

  test('a split brain refuses Keep and every change, but not the rollback', async (t) => {
    const hp3 = cluster.nodes[2];
    await showsOnline(3);
    const original = await hp3.run(`cat ${CONF}`);
    // Pacemaker would fence a node that it has not seen leave.
    await hp3.run('systemctl stop pacemaker corosync');
    t.after(async () => {
      await hp3.run('systemctl stop corosync; nft delete table inet cut; systemctl start pacemaker');
      await cluster.waitForResources();
    });
    await waitFor('an offline node', () => view()?.members[2]?.state === 'absent');
    await apply((text) => setValue(text, 'totem', 'token', '4100'));
    assert.ok(view()?.findings.some((found) => found.id === 'stopped' && found.severity === 'error'));
    await hp3.run(SLOW_READINGS);
    await hp3.run(`${CUT_RING} && systemctl start corosync && corosync-quorumtool -e 1`);
    const keeping = app.api.confirmConf(id()).finally(() => hp3.run('mv /usr/bin/stat.real /usr/bin/stat'));
    await assert.rejects(keeping, /cannot be kept during a split brain/);
    assert.match(view()?.health.headline ?? '', /^Split brain/);
    await app.api.revertConf(id());
    assert.deepEqual(await onAll(`cat ${CONF}`), [original, original, original]);

    const { file } = await app.api.openConf(id());
    const text = setValue(file.text, 'totem', 'token', '4100');
    const other = view()?.members[2]?.hostId ?? assert.fail();
    for (const call of [
      () => app.api.planConf(id(), text, file.digest),
      () => app.api.applyConf(id(), { text, baseDigest: file.digest, method: 'reload', confirmWithinMs: 60_000 }),
      () => app.api.join(id(), [other]),
      () => app.api.removeNodes(id(), [3], true),
      () => app.api.addQDevice(id(), { hostId: other }),
      () => app.api.removeQDevice(id()),
    ])
      await assert.rejects(call(), /during a split brain: the partitions \(hp1, hp2\) and \(hp3\) each have quorum/);
    assert.notDeepEqual((await app.api.planRepair(id(), {})).causes, []);
  });

  test('a node whose timer has stopped is an alarm, and is rolled back after the others', async () => {
    const [hp1, hp2, hp3] = cluster.nodes;
    await showsOnline(3);
    const original = await hp3.run(`cat ${CONF}`);
    await apply((text) => setValue(text, 'totem', 'token', '4200'));
    await hp3.run('systemctl mask --runtime ringmaster-trial && systemctl stop ringmaster-trial');
    await waitFor('the alarm', () => /The rollback timer has stopped on hp3/.test(view()?.health.headline ?? ''));
    // End the countdown now. An older deadline would make the app report these working timers as stopped.
    const expire = 'cut -d. -f1 /proc/uptime > /var/lib/ringmaster-trial/deadline';
    await Promise.all([hp1, hp2].map((host) => host.run(expire)));
    await waitFor('the rollback of the others', () => view()?.trial === undefined);
    await assert.rejects(app.api.confirmConf(id()), /already been rolled back on hp1 and hp2/);
    await app.api.revertConf(id());
    assert.deepEqual(await onAll(`cat ${CONF}`), [original, original, original]);
    for (const token of await onAll('corosync-cmapctl runtime.config.totem.token totem.token'))
      assert.doesNotMatch(token, /4200/);
    await waitFor('a healthy cluster', () => view()?.health.isSound === true);
    await apply((text) => setValue(text, 'totem', 'token', '4200'));
    await app.api.revertConf(id());
  });

  test('a trial starts while the timer of the last one is removing itself', async (t) => {
    const hp2 = cluster.nodes[1];
    await showsOnline(3);
    await apply((text) => setValue(text, 'totem', 'token', '4300'));
    await hp2.run(`cat > ${SLOW_SYSTEMCTL} <<'END'\n${HOLD_RELOAD}\nEND\nchmod 755 ${SLOW_SYSTEMCTL}`);
    t.after(() => hp2.run(`rm ${SLOW_SYSTEMCTL}`));
    await app.api.revertConf(id());
    await hp2.run(`timeout 60 sh -c 'until [ -e /run/held ]; do sleep 0.2; done'`);
    await apply((text) => setValue(text, 'totem', 'token', '4300'));
    await app.api.revertConf(id());
  });

  test('the history does not call it rolled back when pcs has edited the file', async () => {
    await showsOnline(3);
    await apply((text) => setValue(text, 'totem', 'token', '4000'));
    await cluster.nodes[0].run('pcs cluster config update totem join=60');
    await assert.rejects(app.api.revertConf(id()), /not complete.*edited during the trial/);
    for (const text of await onAll(`cat ${CONF}`)) assert.match(text, /token: 4000/);
    assert.match((await app.api.confHistory(id()))[0]?.incomplete ?? '', /edited during the trial/);
  });

  test('a node that was off during a change has a finding until it is back with the new file', async () => {
    const [hp1, , hp3] = cluster.nodes;
    const missed = () => view()?.findings.find((found) => found.id === 'missed-change');
    await showsOnline(3);
    await hp3.run('systemctl disable --quiet corosync pacemaker && systemctl stop pacemaker corosync');
    await hp3.cutPower();
    await showsOnline(2);
    assert.equal(missed(), undefined);
    const { warnings } = await apply((text) => setValue(text, 'totem', 'token', '5000'));
    assert.match(warnings, /hp3 is offline and will miss this change/);
    await app.api.confirmConf(id());
    app.close();
    app = appWith(cluster.lab, settings);
    await waitFor('the finding', () => missed() !== undefined);
    const source = /scp root@([\d.]+):(\S+) /.exec(missed()?.remedy?.text ?? '')?.[2];
    await hp3.start();
    await hp3.run(`cat > ${CONF} <<'END'\n${await hp1.run(`cat ${source}`)}END\nsystemctl start pacemaker`);
    await showsOnline(3);
    assert.equal(missed(), undefined);
  });
});
