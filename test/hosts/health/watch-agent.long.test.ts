/** The app observes nodes with our agent over SSH: normal changes raise no alarm, and the rules of other hosts apply. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { BUNDLED } from '../../../agent/core/conf/engines.ts';
import { setValue } from '../../../agent/core/conf/index.ts';
import type { Finding } from '../../../agent/core/health/finding.ts';
import { until } from '../../../agent/os/wait.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import type { HostApp } from '../../../electron/host/app.ts';
import { buildOn } from '../../build-request.ts';
import { appOn, installAgentOn, presentAgent } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { checkNodeThatIsOff } from '../off-nodes/off-on-agent.ts';
import { assertNoAlarm } from './no-alarm.ts';

const PMXCFS = 'ringmaster-pmxcfs';
const SHOWN_MS = 45_000;
const OPERATION_MS = 300_000;

for (const engine of [BUNDLED, 'corosync'] as const)
  describe(`watching our agent on ${engine}`, { skip: whyNoHosts() }, () => {
    const settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
    let lab: HostLab;
    let app: HostApp;
    let last: Host;
    let hostIds: string[];

    const view = (): ClusterView => app.snapshot().clusters[0] ?? assert.fail('no cluster');
    const listFindings = ({ findings, members }: ClusterView): Finding[] => [
      ...findings,
      ...members.flatMap((node) => node.findings ?? []),
    ];
    const describeView = (): string =>
      [view().health.headline, ...listFindings(view()).map(({ id, message }) => `${id}: ${message}`)].join('\n');

    async function finish(started: Promise<{ operation: string }>): Promise<void> {
      const { operation } = await started;
      const find = () => app.snapshot().operations.find(({ id }) => id === operation);
      await until(() => find()?.state !== 'running', OPERATION_MS, 200);
      assert.equal(find()?.state, 'done', find()?.error ?? '');
    }

    async function waitForHealthy(): Promise<void> {
      const isHealthy = ({ findings, health, members }: ClusterView): boolean =>
        health.isSound && findings.length === 0 && members.every(({ state }) => state === 'member');
      assert.ok(await until(() => app.snapshot().clusters.some(isHealthy), 2 * SHOWN_MS, 200), describeView());
    }

    async function waitForFinding(id: string): Promise<Finding> {
      const find = () => listFindings(view()).find((found) => found.id === id && found.nodes.includes(last.name));
      await until(() => find() !== undefined, SHOWN_MS, 200);
      console.log(describeView());
      return find() ?? assert.fail(describeView());
    }

    const expectNoAlarm = (operation: () => Promise<unknown>): Promise<void> =>
      assertNoAlarm(
        () => app.snapshot().clusters,
        () => operation().then(waitForHealthy),
        3000,
      );

    before(async () => {
      lab = await HostLab.up(3);
      last = lab.hosts[2] ?? assert.fail();
      await installAgentOn(lab);
      app = await appOn(lab, settings, await presentAgent());
      assert.ok(await until(() => app.snapshot().hosts.every(({ agent }) => agent.kind === 'running'), SHOWN_MS, 200));
      hostIds = app.snapshot().hosts.map(({ id }) => id);
    });

    after(async () => {
      app.close();
      await lab.down();
      rmSync(settings, { recursive: true, force: true, maxRetries: 3 });
    });

    test('creating a cluster raises no alarm', () =>
      expectNoAlarm(() => finish(buildOn(app.api, hostIds.slice(0, 1), { name: 'lab', target: 'agent', engine }))));

    test('joining raises no alarm', () =>
      expectNoAlarm(async () => {
        for (const hostId of hostIds.slice(1)) await finish(app.api.join(view().id, [hostId]));
      }));

    test('the SSH between the nodes and their start at boot are checked', async () => {
      const passes = (): boolean =>
        view().health.checks.every(({ answer, id }) => answer === 'yes' || (id !== 'management' && id !== 'reboot'));
      assert.ok(await until(passes, OPERATION_MS, 200), JSON.stringify(view().health.checks));
      await last.run(`systemctl disable --quiet ${PMXCFS}`);
      const { remedy } = await waitForFinding('not-enabled');
      for (const { command } of remedy?.steps ?? assert.fail('the finding has no commands')) await last.run(command);
      await waitForHealthy();
    });

    test('an apply raises no alarm', () =>
      expectNoAlarm(async () => {
        const { id } = view();
        const { file } = await app.api.openConf(id);
        const { baseDigest, method, text } = await app.api.planConf(
          id,
          setValue(file.text, 'totem', 'token', '4000'),
          file.digest,
        );
        await finish(app.api.applyConf(id, { text, baseDigest, method, confirmWithinMs: 180_000 }));
        await app.api.confirmConf(id);
      }));

    // The rule and the capture do not depend on the engine.
    if (engine === BUNDLED)
      test('the rules of other hosts find a masked unit, also in a capture', async () => {
        await last.run(`mv /etc/systemd/system/${PMXCFS}.service /root && systemctl mask ${PMXCFS}`);
        try {
          assert.match((await waitForFinding('masked')).message, new RegExp(PMXCFS));
          const { fileName, text } = await app.api.saveCapture(view().id);
          const { clusterId } = await app.api.openCapture([{ name: fileName, text }]);
          const [capture] = app.snapshot().captures ?? [];
          const captured = capture?.clusters[0] ?? assert.fail('the capture has no cluster');
          assert.deepEqual(
            [captured.engine, captured.adopted, captured.quorum.totalVotes, captured.findings.map(({ id }) => id)],
            [engine, null, 3, ['masked']],
          );
          console.log(
            captured.health.headline,
            captured.checkup.error,
            captured.checkup.last?.findings.map(({ message }) => message),
          );
          assert.equal((await app.api.openConf(clusterId)).file.text, await last.run('cat /etc/pve/corosync.conf'));
          await app.api.closeCapture(capture?.id ?? '');
        } finally {
          await last.run(
            `systemctl unmask ${PMXCFS} && mv /root/${PMXCFS}.service /etc/systemd/system && systemctl daemon-reload && systemctl enable ${PMXCFS}`,
          );
        }
        await waitForHealthy();
      });

    test('a node that is off on purpose raises no alarm, allows a reload, and has it after its return', () => {
      // The test opens an app of its own.
      app.close();
      return checkNodeThatIsOff(lab, engine);
    });
  });
