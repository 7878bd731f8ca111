/** Tests the standby of a node where Debian's Pacemaker runs a resource. The hosts have no agent of ours. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import { NODE_SHELL, STACK_SHELL } from '../../../electron/host/node-scripts/scripts.ts';
import { forgetCommand } from '../../../electron/host/drivers/pacemaker/membership/removal-guards.ts';
import { PACEMAKER_STOP_S } from '../../../electron/host/drivers/pacemaker/stop-shell.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { appOn } from '../app-on-host.ts';
import { whyNoHosts, type HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { findsPacemaker, PACEMAKER_AT_REST, pacemakerHosts } from '../pacemaker-hosts.ts';
import { foundIn } from '../../node/provoked-faults.ts';
import { NO_SBD, SEEMING_SBD } from '../../node/seeming-sbd.ts';

describe('standby of a node with Pacemaker', { skip: whyNoHosts() }, () => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  let lab: HostLab;
  let app: HostApp;
  let hp1: Host;
  let hp2: Host;

  const cluster = (): ClusterView | undefined => app.snapshot().clusters.find(({ name }) => name === 'virt');
  const setStandby = (host: Host, begins: boolean): Promise<void> =>
    app.api.setStandby(cluster()?.id ?? assert.fail('the app shows no cluster'), host.number, begins);
  const runsOn = async (host: Host): Promise<void> => {
    const located = (): Promise<string> =>
      host.attempt('crm_resource --resource dummy --locate').then((ran) => ran.stdout);
    const is = await until(async () => (await located()).includes(`running on: ${host.name}`), 30_000, 200);
    assert.ok(is, `the resource is not on ${host.name}: ${await located()}`);
  };

  before(async () => {
    lab = await pacemakerHosts();
    [hp1, hp2] = lab.hosts as [Host, Host];
    app = await appOn(lab, settings);
    await findsPacemaker(app);
  });
  after(async () => {
    app?.close();
    await lab?.down();
    rmSync(settings, { recursive: true });
  });

  test('the app shows the resources of Pacemaker, and what happens to them without their node', async () => {
    const id = cluster()?.id ?? assert.fail('the app shows no cluster');
    // Pacemaker starts the resource some seconds after both nodes are online.
    const isRunning = async (): Promise<boolean> => (await app.api.haState(id)).resources[0]?.state === 'running';
    assert.ok(await until(isRunning, 30_000, 300), JSON.stringify(await app.api.haState(id)));
    const [dummy] = (await app.api.haState(id)).resources;
    assert.equal(`${dummy?.id} ${dummy?.name} ${dummy?.state}`, 'dummy ocf:pacemaker:Dummy running');
    const [from, to] = dummy?.nodes[0] === 'hp1' ? [hp1, hp2] : [hp2, hp1];
    const { pacemaker } = await app.api.askBeforeStop(id, from.number);
    assert.deepEqual(pacemaker, [{ name: 'dummy', fate: 'moves', to: [to.name], isUntested: true }]);
    await app.api.pauseHa(id, true);
    assert.ok((await app.api.haState(id)).isPaused);
    await assert.rejects(setStandby(from, true), /HA is in maintenance mode/);
    await app.api.pauseHa(id, false);
    assert.ok(!(await app.api.haState(id)).isPaused);
  });

  test('the check-up finds HA without fencing, and notes the two nodes', async () => {
    const checkup = await app.api.checkUp(cluster()?.id ?? assert.fail('the app shows no cluster'));
    assert.match(
      foundIn(checkup, 'no-fencing', 'error'),
      /Fencing is disabled in Pacemaker.*stonith-enabled is false. Resources: 1/,
    );
    assert.match(foundIn(checkup, 'no-witness', 'info'), /sets two_node/);
  });

  test('a stopped resource and a stopped Pacemaker are noticed within seconds', async () => {
    const id = cluster()?.id ?? assert.fail('the app shows no cluster');
    const isCurrent = async (): Promise<boolean> => {
      await app.api.checkUp(id);
      return cluster()?.checkup.isOld === false;
    };
    assert.ok(await until(isCurrent, 30_000, 500));
    const ban = (host: Host): string => `crm_resource --resource dummy --ban --node ${host.name}`;
    await hp1.run(`${ban(hp1)} && ${ban(hp2)} && ${PACEMAKER_AT_REST}`);
    assert.ok(await until(() => cluster()?.checkup.isOld === true, 30_000, 200), 'no new health check is due');
    const { findings } = await app.api.checkUp(id);
    await hp1.run('crm_resource --resource dummy --clear');
    assert.match(
      findings.find((found) => found.id === 'ha-not-running')?.message ?? '',
      /^dummy is not running: dummy is banned from/,
    );

    const stoppedOn = () =>
      cluster()
        ?.findings.find((found) => found.id === 'pacemaker-stopped')
        ?.nodes.join();
    await hp2.run('systemctl stop pacemaker');
    assert.ok(await until(() => stoppedOn() === 'hp2', 30_000, 200), JSON.stringify(cluster()?.findings));
    await hp2.run('systemctl start pacemaker');
    const isOnline = async (): Promise<boolean> =>
      (await app.api.haState(id).catch(() => null))?.nodes.every(({ state }) => state === 'online') === true;
    assert.ok(await until(async () => stoppedOn() === undefined && (await isOnline()), 60_000, 300));
  });

  test('the resource moves away, and can return afterwards', async () => {
    const locate = 'crm_resource --resource dummy --locate';
    await setStandby(hp1, true);
    assert.match(await hp1.run(locate), /running on: hp2/);
    await setStandby(hp1, false);
    await setStandby(hp2, true);
    assert.match(await hp1.run(locate), /running on: hp1/);
    await setStandby(hp2, false);
  });

  test('a resource that Pacemaker does not move is named, and the standby can be ended', async () => {
    const managed = 'crm_resource --resource dummy --meta --set-parameter is-managed --parameter-value';
    await hp1.run(`${managed} false`);
    await assert.rejects(setStandby(hp1, true), /hp1 is still running dummy, which Pacemaker does not manage/);
    assert.ok(cluster()?.members.find(({ name }) => name === 'hp1')?.maintenanceMs);
    await setStandby(hp1, false);
    await hp1.run(`${managed} true`);
  });

  test('the other node is asked when Pacemaker does not answer on one', async () => {
    const id = cluster()?.id ?? assert.fail('the app shows no cluster');
    for (const host of [hp1, hp2]) {
      await host.run('ln -s /bin/false /usr/local/sbin/cibadmin && ln -s /bin/false /usr/local/bin/cibadmin');
      assert.deepEqual((await app.api.haState(id)).resources[0]?.nodes, ['hp1']);
      const { pacemaker } = await app.api.askBeforeStop(id, hp1.number);
      assert.deepEqual(pacemaker, [{ name: 'dummy', fate: 'moves', to: ['hp2'], isUntested: true }]);
      await host.run('rm /usr/local/sbin/cibadmin /usr/local/bin/cibadmin');
    }
  });

  test('a standby of the administrator stays, and the only other node keeps its resource', async () => {
    const standby = 'crm_attribute --node hp2 --name standby';
    await hp1.run(`${standby} --update on`);
    await setStandby(hp2, true);
    await setStandby(hp2, false);
    assert.equal(await hp1.run(`${standby} --query --quiet`), 'on\n');
    await assert.rejects(setStandby(hp1, true), /No other node can run the resources on hp1/);
    assert.equal(cluster()?.members.find(({ name }) => name === 'hp1')?.maintenanceMs, null);
    await runsOn(hp1);
  });

  test('beside sbd on one node, a plan offers no disarming, and refuses what may cost the quorum', async () => {
    const id = cluster()?.id ?? assert.fail('the app shows no cluster');
    const { digest, text } = (await app.api.openConf(id)).file;
    const plan = (line: string) => app.api.planConf(id, text.replace('version: 2', `version: 2\n  ${line}`), digest);
    assert.equal((await plan('token: 10000')).ha?.canDisarm, true);
    await hp2.run(SEEMING_SBD);
    try {
      const { ha } = await plan('token_warning: 50');
      assert.equal(ha?.canDisarm, false);
      assert.match(ha.sentence, /sbd resets a node 5 s after the node loses quorum\. sbd cannot be disarmed/);
      assert.equal((await plan('token: 10000')).ha?.canDisarm, false);
      await assert.rejects(plan('netmtu: 1400'), /may cause a loss of quorum/);
    } finally {
      await hp2.run(NO_SBD);
    }
  });

  test('a plan knows of Pacemaker when it does not answer on one node', async () => {
    const id = cluster()?.id ?? assert.fail('the app shows no cluster');
    const { digest, text } = (await app.api.openConf(id)).file;
    const tools = ['cibadmin', 'crm_resource']
      .map((tool) => `/usr/local/sbin/${tool} /usr/local/bin/${tool}`)
      .join(' ');
    for (const host of [hp1, hp2]) {
      await host.run(`for tool in ${tools}; do ln -s /bin/false $tool; done`);
      const { ha } = await app.api.planConf(id, text.replace('version: 2', 'version: 2\n  token: 10000'), digest);
      await host.run(`rm ${tools}`);
      assert.equal(ha?.canDisarm, true);
    }
  });

  test('a former node whose name is the id of a member is forgotten, and the member stays', async () => {
    const nodes = async (): Promise<string[]> =>
      (await hp1.attempt('cibadmin --query --scope nodes')).stdout.match(/(?<=uname=")[^"]+/g)?.sort() ?? [];
    assert.ok(await until(async () => (await nodes()).length === 2, 30_000, 200));
    await hp1.run(`cibadmin --create --scope nodes --xml-text '<node id="99" uname="${hp2.number}"/>'`);
    await hp1.run(forgetCommand(`nodelist {\nnode {\nname: ${hp2.number}\nnodeid: 99\n}\n}\n`, 99));
    await until(async () => (await nodes()).length === 2, 10_000, 200);
    assert.deepEqual(await nodes(), [hp1.name, hp2.name]);
  });

  test('a removal stops Corosync only after Pacemaker has ended', async () => {
    const stop = `${NODE_SHELL}\n${STACK_SHELL}\nstop_stack`;
    // This systemd does not stop Pacemaker, as when its time is over.
    const stuck = await hp1.attempt(`mkdir -p /run/systemd/system/pacemaker.service.d
printf '[Unit]\\nRefuseManualStop=yes\\n' > /run/systemd/system/pacemaker.service.d/stuck.conf
systemctl daemon-reload
${stop}`);
    assert.deepEqual([stuck.code, stuck.stdout], [1, 'pacemaker did not stop\n']);
    await hp1.run('pidof corosync && rm -r /run/systemd/system/pacemaker.service.d && systemctl daemon-reload');
    assert.equal(await hp1.run('systemctl show --property=TimeoutStopUSec --value pacemaker'), '30min\n');
    assert.ok(PACEMAKER_STOP_S > 30 * 60);
    await hp1.run(stop);
    assert.equal((await hp1.attempt('pidof corosync pacemakerd')).stdout, '');
  });
});
