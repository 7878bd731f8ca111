/** The app upgrades two nodes of the first release while the third is down, and `pvecm upgrade` the third after its return. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { RELEASES } from '../../../build/releases.ts';
import { until, whyNoLab } from '../lab-nodes.ts';
import { whyNoRelease } from '../released-agent.ts';
import { ReleasedLab } from '../released-lab.ts';
import { applyToken, assertChangesRefused, assertDataKept, storeData } from './release-data.ts';
import { NODES } from './upgrade-writers.ts';
import { UpgradingApp } from './upgrading-app.ts';

describe('an upgrade with a node down', { skip: whyNoLab || whyNoRelease }, () => {
  const lab = new ReleasedLab(RELEASES[0]);
  let on: UpgradingApp;

  before(async () => {
    await lab.up('totem');
    storeData(lab);
    on = await UpgradingApp.open(lab.nodes, lab.bundle);
  });
  after(() => {
    lab.remove();
    on.close();
  });

  test('the app upgrades the online nodes together, and names the one that is down', async () => {
    lab.good('kill', 'pve3');
    await until('two votes', 30_000, () => lab.quorate('pve1', 2));
    const readPlan = () => on.app.api.planAgentUpgrade(on.cluster.id).catch(() => null);
    const sentences = await until('a plan without pve3', 60_000, async () => {
      const text = (await readPlan())?.sentences.join(' ') ?? '';
      return text.includes('Writes to /etc/pve pause on all nodes') && text;
    });
    assert.match(sentences, /reinstalled on pve1 and pve2 in one step.*\/etc\/pve pauses.*not upgraded: pve3/);
    assert.match((await on.upgrade()).result ?? '', /not upgraded: pve3/);
    lab.run('pve1', 'echo late > /etc/pve/late.cfg');
  });

  test('the node returns with its old agent, and blocks every change until "pvecm upgrade" has run', async () => {
    lab.good('start', 'pve3');
    await until('three votes', 60_000, () => lab.quorate('pve1', 3));
    await lab.shows('pve3', 'cat /etc/pve/late.cfg', 'late\n', 30_000);
    assertChangesRefused(lab, 'pve1', 'pve3');
    const { code, err, out } = await lab.begin('pve1', 'pvecm upgrade').ended;
    assert.equal(code, 0, err);
    assert.match(out, /^pve3 now has agent /);
    assert.equal(new Set(NODES.map((node) => lab.versionOn(node))).size, 1);
  });

  test('the data of the release is kept, and the cluster can be changed again', async () => {
    assertDataKept(lab);
    lab.run('pve1', applyToken(2700));
    await until('no finding', 30_000, () => on.cluster.findings.every(({ id }) => id !== 'agent-version'));
  });
});
