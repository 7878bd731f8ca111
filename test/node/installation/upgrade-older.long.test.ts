/**
 * Tests the upgrade from each release that cannot be upgraded node by node. CI takes one release, which the commit chooses.
 * RELEASE=COMMIT chooses another.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { RELEASES } from '../../../build/releases.ts';
import { inTurn } from '../../turns.ts';
import { until, whyNoLab } from '../lab-nodes.ts';
import { whyNoRelease } from '../released-agent.ts';
import { ReleasedLab } from '../released-lab.ts';
import { applyToken, assertDataKept, storeData } from './release-data.ts';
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

  test('the app upgrades all nodes together, and the data of the release is kept', async () => {
    const { sentences } = await on.app.api.planAgentUpgrade(on.cluster.id);
    assert.match(sentences.join(' '), /reinstalled on pve1, pve2 and pve3 in one step.*\/etc\/pve pauses/);
    await on.upgrade();
    assert.ok(on.cluster.findings.every(({ id }) => id !== 'agent-version'));
    assertDataKept(lab);
    lab.run('pve1', applyToken(2700));
  });
}

for (const release of inTurn('older releases', TOO_OLD, 0))
  describe(`the upgrade from ${release.slice(0, 8)}`, { skip: whyNoLab || whyNoRelease }, () => upgradeTests(release));
