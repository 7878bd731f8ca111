/** Tests that the present program opens the formats that release abdae310 added. test/fixtures/formats/README.md says how it wrote them. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { readCopy } from '../../../agent/changes/set-aside/examine-copy.ts';
import { notedDatabases, readNote } from '../../../agent/changes/set-aside/local-notes.ts';
import { readDismissal, readRecords } from '../../../agent/changes/set-aside/record.ts';
import { repairedConfStore } from '../../../agent/node/repaired-conf.ts';
import {
  checkNoJob,
  connectTo,
  followScript,
  listFailures,
} from '../../../electron/host/drivers/adopted/membership/node-job.ts';
import { OffMarks } from '../../../electron/host/fleet/off-marks.ts';
import type { RemoteHost } from '../../../electron/host/fleet/remote-host.ts';
import { clustersOf, openApp } from '../app/capture-samples.ts';
import { nodeWith } from './node-with-tree.ts';

// A reader moves a file aside if it cannot read it.
const work = mkdtempSync(join(tmpdir(), 'ringmaster-release-'));
cpSync(join(import.meta.dirname, '../../fixtures/formats/abdae310'), work, { recursive: true });
after(() => rmSync(work, { recursive: true, force: true }));

for (const name of ['proxmox', 'pacemaker'])
  test(`the ${name} capture in format 2 opens unaltered, with its members, findings and cabling`, async (context) => {
    const { app, open } = openApp(context);
    await open(gunzipSync(readFileSync(join(work, `${name}.capture.gz`))).toString());
    const { findings, members, topology } = clustersOf(app)[0] ?? assert.fail('no cluster');
    assert.equal(app.snapshot().captures?.[0]?.alteration, null);
    assert.deepEqual(
      members.map(({ state }) => state),
      ['member', 'member', 'member'],
    );
    assert.equal(
      findings.some(({ id }) => id === 'keys-differ'),
      name === 'pacemaker',
    );
    assert.ok(topology.nodes.every(({ cabling }) => (cabling?.links.length ?? 0) > 0));
  });

test('the nodes that are off on purpose keep their marks', () => {
  const marks = new OffMarks(join(work, 'app'), assert.fail).list();
  assert.deepEqual(
    marks.map(({ addresses, cluster, nodeId, state, version }) => [cluster, nodeId, addresses, state, version]),
    [
      ['lab', 1, ['192.0.2.1'], 'leaving', 4],
      ['lab', 2, ['192.0.2.2'], 'off', 4],
    ],
  );
});

test('a corosync.conf that was installed without quorum has its record', () => {
  assert.deepEqual(repairedConfStore({ home: join(work, 'home') }).read(), {
    text: 'totem {\n  config_version: 4\n  token: 2000\n}\n',
    before: 'totem {\n  config_version: 3\n}\n',
    author: 'root@pve1',
    startedMs: 1_798_120_000_000,
    state: 'installed',
  });
});

test('set-aside changes have their record, their dismissal, their note and their database', async () => {
  const { tree } = nodeWith(work).ports;
  const [{ files, id } = assert.fail('no record')] = await readRecords(tree, 'all');
  assert.deepEqual(
    files.map(({ kind, path }) => `${path} ${kind}`),
    ['deleted removed', 'edited written'],
  );
  assert.equal((await readDismissal(tree, id))?.by, 'root@pve4');
  assert.deepEqual(await readRecords(tree, 'open'), []);
  const [database = ''] = notedDatabases(join(work, 'set-aside'));
  assert.deepEqual(readNote(database)?.files, files);
  assert.ok((await readCopy(database)).tree.find('edited').ok);
});

test('a job that is stuck on a node is followed to its failure, and blocks another job', async () => {
  const directory = join(work, 'job');
  // The fixture stands for the unit file, and its folder for the sign that systemd runs.
  const exec = async (script: string) => {
    const local = script
      .replaceAll('/etc/systemd/system/ringmaster-job.service', join(directory, 'unit'))
      .replaceAll('/run/systemd/system', directory);
    return { code: 0, stdout: execFileSync('sh', ['-c', local], { encoding: 'utf8' }), stderr: '' };
  };
  const link = { entry: { name: 'pve1' }, connection: { kind: 'connected' }, ssh: { exec } } as unknown as RemoteHost;
  const { lines, outcome } = await followScript(link, directory, () => undefined);
  assert.deepEqual(
    [outcome, listFailures(lines)],
    ['stuck', ['"Restart pve-cluster" failed: Job for pve-cluster.service failed.']],
  );
  assert.match((await checkNoJob(connectTo(link)))[0]?.detail ?? '', /Read \S+-rename-0a1b2c\/log there/);
});
