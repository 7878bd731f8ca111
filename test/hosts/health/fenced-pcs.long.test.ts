/** A node that Pacemaker has fenced keeps the status amber until that is acknowledged. The health check measures everything again. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { listCheckRows } from '../../../agent/core/health/presenter/check-rows.ts';
import { formatProblems } from '../../../agent/core/health/presenter/plain-text.ts';
import { listAcknowledgements } from '../../../agent/core/health/past-events.ts';
import { until } from '../../../agent/os/wait.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { create, location, run, runOnAll, runsOn, waitUntil, type PcsRig } from '../../fixes/pcs-rig.ts';
import { fenceLastNode, FENCING_INEFFECTIVE, NODE_FENCED } from '../../fixes/proofs/fenced-nodes.ts';
import { testProofs } from '../../fixes/prove.ts';
import { appOn, appWith } from '../app-on-host.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PcsCluster } from '../pcs-cluster.ts';

describe('a fenced node of a pcs cluster', { skip: whyNoHosts() }, () => {
  let settings: string;
  let rig: PcsRig;
  const find = (): ClusterView | undefined => rig.app.snapshot().clusters[0];
  const view = (): ClusterView => find() ?? assert.fail('there is no cluster');

  /** "Healthy" counts only once the app has read all nodes, and all checks have passed. */
  async function waitForStatus(label: string): Promise<void> {
    const isShown = (): boolean =>
      find()?.facts.nodes.every(({ hasReported }) => hasReported) === true && view().health.label === label;
    assert.ok(await until(isShown, 120_000, 500), JSON.stringify([find()?.health.headline, find()?.health.checks]));
  }

  async function waitForAlarm(pattern: RegExp): Promise<void> {
    const isShown = await until(() => pattern.test(find()?.health.headline ?? ''), 120_000, 500);
    assert.ok(isShown, [view().health.headline, ...formatProblems(view()).flat()].join('\n'));
  }

  async function acknowledgeAll(): Promise<void> {
    await waitForStatus('hp3 was fenced');
    await rig.app.api.acknowledge(view().id, view().findings.flatMap(listAcknowledgements));
    await waitForStatus('Healthy');
  }

  before(async () => {
    settings = mkdtempSync(join(tmpdir(), 'ringmaster-app-'));
    const cluster = await PcsCluster.up();
    rig = { cluster, nodes: cluster.nodes, app: await appOn(cluster.lab, settings) };
  });
  after(async () => {
    rig?.app.close();
    await rig?.cluster.down();
    rmSync(settings, { recursive: true, force: true, maxRetries: 3 });
  });

  test('a new cluster is healthy', () => waitForStatus('Healthy'));

  testProofs(() => rig, [NODE_FENCED]);

  test('the acknowledgement survives a restart of the app, and does not cover the next fencing', async () => {
    rig.app.close();
    rig = { ...rig, app: appWith(rig.cluster.lab, settings) };
    await waitForStatus('Healthy');
    await fenceLastNode(rig);
    const isBack = async (): Promise<boolean> =>
      (await rig.app.api.checkUp(view().id)).verdict === 'warning' && view().health.label === 'hp3 was fenced';
    assert.ok(await until(isBack, 120_000, 3000), view().health.headline);
    assert.match(view().health.headline, /hp3 was fenced at [\d: -]+ UTC\.$/);
    assert.deepEqual([view().health.level, view().health.isSound], ['notice', true]);
    assert.deepEqual((await rig.app.api.planRepair(view().id, {})).causes, []);
  });

  test('the warning survives a cleanup of the fencing history, also one that the app did not see', async () => {
    rig.app.close();
    const [hp1] = rig.cluster.nodes;
    await hp1.run('pcs stonith history cleanup');
    assert.doesNotMatch(await hp1.run('crm_mon --one-shot --output-as=xml'), /<fence_event/);
    rig = { ...rig, app: appWith(rig.cluster.lab, settings) };
    await waitForStatus('hp3 was fenced');
    assert.match(view().health.headline, /hp3 was fenced at /, 'the first fencing is still acknowledged');
  });

  test('a fenced node that boots without the cluster has the whole story, and its advice works', async () => {
    await acknowledgeAll();
    const reboot = listCheckRows(view(), [], null).find(({ id }) => id === 'reboot');
    assert.match(`${reboot?.status}: ${reboot?.summary}`, /^Off: The cluster services are disabled at boot/);
    await run(rig, 'pcs stonith fence hp3');
    await rig.cluster.power.waitForBoots();
    await waitForAlarm(/not running on hp3: the node was fenced at .* UTC, and has booted with the service disabled/);
    const [story = ''] = formatProblems(view()).map((lines) => lines.join('\n'));
    assert.match(story, /hp[12] carried out the fencing, which was requested with a command\. hp3 booted at /);
    assert.doesNotMatch(story, /journalctl/);
    await rig.cluster.nodes[2].run(/Action: Run "(.*?)"/.exec(story)?.[1] ?? assert.fail(story));
    await acknowledgeAll();
  });

  test('a unit that also runs on a node whose cluster is stopped runs twice, and Repair stops it first', async () => {
    const [hp1, , hp3] = rig.cluster.nodes;
    const unit = String.raw`[Service]\nExecStart=/bin/sleep infinity\n`;
    await runOnAll(rig, `printf '${unit}' > /etc/systemd/system/till.service; systemctl daemon-reload`);
    const monitor = '<operations><op id="till-monitor" name="monitor" interval="30s"/></operations>';
    await create(
      rig,
      `<primitive id="till" class="systemd" type="till">${monitor}</primitive>`,
      location('till', 'hp1', 100),
    );
    await waitUntil(rig, runsOn('till', 'hp1'));
    const readPid = (): Promise<string> => hp1.run('systemctl show -p MainPID till');
    const pid = await readPid();
    await hp3.run('pcs cluster stop');
    await waitForAlarm(/^Corosync is not running on hp3\. /);
    await hp3.run('systemctl start till');
    await waitForAlarm(/till\.service is running on hp3, although Pacemaker runs till on hp1/);

    for (const command of [/systemctl stop till/, /corosync/]) {
      const plan = await rig.app.api.planRepair(view().id, {});
      assert.match(plan.steps.map((step) => step.command).join('\n'), command);
      const confirmed = plan.confirmations.map(({ id }) => id);
      const { operation } = await rig.app.api.repair(view().id, {}, { planId: plan.id, confirmed });
      const read = () => rig.app.snapshot().operations.find(({ id }) => id === operation);
      await until(() => read()?.state !== 'running', 240_000, 500);
      assert.deepEqual([read()?.state, read()?.isIncomplete], ['done', undefined], JSON.stringify(read()));
    }
    await waitForStatus('Healthy');
    await hp3.run('! systemctl is-active till');
    assert.equal(await readPid(), pid, 'the first copy was restarted');
  });

  testProofs(() => rig, [FENCING_INEFFECTIVE]);

  test('the health check tests pcsd again', async () => {
    const [, hp2] = rig.cluster.nodes;
    // The app allows pcsd half a minute after the start of Corosync.
    await hp2.run('until [ $(ps -o etimes= -C corosync) -gt 45 ]; do sleep 1; done; systemctl stop pcsd');
    const { findings } = await rig.app.api.checkUp(view().id);
    assert.match(findings.map(({ message }) => message).join(' '), /pcs cannot reach pcsd on hp2/);
  });
});
