/** Upgrades the nodes of the last release on Corosync: three while all of them write, and two with the administrator's consent. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { until, whyNoCorosyncLab } from '../lab-nodes.ts';
import { whyNoRelease } from '../released-agent.ts';
import { ReleasedLab } from '../released-lab.ts';
import { NODES, Writers } from './upgrade-writers.ts';
import { UpgradingApp } from './upgrading-app.ts';

describe('an upgrade on Corosync', { skip: whyNoCorosyncLab || whyNoRelease }, () => {
  test('"pvecm upgrade" replaces the agents of all nodes, and no program fails', async (context) => {
    const lab = new ReleasedLab();
    context.after(() => lab.remove());
    await lab.up('corosync');
    const writers = new Writers(lab);
    await writers.goOn(20_000);
    await lab.upgrade('pve1');
    await until('pve1 is back', 60_000, () => lab.quorate('pve1', 3));
    await writers.goOn(60_000);
    const { code, out, err } = await lab.begin('pve1', 'pvecm upgrade').ended;
    assert.equal(code, 0, out + err);
    assert.equal(new Set(NODES.map((node) => lab.versionOn(node))).size, 1);
    await writers.goOn(60_000);
    for (const line of writers.check(0, NODES)) context.diagnostic(line);
    await writers.end();
  });

  test('two nodes are upgraded only after the pause of their writes is accepted', async (context) => {
    const lab = new ReleasedLab();
    context.after(() => lab.remove());
    await lab.up('corosync', { nodes: 2, free: 0 });
    const on = await UpgradingApp.open(lab.nodes, lab.bundle);
    context.after(() => on.close());
    const former = lab.versionOn('pve1');
    assert.equal((await on.app.api.planAgentUpgrade(on.cluster.id)).needsConsent, true);
    assert.match((await on.ended(on.app.api.upgradeAgents(on.cluster.id))).error ?? '', /would pause on all nodes/);
    assert.equal(lab.versionOn('pve1'), former);
    await on.upgrade(true);
    assert.ok(['pve1', 'pve2'].every((node) => lab.versionOn(node) !== former));
    lab.run('pve2', 'echo good > /etc/pve/after');
  });
});
