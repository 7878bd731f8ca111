/** Breaks one Proxmox VE cluster with HA in ways that only the outcome shows, and runs the remedy that each finding prints. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import type { CheckId, Finding } from '../../../agent/core/health/finding.ts';
import { until } from '../../../agent/os/wait.ts';
import { ProceduresOnPve } from '../adopted/proxmox/procedures-on-pve.ts';
import { whyNoHosts } from '../lab/host-lab.ts';

/** The limits for the first four checks and for the last two. */
const FAST_MS = 30_000;
const SLOW_MS = 300_000;

/** The database gets a disk of 32 MB, which the test may fill. */
const USE_SMALL_DISK = `set -e
systemctl stop pve-cluster
cp -a /var/lib/pve-cluster /root/database
mount -t tmpfs -o size=32m small-disk /var/lib/pve-cluster
cp -a /root/database/. /var/lib/pve-cluster
systemctl start pve-cluster`;

const REPLACE_HOST_KEY = `rm /etc/ssh/ssh_host_rsa_key*
ssh-keygen -qt rsa -b 2048 -N '' -f /etc/ssh/ssh_host_rsa_key && systemctl reload ssh`;

/** /etc/hosts may be a bind mount, so it is not replaced. */
const editHosts = (expression: string): string =>
  `hosts=$(sed '${expression}' /etc/hosts) && echo "$hosts" > /etc/hosts`;

export function describeProxmoxChecks(): void {
  describe('the six checks on Proxmox VE', { skip: whyNoHosts() }, () => {
    let on: ProceduresOnPve;
    const listFaults = (): Finding[] => on.cluster.findings.filter(({ severity }) => severity !== 'info');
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

    async function waitForFault(fault: string, withinMs: number): Promise<Finding> {
      const find = () => listFaults().find((found) => found.fault === fault);
      await waitFor(() => find() !== undefined, withinMs, fault);
      return find() ?? assert.fail();
    }

    const waitUntilHealthy = (): Promise<void> =>
      waitFor(
        () => listFaults().length === 0 && on.cluster.health.checks.every(({ answer }) => answer === 'yes'),
        SLOW_MS,
        'healthy',
      );

    async function followRemedy({ remedy }: Finding): Promise<void> {
      for (const { command, node } of remedy?.steps ?? assert.fail(remedy?.text)) await on.run(node, command);
    }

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
      await on.run('hp3', USE_SMALL_DISK);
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

    it('names a pmxcfs that has given up on a full disk', async () => {
      await on.run('hp3', 'head -c 33M /dev/zero > /var/lib/pve-cluster/filler 2>/dev/null; :');
      // SQLite first uses up the space that its log already has.
      await on.run(
        'hp3',
        `timeout 100 sh -c 'until journalctl -u pve-cluster | grep -q "disk is full"; do sleep 1; done'`,
      );
      const found = await waitForFault('pmxcfs-gave-up', FAST_MS);
      assert.match(await on.run('hp1', 'cat /etc/pve/.members'), /"hp3": \{ "id": 3, "online": 1/);
      await waitFor(() => /disk is full/.test(JSON.stringify(listFaults())), 10_000, 'the log');
      // The next test needs a change of the members, so that it does not wait for the next login.
      await on.run('hp3', `rm /var/lib/pve-cluster/filler\n${REPLACE_HOST_KEY}`);
      await followRemedy(found);
      await on.hosts.waitUntilWritable();
    });

    it('names new SSH host keys, which make a migration fail', async () => {
      const found = await waitForFault('login-failed', SLOW_MS);
      assert.deepEqual(found.nodes, ['hp3']);
      assert.match(found.evidence[0]?.text ?? '', /Host key verification failed/);
      await followRemedy(found);
      await waitUntilHealthy();
    });

    it('names a wrong address in /etc/hosts, and then the one that pmxcfs still announces', async () => {
      const right = on.hosts.address('hp3');
      const wrong = on.hosts.address('hp4');
      await on.run('hp3', `${editHosts(`s/^${right}/${wrong}/`)} && systemctl restart pve-cluster`);
      const { effects } = await waitForFault('own-name-foreign', SLOW_MS);
      assert.equal(effects?.[0]?.fault, 'members-address');
      await on.run('hp3', editHosts(`s/^${wrong}/${right}/`));
      await followRemedy(await waitForFault('members-address', SLOW_MS));
      await waitUntilHealthy();
    });

    it('agrees with What if about disabled HA services, and about a strict rule', async () => {
      const whatIf = async () => (await on.app.api.forecastFailure(on.cluster.id, [2], true)).effects;
      await on.run('hp3', 'systemctl disable --now pve-ha-lrm pve-ha-crm 2>&1');
      const found = await waitForFault('lrm-dead', FAST_MS);
      assert.match((await whatIf())[0]?.reason ?? '', /may assign it to hp3/);
      assert.equal(answerOf('recovery')?.answer, 'no');
      await followRemedy(found);
      await on.run(
        'hp1',
        String.raw`printf 'node-affinity: near\n\tnodes hp2\n\tresources vm:100\n\tstrict 1\n' > /etc/pve/ha/rules.cfg`,
      );
      await waitFor(
        () => listFaults().some(({ message }) => message.includes('"near" allows none')),
        FAST_MS,
        'the rule',
      );
      assert.equal((await whatIf())[0]?.fate, 'stops');
      await on.run('hp1', 'rm /etc/pve/ha/rules.cfg');
      await waitUntilHealthy();
    });

    it('names a renamed host as the cause of its dead LRM', async () => {
      await on.run(
        'hp3',
        `systemctl stop pve-ha-crm; hostnamectl set-hostname renamed && ${editHosts('s/hp3/renamed/g')} && systemctl restart pve-cluster pve-ha-lrm`,
      );
      await waitFor(
        () =>
          listFaults()
            .map(({ effects }) => effects?.[0]?.fault)
            .join() === 'lrm-dead',
        SLOW_MS,
        'the effects',
      );
      const found = await waitForFault('host-renamed', FAST_MS);
      await on.run('hp3', editHosts('s/renamed/hp3/g'));
      await followRemedy(found);
      await waitUntilHealthy();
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
      await waitFor(
        () => /vm:100 should be running, but is down/.test(on.cluster.health.headline),
        45_000,
        'the guest',
      );
    });
  });
}
