/**
 * Tests the upgrade from each release that cannot be upgraded node by node. The app upgrades two nodes while the third is down, and
 * `pvecm upgrade` the third. CI takes one release, which the commit chooses; RELEASE=COMMIT chooses another.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { RELEASES } from '../../../build/releases.ts';
import { inTurn } from '../../turns.ts';
import { until, whyNoLab } from '../lab-nodes.ts';
import { whyNoRelease } from '../released-agent.ts';
import { ReleasedLab } from '../released-lab.ts';
import { applyToken, assertChangesRefused, assertDataKept, storeData } from './release-data.ts';
import { NODES } from './upgrade-writers.ts';
import { UpgradingApp } from './upgrading-app.ts';

/** Up to 0.4.0. */
const TOO_OLD = RELEASES.slice(0, 9).filter((commit) => commit.startsWith(process.env['RELEASE'] ?? ''));

function upgradeTests(release: string): void {
  const lab = new ReleasedLab(release);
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

  test('the app shows the nodes and their quorum, and does not call the cluster healthy', async () => {
    await until('three members', 20_000, () => on.cluster.members.every(({ state }) => state === 'member'));
    const { findings, health, members, quorum } = on.cluster;
    assert.deepEqual([members.length, quorum.quorate], [3, true]);
    assert.deepEqual(findings.find(({ id }) => id === 'agent-version')?.nodes, NODES);
    assert.equal(health.level, 'notice', health.headline);
    assert.ok(health.unverified.includes('management'));
    assert.match((await on.app.api.guests(on.cluster.id)).missing.join(), /is older than this version/);
  });

  test('the app changes nothing, and upgrades no single node', async () => {
    for (const api of [on.app.api, on.app.guardedApi()]) {
      await assert.rejects(api.writeFile(on.hostId('pve1'), 'new.cfg', '', null), /is older than this version/);
      await assert.rejects(api.expectVotes(on.hostId('pve1'), 2), /is older than this version/);
      await assert.rejects(api.installAgent(on.hostId('pve1')), /cannot be upgraded node by node/);
    }
    assert.equal(lab.on('pve1', 'test -e /etc/pve/new.cfg').code, 1);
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
    assert.match(lab.run('pve1', 'pvecm upgrade'), /^pve3 now has agent /);
    assert.equal(new Set(NODES.map((node) => lab.versionOn(node))).size, 1);
  });

  test('the data of the release is kept, and the cluster can be changed again', async () => {
    assertDataKept(lab);
    lab.run('pve1', applyToken(2700));
    await until('no finding', 30_000, () => on.cluster.findings.every(({ id }) => id !== 'agent-version'));
  });
}

for (const release of inTurn('older releases', TOO_OLD, 0))
  describe(`the upgrade from ${release.slice(0, 8)}`, { skip: whyNoLab || whyNoRelease }, () => upgradeTests(release));
