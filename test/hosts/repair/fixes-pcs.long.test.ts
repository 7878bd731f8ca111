/** Proves the fixes of the catalogue on one cluster that the real pcs created. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import { findingKey } from '../../../agent/core/health/finding.ts';
import { until } from '../../../agent/os/wait.ts';
import type { RepairRequest, ReviewedRepair } from '../../../electron/host/api.ts';
import { waitFor } from '../../broken-states/fault.ts';
import { waitForMembers } from '../../fixes/corosync-rig.ts';
import { check, INSTALL_AGENT, run, runOnAll, runsOn, waitUntil, type PcsRig } from '../../fixes/pcs-rig.ts';
import { PROOFS as NEED_PROOFS } from '../../fixes/proofs/pacemaker-needs.ts';
import { PROOFS as NODE_PROOFS } from '../../fixes/proofs/pacemaker-nodes.ts';
import { PROOFS as RESOURCE_PROOFS } from '../../fixes/proofs/pacemaker-resources.ts';
import { testProofs } from '../../fixes/prove.ts';
import { clusterIdOf } from '../../fixes/through-app.ts';
import { RepairThroughApp } from '../../node/repair/repair-through-app.ts';
import { appOn } from '../app-on-host.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PcsCluster } from '../pcs-cluster.ts';

describe('the fixes on a pcs cluster', { skip: whyNoHosts() }, () => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-fixes-'));
  let rig: PcsRig;
  let conf: string;

  before(async () => {
    const cluster = await PcsCluster.up();
    rig = { cluster, nodes: cluster.lab.hosts, app: await appOn(cluster.lab, settings) };
    conf = await run(rig, 'cat /etc/corosync/corosync.conf');
    await runOnAll(rig, INSTALL_AGENT);
  });
  // A proof that has failed leaves its fault behind.
  afterEach(async (context) => {
    if (!('passed' in context) || context.passed) return;
    if ('error' in context) console.log(context.error);
    await rig.cluster.restart(conf);
    await runOnAll(rig, 'rm -f /run/Service-* /run/fail-*; systemctl enable --quiet --now --no-block pcsd');
    await rig.cluster.waitForResources();
  });
  after(async () => {
    rig?.app.close();
    await rig?.cluster.down();
    rmSync(settings, { recursive: true, force: true });
  });

  testProofs(() => rig, [...RESOURCE_PROOFS, ...NEED_PROOFS, ...NODE_PROOFS]);

  test('the fixes last across a restart of all nodes', async () => {
    const { nodes, power } = rig.cluster;
    power.isEnabled = false;
    await Promise.all(nodes.map((host) => host.cutPower()));
    await Promise.all(nodes.map((host) => host.start()));
    // With a short dc-deadtime, Pacemaker would fence a node that has not joined yet.
    await runOnAll(rig, `systemctl start corosync && ${waitForMembers(nodes.length)}`);
    await runOnAll(rig, 'systemctl start pacemaker');
    await rig.cluster.waitForResources();
    await runOnAll(rig, waitFor('pcs status pcsd', 120));
    await run(rig, 'crm_verify --live-check && stonith_admin --list hp3 | grep -x power');
    assert.match(await run(rig, 'crm_mon -1 --output-as=xml'), / stonith-enabled="true"/);
  });

  test('a cold start with a dead fence device is incomplete until the missing node is confirmed as off', async () => {
    const { app, cluster } = rig;
    const [hp1, hp2] = cluster.nodes;
    const onBoth = (script: string) => Promise.all([hp1, hp2].map((host) => host.runOnConsole(script)));
    const repair = new RepairThroughApp(app, 'web');
    async function planStep(command: RegExp, requestOf: () => RepairRequest = () => ({})) {
      const found: { plan?: ReviewedRepair; request?: RepairRequest } = {};
      const hasStep = async (): Promise<boolean> => {
        found.request = requestOf();
        const plan = await app.api.planRepair(clusterIdOf(app), found.request).catch(() => undefined);
        if (plan !== undefined) found.plan = plan;
        return plan?.blockers.length === 0 && plan.steps.some((step) => command.test(step.command));
      };
      assert.ok(await until(hasStep, 120_000, 2000), JSON.stringify(found.plan));
      return [found.plan ?? assert.fail(), found.request] as const;
    }
    cluster.power.isEnabled = false;
    await runOnAll(rig, 'systemctl disable --quiet corosync pacemaker');
    await runOnAll(
      rig,
      `sed -i 's|^  off . reboot)|& while [ -e /run/fence-hangs ]; do sleep 1; done;|' /usr/sbin/fence_lab`,
    );
    await Promise.all(cluster.nodes.map((host) => host.cutPower()));
    await Promise.all([hp1.start(), hp2.start()]);
    const isSettled = (): boolean =>
      app
        .snapshot()
        .hosts.slice(0, 3)
        .map(({ connection }) => connection.kind)
        .join() === 'connected,connected,unreachable';
    const hasBooted = async (): Promise<boolean> => {
      if (!isSettled() || app.snapshot().clusters.length === 0) return false;
      const plan = await app.api.planRepair(clusterIdOf(app), {}).catch(() => null);
      return plan?.causes.every(({ kind }) => kind !== 'no-majority') === true;
    };
    assert.ok(await until(hasBooted, 120_000, 2000), 'the app does not see hp1 and hp2 alone');
    const started = await repair.run(...(await planStep(/systemctl start.* pacemaker/)));
    assert.equal(started.isIncomplete, true, started.result);
    assert.match(started.result, /not complete\. address, app and db should be running.*power off hp3 by hand/);
    await check(rig, `! ${runsOn('app')}`);

    // The attempt that is running while the administrator reads the plan fails before the click.
    await onBoth('touch /run/fence-hangs');
    await run(rig, 'stonith_admin --cleanup --history hp3; crm_attribute --name batch-limit --update 30');
    await waitUntil(rig, `crm_mon -1 | grep -q 'Pending Fencing'`);
    const findAwaited = () => app.snapshot().clusters[0]?.findings.find(({ fault }) => fault === 'awaiting-fencing');
    assert.ok(await until(() => findAwaited() !== undefined, 60_000, 500));
    const key = findingKey(findAwaited() ?? assert.fail());
    const approved = await planStep(/stonith confirm/, () => ({ fixes: { [key]: true } }));
    await onBoth('rm /run/fence-hangs');
    await waitUntil(rig, `crm_mon -1 | grep -q 'Failed Fencing'`);
    const confirmed = await repair.run(...approved);
    assert.equal(confirmed.isIncomplete, undefined, confirmed.result);
    await check(rig, `${runsOn('address')} && ${runsOn('app')} && crm_mon -1 | grep -q 'Promoted: '`);
  });
});
