/** Tests `pvecm upgrade` from the last release, and the ways in which an upgrade fails. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { project, versionOf } from '../../../build/project.ts';
import { BROKEN_VERSION, brokenAgent, OTHER_VERSION, otherAgent } from './broken-agent.ts';
import { assertChangesRefused, assertDataKept, storeData } from './release-data.ts';
import { until, whyNoLab } from '../lab-nodes.ts';
import { whyNoRelease } from '../released-agent.ts';
import { ReleasedLab } from '../released-lab.ts';
import { NODES, Writers } from './upgrade-writers.ts';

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
    assert.match(err, /in service within 20 s: .* pve2 did not come back with the new agent and was rolled back to /);
    assert.deepEqual([lab.versionOn('pve2'), lab.versionOn('pve3')], [former, former]);
    await until('three votes', 30_000, () => lab.quorate('pve2', 3));
    assert.ok(!isGuarded('pve2'));
  });

  test('without a leader, a node keeps an agent that works', async () => {
    await lab.upgrade('pve1', otherAgent(lab.bundle, join(folder, 'alone')));
    await until('its guard ends', 30_000, () => !isGuarded('pve1'));
    assert.equal(lab.versionOn('pve1'), OTHER_VERSION);
    assert.ok(lab.quorate('pve1', 3));
  });

  test('without a leader, a node returns to its former agent by itself when the new one does not work', async () => {
    const former = lab.versionOn('pve3');
    // The failed upgrade has left a copy of that version, which is broken only on pve2.
    lab.run('pve3', `rm -rf /var/lib/ringmaster/agents/${BROKEN_VERSION}`);
    // The installation waits 15 s for the new pmxcfs, and then ends without it.
    await lab.upgrade('pve3', brokenAgent(lab.bundle, join(folder, 'alone'), 'pve3', { leader: 18, own: 0 }));
    assert.ok(isGuarded('pve3'));
    await until('three votes', 30_000, () => lab.versionOn('pve3') === former && lab.quorate('pve3', 3));
    const [events, tasks] = ['cat /var/log/ringmaster/events.jsonl', 'pvecm log'].map((one) => lab.run('pve3', one));
    assert.ok(
      events?.includes(`did not return to service with agent ${BROKEN_VERSION}: rolling back to agent`),
      events,
    );
    assert.ok(tasks?.includes(` in place of ${BROKEN_VERSION}`), tasks);
  });

  test('a node with a newer agent blocks every change, and is not downgraded', async () => {
    await lab.upgrade('pve3', otherAgent(lab.bundle, folder, '99.0.0-newer'));
    const refusal = /The agent on pve3 \(99\.0\.0\) is newer than this version/;
    await until('the finding', 30_000, () => refusal.test(lab.on('pve2', 'pvecm status').out));
    for (const command of ['pvecm upgrade', 'pvecm rekey']) assert.match(lab.on('pve2', command).err, refusal);
    await assert.rejects(lab.upgrade('pve3'), /is newer than this version/);
    assert.equal(lab.versionOn('pve3'), '99.0.0-newer');
  });
}

describe('"pvecm upgrade" from the last release', { skip: whyNoLab || whyNoRelease }, () => {
  const lab = new ReleasedLab();
  let writers: Writers;

  before(async () => {
    await lab.up('totem');
    storeData(lab);
    await lab.upgrade('pve1');
    await until('pve1 is back', 60_000, () => lab.quorate('pve1', 3));
  });
  after(() => lab.remove());

  test('nothing else changes the cluster while a node has the older agent', () =>
    assertChangesRefused(lab, 'pve1', 'pve2 and pve3'));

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

  test('keeps the files, their history and the apply that the release has stored', () => assertDataKept(lab));

  test('changes nothing when every node has it', () => {
    assert.match(lab.run('pve1', 'pvecm upgrade'), /^Every node has agent /);
  });

  failureTests(lab, () => writers);
});
