/** The app's answer before a reboot on Proxmox VE, against what the reboot then does to the guests. The tests build on each other. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { AppOnPve } from '../proxmox/app-on-pve.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';
import { findDoubleStarts } from '../run-log.ts';
import { waitForStopAnswer, waitForWorkloads } from './app-answers.ts';

const YES = /^Yes/;

describe('a reboot of a Proxmox VE node with an HA guest', { skip: whyNoHosts() }, () => {
  let pve: PveCluster;
  let on: AppOnPve;
  /** They are not the HA master, whose reboot could leave HA without a manager for two minutes. */
  let first: Host;
  let second: Host;

  const guestOf = ({ number }: Host): number => 100 + number;

  /** Resolves to whether the reboot has killed the guest. */
  async function rebootKills(node: Host, vmid = guestOf(node)): Promise<boolean> {
    const index = (await pve.lab.readRuns()).findIndex(({ endMs, id }) => id === `${vmid}` && endMs === null);
    assert.notEqual(index, -1, `guest ${vmid} is not running`);
    await node.reboot();
    await pve.waitUntilWritable();
    const run = (await pve.lab.readRuns())[index];
    assert.ok(run?.endMs, `guest ${vmid} has outlived its node`);
    return run.wasKilled;
  }

  before(async () => {
    pve = await PveCluster.up({ hasShortHaRounds: true });
    await pve.addGuests(pve.nodes.map((node) => ({ vmid: guestOf(node), node, isHa: true })));
    const { master_node: master } = await pve.readManagerStatus(pve.nodes[0]);
    [first, second] = pve.nodes.filter(({ name }) => name !== master) as [Host, Host];
    on = await AppOnPve.connect(pve);
  });
  after(async () => {
    on?.close();
    await pve?.down();
  });

  test('is not called safe while HA is disarmed, and kills the guest', async () => {
    await waitForStopAnswer(on.app, first, YES);
    await on.app.api.pauseHa(on.cluster.id, true);
    await waitForStopAnswer(on.app, first, /^No: 1 guest would be killed, because HA is disarmed\./);
    await first.run(`qm shutdown ${guestOf(first)}`);
    assert.equal(await rebootKills(first), true);
  });

  test('leaves that guest stopped, which fails the check of the workloads', async () => {
    await waitForWorkloads(on.app, new RegExp(`^no\nvm:${guestOf(first)} should be running, .* HA is disarmed`));
    await waitForStopAnswer(on.app, first, YES);
  });

  test('shuts the guest down after the advised command, while HA stays disarmed', async () => {
    const answer = await waitForStopAnswer(on.app, second, /^No: /);
    await second.run(/"(ha-manager set .*? ignored)"/.exec(answer)?.[1] ?? assert.fail(answer));
    await waitForStopAnswer(on.app, second, YES);
    assert.equal(await rebootKills(second), false);
    await second.run(`ha-manager set vm:${guestOf(second)} --state started`);
  });

  test('is not called safe while pmxcfs is down, which also kills a guest without HA', async () => {
    await pve.addGuests([{ vmid: 200, node: first, isHa: false }]);
    // Root's keys are in /etc/pve. The app keeps its connection, and the reboot needs a new one.
    await first.runOnConsole('cp --remove-destination /etc/pve/priv/authorized_keys .ssh/; systemctl stop pve-cluster');
    await waitForStopAnswer(on.app, first, /^No: 1 guest would be killed, because \/etc\/pve is not mounted\./);
    assert.equal(await rebootKills(first, 200), true);
  });

  test('is followed by a start of the stopped guests when HA is armed', async () => {
    await on.app.api.pauseHa(on.cluster.id, false);
    await pve.waitForHa();
    await waitForWorkloads(on.app, /^yes/);
  });

  test('is not called safe while pve-ha-lrm is stopped, and is safe as soon as the app says so', async () => {
    await second.run('systemctl stop pve-ha-lrm');
    const answer = await waitForStopAnswer(on.app, second, /^No: .* because pve-ha-lrm is not running\./);
    await second.run(/"(systemctl .*?)"/.exec(answer)?.[1] ?? assert.fail(answer));
    await waitForStopAnswer(on.app, second, YES);
    assert.equal(await rebootKills(second), false);
    assert.deepEqual([findDoubleStarts(await pve.lab.readRuns()), pve.resets], [[], []]);
  });
});
