/**
 * Takes a cluster without encryption to Corosync 3.2. Debian has no such package, so RINGMASTER_TEST_COROSYNC names the daemon of a default
 * build, which replaces the one in Debian's package.
 */
import assert from 'node:assert/strict';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Finding } from '../../../agent/core/health/finding.ts';
import type { RollingRequest } from '../../../agent/core/rolling/plan.ts';
import { until } from '../../../agent/os/wait.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { untilRunIn } from '../../node/rolling/run-in-app.ts';
import { REQUEST } from '../../sim/rolling/runs.ts';
import { appOn } from '../app-on-host.ts';
import { assertEncrypted, listRunsSince, startMove } from '../knet-move.ts';
import { whyNoHosts, type HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { findsPacemaker, PACEMAKER_AT_REST, pacemakerHosts } from '../pacemaker-hosts.ts';
import { LOG_RESOURCES } from '../resource-log.ts';
import { findDoubleStarts, findOutages } from '../run-log.ts';

const DAEMON = process.env['RINGMASTER_TEST_COROSYNC'];
const skip = whyNoHosts() || (DAEMON === undefined && 'RINGMASTER_TEST_COROSYNC names no daemon of Corosync 3.2');
const UPDATE: RollingRequest = { ...REQUEST, kind: 'update', patienceS: 180 };

/** Packs the installed package as /srv/old.deb, and offers a copy with the new daemon. Like an RPM, neither restarts Corosync. */
const OFFER = String.raw`set -e
mkdir -p /srv/tree/DEBIAN /srv/repository; cd /srv
dpkg -L corosync | grep -vE '^/(etc|[.]$)' | tar -c --no-recursion --ignore-failed-read -T - 2>/dev/null | tar -x -C tree
dpkg-query -W -f='Package: corosync\nVersion: ${'$'}{Version}\nArchitecture: ${'$'}{Architecture}\nMaintainer: Test\nDescription: test\n' corosync > tree/DEBIAN/control
dpkg-deb -Znone --build tree old.deb
install /srv/daemon tree/usr/sbin/corosync
sed -i 's/^Version: .*/Version: 3.2.0-1/' tree/DEBIAN/control
dpkg-deb -Znone --build tree repository/new.deb
cd repository
{ cat ../tree/DEBIAN/control; printf 'Filename: ./new.deb\nSize: %s\nSHA256: %s\n' $(wc -c < new.deb) $(sha256sum < new.deb | cut -c 1-64); } > Packages
rm -f /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] copy:/srv/repository ./' > /etc/apt/sources.list
apt-get update`;

const dummy = (id: string): string => `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy">
<operations><op id="${id}-monitor" name="monitor" interval="10s"/></operations>
<meta_attributes id="${id}-meta"><nvpair id="${id}-stays" name="resource-stickiness" value="100"/></meta_attributes></primitive>`;

/** `web` runs on both nodes. `app` runs on one, so Pacemaker stops it before it starts it on the other. */
const ADD_SERVICES = `cibadmin --create --scope resources --xml-text '<resources>${dummy('app')}
<clone id="web-clone">${dummy('web')}</clone></resources>'`;
/** The limit for that move. A move that waited for a node to reboot or to rejoin would take longer. */
const MOVE_MS = 5000;

const RESTART = 'systemctl stop pacemaker corosync; systemctl reset-failed; systemctl start corosync pacemaker';

describe('the upgrade to Corosync 3.2', { skip }, () => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  let lab: HostLab;
  let app: HostApp;
  let hp1: Host, hp2: Host;
  let id = '';

  const view = () => app.snapshot().clusters[0] ?? assert.fail('no cluster');
  const shown = (): string => JSON.stringify(view().health.causes, null, 1);
  const rebootSafety = () => view().health.checks.find((check) => check.id === 'reboot')?.answer;

  async function reported(fault: string): Promise<Finding> {
    const find = () => view().health.causes.find((found) => found.fault === fault);
    await until(() => find() !== undefined, 60_000, 250);
    return find() ?? assert.fail(`no finding ${fault}: ${shown()}`);
  }

  async function expectIncident(sinceMs: number, says: RegExp): Promise<void> {
    const { incidents } = await app.api.incidents(id, sinceMs);
    assert.match(JSON.stringify(incidents), says, await hp2.run('journalctl -b -u corosync -n 60'));
  }

  before(async () => {
    lab = await pacemakerHosts();
    [hp1, hp2] = lab.hosts as [Host, Host];
    for (const host of lab.hosts) await host.run('rm -f /etc/corosync/authkey');
    app = await appOn(lab, settings);
    id = await findsPacemaker(app);
  });
  after(async () => {
    app?.close();
    await lab?.down();
    rmSync(settings, { recursive: true });
  });

  test('before the package exists, the file gets only advice', async () => {
    assert.equal((await reported('corosync-not-ready')).impact, 'advice');
    assert.notEqual(rebootSafety(), 'no');
  });

  test('a pending package fails Reboot safety, and a rolling update refuses before the first node', async () => {
    for (const host of lab.hosts) {
      copyFileSync(DAEMON ?? '', host.path('/srv/daemon'));
      await host.run(OFFER);
    }
    const { isPossible, obstacles } = await app.api.beginRolling(id, UPDATE);
    assert.equal(isPossible, false);
    assert.match(obstacles.join(' '), /hp1 would not rejoin .*3\.2\.0-1 encrypts by default.*encrypted knet/);
    await app.api.checkUp(id);
    assert.deepEqual((await reported('corosync-pending')).nodes, ['hp1', 'hp2']);
    assert.equal(rebootSafety(), 'no');
  });

  test('a node on which it is installed by hand may not be rebooted', async () => {
    await hp2.run('dpkg -i /srv/repository/new.deb');
    assert.deepEqual((await reported('corosync-installed')).nodes, ['hp2']);
    const { obstacles } = await app.api.planRolling(id, { ...UPDATE, kind: 'reboot' });
    assert.match(obstacles.join(' '), /hp2 would not rejoin the cluster, because another Corosync is installed/);
  });

  test('after its restart, its state and its log name the upgrade, without an authkey and with one', async () => {
    const sinceMs = Date.now();
    await hp2.attempt(RESTART);
    assert.match((await reported('corosync-upgraded')).message, /^hp2 cannot join .* Corosync 3\.2\.0/);
    await expectIncident(sinceMs, /authkey.*Corosync 3\.2\.0, which encrypts by default/);
    await hp2.run(`corosync-keygen; ${RESTART}`);
    const complains = async (): Promise<boolean> =>
      Number((await hp2.attempt('journalctl -b -u corosync | grep -c "Unable to decrypt"')).stdout) > 8;
    assert.ok(await until(complains, 60_000, 1000));
    assert.match(
      (await reported('corosync-upgraded')).remedy?.text ?? '',
      /^Install the previous Corosync package on hp2/,
    );
    await expectIncident(sinceMs, /key or cipher.*Corosync 3\.2\.0, which encrypts by default/);
  });

  test('the advice brings the node back', async () => {
    await hp2.run(`dpkg -i /srv/old.deb; ${RESTART}`);
    const isWhole = (): boolean =>
      view().members.every(({ state }) => state === 'member') && !shown().includes('corosync-upgraded');
    assert.ok(await until(isWhole, 90_000, 250), shown());
    for (const host of lab.hosts) await host.run(LOG_RESOURCES);
    await hp1.run(`${ADD_SERVICES} && ${PACEMAKER_AT_REST}`);
  });

  test('the guided change stops no service, also where 3.2 is installed but not running', async () => {
    await hp2.run('dpkg -i /srv/repository/new.deb');
    await reported('corosync-installed');
    const fromMs = Date.now();
    const plan = await startMove(app, id);
    assert.deepEqual([plan.method, plan.createsAuthkey], ['reload', true]);
    const duringTrial = await app.api.planRolling(id, UPDATE).then(({ isPossible }) => isPossible);
    await app.api.confirmConf(id);
    assert.equal(duringTrial, false, 'a rollback would leave an upgraded node outside');
    await assertEncrypted(lab.hosts);
    await hp1.run(PACEMAKER_AT_REST);
    assert.deepEqual(await listRunsSince(lab, fromMs), ['app unchanged', 'web unchanged', 'web unchanged']);
    assert.ok(await until(() => !shown().includes('"corosync-installed"'), 60_000, 250), shown());
    await hp2.run('dpkg -i /srv/old.deb');
  });

  test('a rolling update brings one node after another to 3.2, while a service keeps running', async () => {
    assert.ok(await until(async () => (await app.api.planRolling(id, UPDATE)).isPossible, 90_000, 3000), shown());
    const fromMs = Date.now();
    assert.ok((await app.api.beginRolling(id, UPDATE)).isPossible);
    const { nodes } = await untilRunIn(app, 'the end', ({ outcome }) => outcome !== null);
    assert.deepEqual(
      nodes.map(({ state }) => state),
      ['done', 'done'],
    );
    for (const host of lab.hosts)
      assert.match(await host.run('/proc/$(pidof corosync)/exe -v; corosync-quorumtool -s'), /'3\.2\.0'[^]*Nodes: +2/);
    await assertEncrypted(lab.hosts);

    const runs = (await lab.readRuns()).filter(
      ({ endMs, id: name }) => name !== 'dummy' && (endMs ?? Infinity) > fromMs,
    );
    const listOutages = (name: string): number[] =>
      findOutages(runs, name, fromMs, Date.now()).map(({ endMs, startMs }) => endMs - startMs);
    console.log(`the service on one node was down for ${listOutages('app').join(' ms, ')} ms`);
    assert.deepEqual(listOutages('web'), []);
    // Each of the two nodes hands it over at most twice: when it is drained, and when the other one has returned.
    assert.ok(listOutages('app').length <= 4 && Math.max(...listOutages('app')) < MOVE_MS);
    assert.deepEqual(findDoubleStarts(runs.filter(({ id: name }) => name === 'app')), []);
    assert.deepEqual(
      runs.filter(({ wasKilled }) => wasKilled),
      [],
    );
  });
});
