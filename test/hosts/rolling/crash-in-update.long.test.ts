/** A node with our agent loses its power while the run's dpkg configures a package. The demo has no apt, so this step needs real hosts. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import type { Run } from '../../../agent/core/rolling/run.ts';
import { runText } from '../../../agent/core/rolling/words.ts';
import { publishScript, type OwnPackage } from '../../unit/updates/own-repository.ts';
import { installAgentOn } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

const REPOSITORY = '/srv/repository';
const WITHIN_MS = 300_000;

const tool = (version: string): OwnPackage => ({
  name: 'tool',
  version,
  postinst: 'until [ -e /root/go-on ]; do touch /run/configuring; sleep 0.2; done',
});

describe('a node dies in its update', { skip: whyNoHosts() }, () => {
  let lab: HostLab;
  let survivor: Host;
  let victim: Host;

  const installed = (): Promise<string> => victim.run("dpkg-query -W -f='${Version} ${db:Status-Status}' tool");

  async function soon(host: Host, script: string): Promise<void> {
    if (await until(async () => (await host.attempt(script)).code === 0, WITHIN_MS, 1_000)) return;
    assert.fail(
      `not on ${host.name}: ${script}\n${(await survivor.attempt('pvecm rolling status; pvecm status')).stdout}`,
    );
  }

  async function restingRun(): Promise<Run> {
    const read = async () => JSON.parse(await survivor.run('cat /etc/pve/ringmaster/rolling.json')) as Run;
    await until(() => read().then(({ outcome, pause }) => (outcome ?? pause) !== null), WITHIN_MS, 1_000);
    return read();
  }

  /** Ends when the node is in the ring again, with its package half configured. */
  async function crashIn(version: string): Promise<void> {
    await victim.run(`${publishScript(REPOSITORY, [tool(version)])}\nrm -f /root/go-on`);
    // A run is refused, and changes nothing, while a node needs more than 15 s for its check-up.
    await soon(survivor, 'pvecm rolling update hp3 --yes --detach');
    await soon(victim, 'test -e /run/configuring');
    await victim.cutPower();
    await victim.start();
    const run = await restingRun();
    assert.match(run.pause?.reason ?? '', /^hp3 (went offline|rebooted) unexpectedly/, runText(run));
    await soon(victim, 'touch /root/go-on; mountpoint -q /etc/pve && echo x | dd of=/etc/pve/back conv=fsync');
    assert.equal(await installed(), `${version} half-configured`);
  }

  before(async () => {
    lab = await HostLab.up(3);
    const [hp1, hp2, hp3] = lab.hosts;
    assert.ok(hp1 && hp2 && hp3);
    survivor = hp1;
    victim = hp3;
    await installAgentOn(lab);
    await hp1.run('pvecm create three');
    for (const host of [hp2, hp3]) {
      await lab.allowLogin(host, hp1);
      await host.run(`pvecm add ${hp1.address}`);
    }
    await hp3.run(`${publishScript(REPOSITORY, [tool('1')])}
      rm -f /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] copy:${REPOSITORY} ./' > /etc/apt/sources.list
      touch /root/go-on && dpkg -i ${REPOSITORY}/*.deb`);
  });
  after(() => lab?.down());

  test('the run pauses, and then finishes the package and reboots the node', async () => {
    await crashIn('2');
    await victim.run('touch /run/not-rebooted');
    await survivor.run('pvecm rolling resume --detach');
    assert.match((await restingRun()).pause?.reason ?? '', /rebooted in the middle of the update/);
    await survivor.run('pvecm rolling resume --detach');
    const run = await restingRun();
    assert.deepEqual([run.outcome?.kind, run.notes], ['done', []], runText(run));
    assert.equal(await installed(), '2 installed');
    await victim.run('test ! -e /run/not-rebooted');
  });

  test('an abort ends the standby, and warns of the update that was cut off', async () => {
    await crashIn('3');
    await survivor.run('pvecm rolling abort --detach');
    const run = await restingRun();
    assert.equal(run.outcome?.kind, 'aborted', runText(run));
    assert.equal(await survivor.run('ls /etc/pve/ringmaster/standby'), '');
    assert.match(runText(run), /half installed/);
  });
});
