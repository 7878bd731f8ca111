/** The tests of `pvecm upgrade` from one release. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { EndedApply } from '../../../agent/rpc/api.ts';
import { project, versionOf } from '../../../build/project.ts';
import { RELEASES } from '../../../build/releases.ts';
import { brokenAgent, otherAgent } from './broken-agent.ts';
import { until, whyNoLab } from '../lab-nodes.ts';
import { whyNoRelease } from '../released-agent.ts';
import { ReleasedLab } from '../released-lab.ts';
import { NODES, Writers } from './upgrade-writers.ts';

/** The first four releases have no rolling updates or reboots. */
const WITHOUT_ROLLING: readonly string[] = RELEASES.slice(0, 4);

/** The ways in which an upgrade fails depend on the present agent alone, so one cluster is enough for them. */
function failureTests(lab: ReleasedLab, writers: () => Writers): void {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-upgrade-'));
  const isGuarded = (node: string): boolean => lab.on(node, 'test -e /run/ringmaster/upgrade-guard').code === 0;
  after(() => rmSync(folder, { recursive: true, force: true }));

  test('an agent that is replaced hands the mount over: programs wait, and none fails', async (context) => {
    const beganMs = Date.now();
    await lab.upgrade('pve1', brokenAgent(lab.bundle, folder, 'pve2'));
    await until('pve1 is back', 60_000, () => lab.quorate('pve1', 3));
    await writers().goOn(60_000);
    for (const line of writers().check(beganMs, ['pve1'])) context.diagnostic(line);
    await writers().end();
  });

  test('gives a node its former agent again when the new one does not work there, and goes no further', async () => {
    const former = lab.versionOn('pve2');
    const { code, err } = await lab.begin('pve1', 'pvecm upgrade').ended;
    assert.equal(code, 1, err);
    assert.match(err, /pve2 did not come back online within 20 s: .* pve2 was rolled back to agent .*\.$/m);
    assert.deepEqual([lab.versionOn('pve2'), lab.versionOn('pve3')], [former, former]);
    await until('three votes', 30_000, () => lab.quorate('pve2', 3));
    assert.ok(!isGuarded('pve2'));
  });

  test('without a leader, a node keeps an agent that works', async () => {
    await lab.upgrade('pve1', otherAgent(lab.bundle, join(folder, 'alone')));
    await until('its guard ends', 30_000, () => !isGuarded('pve1'));
    assert.equal(lab.versionOn('pve1'), '0.1.0-other');
    assert.ok(lab.quorate('pve1', 3));
  });

  test('without a leader, a node returns to its former agent by itself when the new one does not work', async () => {
    const former = lab.versionOn('pve3');
    // The installation waits 15 s for the new pmxcfs, and then ends without it.
    await lab.upgrade('pve3', brokenAgent(lab.bundle, join(folder, 'alone'), 'pve3', { leader: 18, own: 0 }));
    assert.ok(isGuarded('pve3'));
    await until('three votes', 30_000, () => lab.versionOn('pve3') === former && lab.quorate('pve3', 3));
    const [events, tasks] = ['cat /var/log/ringmaster/events.jsonl', 'pvecm log'].map((one) => lab.run('pve3', one));
    assert.match(events ?? '', /did not return to service with agent 0\.1\.0-broken: rolling back to agent/);
    assert.match(tasks ?? '', /Install agent .* in place of 0\.1\.0-broken/);
  });
}

function upgradeTests(release: string): void {
  const lab = new ReleasedLab(release);
  let writers: Writers;

  before(async () => {
    await lab.up('totem');
    lab.run('pve2', 'echo first > /etc/pve/kept.cfg && echo second > /etc/pve/kept.cfg');
    lab.run(
      'pve2',
      `sed 's/^\\( *\\)version: 2$/&\\n\\1token: 2500/; s/config_version: .*/config_version: 20/' /etc/pve/corosync.conf > /root/new.conf && pvecm conf apply /root/new.conf --yes`,
    );
    await lab.upgrade('pve1');
    await until('pve1 is back', 60_000, () => lab.quorate('pve1', 3));
  });
  after(() => lab.remove());

  if (WITHOUT_ROLLING.includes(release))
    test('a rolling reboot does not begin while a node has the older agent', () => {
      const { code, out } = lab.on('pve1', 'pvecm rolling reboot');
      assert.match(out, /The agent on pve2 is older and cannot take part[^]*Nothing was changed/);
      assert.equal(code, 1);
    });

  test('gives the other nodes the agent of this one while all of them write', async (context) => {
    writers = new Writers(lab);
    await writers.goOn(20_000);
    const { code, out, err } = await lab.begin('pve1', 'pvecm upgrade').ended;
    assert.equal(code, 0, out + err);
    assert.match(out, /^pve2, pve3 now have agent /);
    assert.equal(new Set(NODES.map((node) => lab.versionOn(node))).size, 1);
    assert.equal(lab.run('pve3', 'pvecm --version').split('-')[0], `pvecm (Ringmaster) ${versionOf(project)}`);
    for (const line of writers.check(0, ['pve2', 'pve3'])) context.diagnostic(line);
  });

  test('keeps the files, their history and the apply that the release has stored', () => {
    for (const node of NODES) assert.equal(lab.run(node, 'cat /etc/pve/kept.cfg'), 'second\n');
    const versions = lab.run('pve2', 'pvecm history kept.cfg').match(/^[\da-f]{10}\b/gm) ?? [];
    assert.ok(
      versions.some((id) => lab.run('pve2', `pvecm history --show ${id}`) === 'first\n'),
      versions.join(),
    );
    const { ended } = JSON.parse(lab.run('pve2', 'pvecm conf history --json')) as { ended: EndedApply[] };
    assert.equal(ended.find(({ after: text }) => text.includes('token: 2500'))?.outcome, 'confirmed');
  });

  test('changes nothing when every node has it', () => {
    assert.match(lab.run('pve1', 'pvecm upgrade'), /^Every node has agent /);
  });

  if (release === RELEASES.at(-1)) failureTests(lab, () => writers);
  else test('everything that was written is on all nodes', () => writers.end());
}

export function describeUpgradeFrom(release: string): void {
  describe(`"pvecm upgrade" from ${release.slice(0, 8)}`, { skip: whyNoLab || whyNoRelease }, () =>
    upgradeTests(release),
  );
}
