/** Shows on Proxmox VE with HA that normal work raises no alarm, and that a reset comes as announced. hosts/repair has the other faults. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import type { CheckId, Finding } from '../../../agent/core/health/finding.ts';
import { until } from '../../../agent/os/wait.ts';
import { isPresentFault } from '../../called-healthy.ts';
import { ProceduresOnPve } from '../adopted/proxmox/procedures-on-pve.ts';
import { whyNoHosts } from '../lab/host-lab.ts';

/** The limits for the first four checks and for the last two. */
const FAST_MS = 30_000;
const SLOW_MS = 300_000;

export function describeProxmoxChecks(): void {
  describe('the six checks on Proxmox VE', { skip: whyNoHosts() }, () => {
    let on: ProceduresOnPve;
    const listFaults = (): Finding[] => on.cluster.findings.filter(isPresentFault);
    const answerOf = (id: CheckId) => on.cluster.health.checks.find((check) => check.id === id);
    const describeState = (): string =>
      JSON.stringify(
        [on.cluster.health.headline, listFaults(), on.cluster.health.checks.map(({ answer }) => answer)],
        null,
        1,
      );

    async function waitFor(holds: () => boolean, withinMs: number, label: string): Promise<void> {
      const startMs = Date.now();
      assert.ok(await until(holds, withinMs, 200), `${label}: ${describeState()}`);
      console.log(`${label} after ${Math.round((Date.now() - startMs) / 1000)} s: ${on.cluster.health.headline}`);
    }

    const waitUntilHealthy = (): Promise<void> =>
      waitFor(
        () => listFaults().length === 0 && on.cluster.health.checks.every(({ answer }) => answer === 'yes'),
        SLOW_MS,
        'healthy',
      );

    async function expectNoAlarm(operation: () => Promise<unknown>): Promise<void> {
      const alarms = new Set<string>();
      const timer = setInterval(() => {
        for (const { fault, message } of listFaults()) if (fault !== 'changing') alarms.add(`${fault}: ${message}`);
      }, 100);
      try {
        await operation();
        await waitUntilHealthy();
      } finally {
        clearInterval(timer);
      }
      assert.deepEqual([...alarms], []);
    }

    before(async () => {
      on = await ProceduresOnPve.up({ spareCount: 1 });
      await on.hosts.waitUntilWritable();
      await on.hosts.cluster.addGuests([{ vmid: 100, node: on.hosts.get('hp2'), isHa: true }]);
      await on.addHosts(['hp1', 'hp2', 'hp3', 'hp4']);
      await until(() => on.ringOf(3), SLOW_MS, 200);
    });
    after(() => on?.remove());

    it('passes all of them, and writes no known hosts', async () => {
      const listKnownHosts = () =>
        on.hosts.runOnAll('cat /root/.ssh/known_hosts* /etc/pve/nodes/*/ssh_known_hosts 2>/dev/null; :');
      const known = await listKnownHosts();
      await waitUntilHealthy();
      assert.equal(answerOf('recovery')?.results[0]?.message, 'HA would recover it on hp1 or hp3.');
      assert.deepEqual(await listKnownHosts(), known);
    });

    it('has no alarm during or after an apply, a migration and a join', () =>
      expectNoAlarm(async () => {
        await on.succeeded(
          await on.apply(await on.plan((text) => setValue(text, 'totem', 'token', '4000')), 180_000, true),
        );
        await on.app.api.confirmConf(on.cluster.id);
        await on.hosts.cluster.waitForHa();
        await on.run('hp1', 'ha-manager migrate vm:100 hp1');
        assert.ok(await until(async () => (await on.hosts.cluster.nodesRunning(100)).join() === 'hp1', SLOW_MS, 1000));
        await on.hosts.cluster.waitForHa();
        await on.join(['hp4']);
      }));

    it('announces the reset of a node without pve-cluster, and then that its guest is down', async () => {
      await on.run('hp1', 'systemctl stop pve-cluster');
      await waitFor(() => on.cluster.health.reset !== null, FAST_MS, 'the reset');
      const { resetsAtMs = 0 } = on.cluster.members.find(({ name }) => name === 'hp1') ?? {};
      assert.match(JSON.stringify(listFaults()), /Stopped pve-cluster\.service/);
      assert.ok(await until(() => on.hosts.cluster.resets.length > 0, 120_000, 200));
      const offS = (Date.now() - resetsAtMs) / 1000;
      assert.ok(offS > -12 && offS < 25, `the reset came ${offS} s after its forecast`);
      await waitFor(() => /vm:100 is down/.test(on.cluster.health.headline), 45_000, 'the guest');
    });
  });
}
