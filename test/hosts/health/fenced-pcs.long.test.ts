/** A node that Pacemaker has fenced keeps the status amber until that is acknowledged. The health check measures everything again. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../../../agent/os/wait.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import type { PcsRig } from '../../fixes/pcs-rig.ts';
import { fenceLastNode, NODE_FENCED } from '../../fixes/proofs/fenced-nodes.ts';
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

  test('the health check tests pcsd again', async () => {
    const [, hp2] = rig.cluster.nodes;
    // The app allows pcsd half a minute after the start of Corosync.
    await hp2.run('until [ $(ps -o etimes= -C corosync) -gt 45 ]; do sleep 1; done; systemctl stop pcsd');
    const { findings } = await rig.app.api.checkUp(view().id);
    assert.match(findings.map(({ message }) => message).join(' '), /pcs cannot reach pcsd on hp2/);
  });
});
