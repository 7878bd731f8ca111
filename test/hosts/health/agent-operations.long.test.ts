/** Every snapshot of the app while it installs our agent, creates a cluster, joins hosts and upgrades them. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { BUNDLED } from '../../../agent/core/conf/engines.ts';
import { isWorse } from '../../../agent/core/health/checks/membership.ts';
import { until } from '../../../agent/os/wait.ts';
import type { OperationView } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { otherAgent } from '../../node/installation/broken-agent.ts';
import { buildOn } from '../../build-request.ts';
import { appOn, connect, installAgent, installAgentOn, presentAgent } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import { recordSnapshots } from './snapshot-recorder.ts';

const OPERATION_MS = 300_000;
const SHOWN_MS = 60_000;
/** The operation no longer explains anything then, and late readings arrive. */
const AFTERWARDS_MS = 4000;

type Started = Promise<{ operation: string }>;

for (const engine of [BUNDLED, 'corosync'] as const)
  describe(`normal operations of our agent on ${engine}`, { skip: whyNoHosts() }, () => {
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
    const bundle = join(folder, 'bundle');
    let lab: HostLab;
    let app: HostApp;

    const hostId = (index: number): string => app.snapshot().hosts[index]?.id ?? assert.fail('no such host');
    const clusterId = (): string => app.snapshot().clusters[0]?.id ?? assert.fail('no cluster');

    async function waitForEnd(started: Started): Promise<OperationView> {
      const { operation } = await started;
      const find = () => app.snapshot().operations.find(({ id }) => id === operation) ?? assert.fail('no operation');
      await until(() => find().state !== 'running', OPERATION_MS, 10);
      return find();
    }

    /** `members`: how many nodes the cluster has at the moment at which the operation is done. */
    async function expectCalm(start: () => Started, members: number): Promise<void> {
      const { alarms, setbacks, trace } = await recordSnapshots(
        () => app.snapshot(),
        async () => {
          const { error, hostIds, state, steps } = await waitForEnd(start());
          const { clusters, hosts } = app.snapshot();
          assert.deepEqual([state, error, steps.filter((step) => step.state === 'failed')], ['done', null, []]);
          const online = clusters.flatMap((cluster) => cluster.members.filter((node) => node.state === 'member'));
          assert.equal(online.length, members);
          for (const { agent, id } of hosts) if (hostIds.includes(id)) assert.equal(agent.kind, 'running');
          await sleep(AFTERWARDS_MS);
        },
      );
      assert.deepEqual([...alarms, ...setbacks], [], [...alarms, ...setbacks, ...trace].join('\n'));
    }

    before(async () => {
      cpSync(await presentAgent(), bundle, { recursive: true });
      lab = await HostLab.up(3);
      app = await appOn(lab, mkdtempSync(join(folder, 'settings-')), bundle);
      assert.ok(await until(() => app.snapshot().hosts.every(({ agent }) => agent.kind === 'absent'), SHOWN_MS, 200));
    });

    after(async () => {
      app.close();
      await lab.down();
      rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
    });

    test('an installation', () => expectCalm(() => app.api.installAgent(hostId(1)), 0));

    test('a new cluster on a host without the agent', () =>
      expectCalm(() => buildOn(app.api, [hostId(0)], { name: 'lab', target: 'agent', engine }), 1));

    test('an installation on the only node', () => expectCalm(() => app.api.installAgent(hostId(0)), 1));

    test('a join of two hosts, of which one has no agent', () =>
      expectCalm(() => app.api.join(clusterId(), [hostId(1), hostId(2)]), 3));

    test('an upgrade of all nodes', () => {
      cpSync(otherAgent(bundle, folder), bundle, { recursive: true });
      return expectCalm(() => app.api.upgradeAgents(clusterId()), 3);
    });

    test('an installation on a member', () => expectCalm(() => app.api.installAgent(hostId(0)), 3));

    test('a node that fails while another one is installed raises the alarm before the installation ends', async () => {
      const started = app.api.installAgent(hostId(0));
      await lab.hosts[2]?.cutPower();
      const hasAlarm = (): boolean => isWorse(app.snapshot().clusters[0]?.health.level ?? 'good', 'notice');
      const isRunning = (): boolean => app.snapshot().operations.some(({ state }) => state === 'running');
      await until(() => hasAlarm() || !isRunning(), SHOWN_MS, 10);
      assert.deepEqual([hasAlarm(), isRunning()], [true, true]);
      await waitForEnd(started);
    });

    test('the timeline of that failure does not call the logins of the app unusual', async () => {
      const { incidents } = await app.api.incidents(clusterId(), Date.now() - 3_600_000);
      const unusual = incidents.flatMap((incident) => incident.unusual.map(({ text }) => text));
      assert.ok(incidents.length > 0);
      assert.deepEqual(
        unusual.filter((text) => /^Accepted |^New session /.test(text)),
        [],
      );
    });
  });

test('the commands of our agent raise no alarm in an app that watches', { skip: whyNoHosts() }, async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
  const lab = await HostLab.up(3);
  const app = await appOn(lab, mkdtempSync(join(folder, 'settings-')), await presentAgent());
  context.after(async () => {
    app.close();
    await lab.down();
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  });
  await installAgentOn(lab);
  assert.ok(await until(() => app.snapshot().hosts.every(({ agent }) => agent.kind === 'running'), SHOWN_MS, 200));
  const [first = assert.fail(), ...others] = lab.hosts;
  const connection = await connect(lab, first);
  assert.ok(connection.ok);
  const newer = otherAgent(await presentAgent(), folder);

  const { alarms, setbacks, trace } = await recordSnapshots(
    () => app.snapshot(),
    async () => {
      await first.run(`pvecm create lab --link0 ${first.address}`);
      for (const host of others) {
        await lab.allowLogin(host, first);
        await host.run(`pvecm add ${first.address} --link0 ${host.address}`);
      }
      await installAgent(connection.value, newer).finally(() => connection.value.close());
      await first.run('pvecm upgrade');
      await sleep(2 * AFTERWARDS_MS);
    },
  );
  assert.deepEqual([...alarms, ...setbacks], [], [...alarms, ...setbacks, ...trace].join('\n'));
  assert.equal(
    app.snapshot().clusters[0]?.facts.nodes.some(({ isChanging }) => isChanging),
    false,
  );
});
