/** Proves the fixes for Proxmox VE on one cluster with HA armed. No fix may cause a reset or a double start. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import { until } from '../../../agent/os/wait.ts';
import * as ha from '../../fixes/proofs/proxmox-ha.ts';
import * as names from '../../fixes/proofs/proxmox-names.ts';
import * as pmxcfs from '../../fixes/proofs/proxmox-pmxcfs.ts';
import { testProofs } from '../../fixes/prove.ts';
import { ProxmoxRig } from '../../fixes/proxmox-rig.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { findDoubleStarts } from '../run-log.ts';

describe('the fixes for Proxmox VE', { skip: whyNoHosts() }, () => {
  let rig: ProxmoxRig;
  let expectedResets: string[] = [];

  before(async () => {
    rig = await ProxmoxRig.up();
    await rig.prepare();
    await rig.waitUntilHealthy();
  });
  afterEach(async () => {
    const twice = findDoubleStarts(await rig.pve.lab.readRuns()).filter(([{ id }]) => !ha.TWICE.includes(Number(id)));
    assert.deepEqual([rig.pve.resets.map(({ node }) => node), twice], [expectedResets, []]);
  });
  after(() => rig?.on.remove());

  // The first ones need a closed watchdog on hp3. It may become the manager or get a guest in the later ones.
  testProofs(
    () => rig,
    [
      [pmxcfs.GAVE_UP, ha.GUEST_IN_ERROR],
      pmxcfs.HANGS,
      pmxcfs.STALE,
      pmxcfs.STOPPED,
      pmxcfs.LOCAL_MODE,
      pmxcfs.DELETED,
      [names.LOOPBACK, names.UNRESOLVABLE, names.FOREIGN],
      [names.NEW_HOST_KEY, ha.DISABLED_SERVICES],
      [names.NO_SSHD, ha.SUSPENDED_LRM],
      [names.OLD_ADDRESS, ha.MASKED_WATCHDOG_MUX, ha.STRICT_RULE],
      [names.NEW_ROOT_KEY, ha.RUNNING_TWICE, ha.FROZEN],
      pmxcfs.STOPPED_WITH_GUEST,
      names.RENAMED,
      pmxcfs.LOST_QUORUM,
      ha.NO_MANAGER,
      ha.DISARMED,
      ha.FROZEN_IN_MAINTENANCE,
      [ha.FROZEN_OFFLINE, ha.NO_NODE_LEFT],
    ],
  );

  if (process.env['FIXES_ONLY'] !== undefined) return;

  test('the repaired cluster is healthy, and has no alarm during or after an apply, a migration and a join', async () => {
    const { on, pve } = rig;
    await on.addHosts(['hp4']);
    await rig.waitUntilHealthy();
    const alarms = new Set<string>();
    const timer = setInterval(() => {
      for (const { fault, message } of rig.listFaults()) if (fault !== 'changing') alarms.add(`${fault}: ${message}`);
    }, 100);
    try {
      await on.succeeded(
        await on.apply(await on.plan((text) => setValue(text, 'totem', 'token', '4000')), 180_000, true),
      );
      await on.app.api.confirmConf(on.cluster.id);
      await pve.waitForHa();
      await on.run('hp1', 'ha-manager migrate vm:101 hp2');
      assert.ok(await until(async () => (await pve.nodesRunning(101)).join() === 'hp2', 300_000, 1000));
      await pve.waitForHa();
      await on.join(['hp4']);
      await rig.waitUntilHealthy();
    } finally {
      clearInterval(timer);
    }
    assert.deepEqual([...alarms], []);
  });

  test('without its fix, a node without pve-cluster is reset at the announced time, and its guest is then down', async () => {
    const { on, pve } = rig;
    expectedResets = ['hp2'];
    await on.run('hp2', 'systemctl stop pve-cluster');
    await rig.waitForResetAlarm();
    const { resetsAtMs = 0 } = on.cluster.members.find(({ name }) => name === 'hp2') ?? {};
    await rig.waitForStatus(() => /Stopped pve-cluster\.service/.test(JSON.stringify(rig.listFaults())), 30_000);
    assert.ok(await until(() => pve.resets.length > 0, 120_000, 200));
    const offS = (Date.now() - resetsAtMs) / 1000;
    assert.ok(offS > -12 && offS < 25, `the reset came ${offS} s after its forecast`);
    await rig.waitForStatus(() => /should be running, but (is|are) down/.test(on.cluster.health.headline), 45_000);
    // sshd starts before pmxcfs, so the first login after the reset may be refused.
    await rig.waitForStatus(() => on.hostOf('hp2').connection.kind === 'connected', 180_000);
  });
});
