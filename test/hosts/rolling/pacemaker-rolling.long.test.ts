/** The app updates and reboots hosts that run Debian's Pacemaker and not our agent. It is closed in the middle of the first update. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../../agent/os/wait.ts';
import type { RollingRequest } from '../../../agent/core/rolling/plan.ts';
import { planText } from '../../../agent/core/rolling/words.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { REQUEST } from '../../sim/rolling/runs.ts';
import { headlinesOfRun, untilRunIn } from '../../node/rolling/run-in-app.ts';
import { publishScript, type OwnPackage } from '../../unit/updates/own-repository.ts';
import { appOn, appWith } from '../app-on-host.ts';
import { whyNoHosts, type HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { findsPacemaker, PACEMAKER_AT_REST, pacemakerHosts } from '../pacemaker-hosts.ts';

const UPDATE: RollingRequest = { ...REQUEST, kind: 'update', patienceS: 180 };

/** Makes a package whose installation waits until the test creates /root/go-on, so that the test can act in the middle of an update. */
const tool = (version: string): OwnPackage => ({
  name: 'tool',
  version,
  postinst: 'echo waits for the test\nuntil [ -e /root/go-on ]; do sleep 0.1; done',
});

const TIED = `cibadmin --create --scope resources --xml-text '<primitive id="dongle" class="ocf" provider="pacemaker" type="Dummy"/>'
cibadmin --create --scope constraints --xml-text '<rsc_location id="tied" rsc="dongle" node="hp2" score="-INFINITY"/>'
cibadmin --create --scope constraints --xml-text '<rsc_location id="home" rsc="dummy" node="hp1" score="100"/>'
${PACEMAKER_AT_REST}`;

describe('a rolling update under Pacemaker', { skip: whyNoHosts() }, () => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  let lab: HostLab;
  let app: HostApp;
  let hp1: Host, hp2: Host;
  let id = '';
  let boots: string[] = [];

  const bootsNow = (): Promise<string[]> =>
    Promise.all(lab.hosts.map((host) => host.run('cut -d " " -f 22 /proc/1/stat')));
  const places = async (): Promise<string[]> =>
    (await app.api.haState(id)).resources.map((one) => `${one.id} ${one.nodes.join()}`);

  before(async () => {
    lab = await pacemakerHosts();
    [hp1, hp2] = lab.hosts as [Host, Host];
    for (const host of lab.hosts)
      await host.run(`set -e; ${publishScript('/srv/repository', [tool('1')])}
        rm -f /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] copy:/srv/repository ./' > /etc/apt/sources.list
        touch /root/go-on; dpkg -i /srv/repository/*.deb; ${publishScript('/srv/repository', [tool('2')])}`);
    await hp1.run(`rm /root/go-on; ${TIED}`);
    // By default, pcs does not enable these services at boot.
    await hp2.run('systemctl -q disable corosync pacemaker');
    app = await appOn(lab, settings);
    id = await findsPacemaker(app);
    boots = await bootsNow();
  });
  after(async () => {
    app?.close();
    await lab?.down();
    rmSync(settings, { recursive: true });
  });

  test('the plan names a service that has no other node, and changes nothing', async () => {
    const plan = await app.api.beginRolling(id, UPDATE);
    assert.equal(plan.isPossible, false);
    assert.match(
      planText(plan),
      /dongle while draining hp1: HA stops .+? because no other node can run it[^]*HA stops dummy on hp1, and starts it on hp2[^]*not enabled on hp2/,
    );
    assert.equal(app.snapshot().clusters[0]?.rolling, undefined);
    await hp1.run('test ! -e /run/ringmaster-rolling');
  });

  test('the run holds other changes off, and the app of a colleague begins no second one', async () => {
    assert.ok((await app.api.beginRolling(id, { ...UPDATE, shutDown: ['dongle'] })).isPossible);
    await untilRunIn(app, 'the update', ({ waitsFor }) => waitsFor === 'hp1 is installing updates.');
    assert.deepEqual(await places(), ['dummy hp2', 'dongle ']);
    await assert.rejects(app.api.removeNodes(id, [2], false), /"Rolling update" is in progress, started by /);
    const other = await appOn(lab, join(settings, 'colleague'));
    try {
      const planning = other.api.planRolling(await findsPacemaker(other), UPDATE);
      await assert.rejects(planning, /"Rolling update" is in progress, started by /);
    } finally {
      other.close();
    }
  });

  test('the update ends while the app is closed, and nothing else happens until it is back', async () => {
    app.close();
    await hp1.run('touch /root/go-on');
    const hasEnded = async (): Promise<boolean> =>
      (await hp1.attempt('ls /var/lib/ringmaster-updates/*/ended')).code === 0;
    assert.ok(await until(hasEnded, 60_000, 500));
    await sleep(8_000);
    assert.deepEqual(await bootsNow(), boots);
    app = appWith(lab, settings);
    const { nodes, notes } = await untilRunIn(app, 'the end', ({ outcome }) => outcome !== null);
    assert.deepEqual([nodes.map(({ state }) => state), notes], [['done', 'done'], []]);
  });

  test('each host has the update and has rebooted, and all is as before', async () => {
    const now = await bootsNow();
    for (const [index, host] of lab.hosts.entries()) {
      assert.notEqual(now[index], boots[index]);
      assert.equal(await host.run("dpkg-query -W -f='${Version}' tool; test ! -e /var/lib/ringmaster"), '2');
    }
    assert.deepEqual(await places(), ['dummy hp1', 'dongle hp1']);
    assert.doesNotMatch(await hp1.run('cibadmin --query --scope nodes'), /standby/);
    assert.equal((await hp2.attempt('systemctl is-enabled pacemaker')).stdout, 'disabled\n');
    const { incidents } = await app.api.incidents(id, app.snapshot().clusters[0]?.rolling?.run.startedMs ?? 0);
    assert.deepEqual(
      headlinesOfRun(incidents),
      lab.hosts.map(({ name }) => `Ringmaster rebooted ${name} for maintenance`),
      JSON.stringify(incidents, null, 1),
    );
  });
});
