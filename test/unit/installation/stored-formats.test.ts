/**
 * Tests that the present program can read all data of each released format. A program of that release has written each fixture.
 */
import assert from 'node:assert/strict';
import { appendFileSync, cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { after, describe, test } from 'node:test';
import { storedFirewall } from '../../../agent/changes/firewall/stored-rules.ts';
import { newConf } from '../../../agent/core/conf/index.ts';
import { readJobMemory } from '../../../agent/guests/backup/scheduled-backups.ts';
import { publishedBy } from '../../../agent/guests/reports/published-guests.ts';
import { lastCheckup } from '../../../agent/inspect/full-check/last-checkup.ts';
import { readGuestsNote } from '../../../agent/os/guests-note.ts';
import { Store } from '../../../agent/pmxcfs/store/store.ts';
import { readConfRecord } from '../../../agent/node/conf-record.ts';
import { AdoptedHistory } from '../../../electron/host/task-log/adopted-history.ts';
import { loadSettings } from '../../../electron/host/settings.ts';
import { readKnownHosts, recordedTypes } from '../../../electron/host/ssh/known-hosts.ts';
import { takeDown } from '../../../electron/lab/open.ts';
import { labPaths, needState } from '../../../electron/lab/state.ts';
import { draftKey, openDrafts } from '../../../renderer/shared/drafts/drafts.ts';
import { memoryNode } from '../members/memory-node.ts';
import { storageOf } from '../page/browser-storage.ts';

const work = mkdtempSync(join(tmpdir(), 'ringmaster-formats-'));
after(() => rmSync(work, { recursive: true, force: true }));

const stored = (name: string): string => join(import.meta.dirname, '../../fixtures/formats', name);
/** Copies a fixture, because it must stay as it was written. */
function copied(name: string): string {
  cpSync(stored(name), join(work, name), { recursive: true });
  return join(work, name);
}

describe('the settings of the app, format 2', () => {
  const directory = copied('settings-2');

  test('have the hosts, the marks and the standby', () => {
    const { hosts, marks, maintenance } = loadSettings(directory);
    assert.deepEqual(
      hosts.map(({ id, host }) => [id, host.name, host.address, host.port, host.user, host.identityFile, host.jump]),
      [
        ['h1', 'pve1', '192.0.2.1', 22, 'root', null, undefined],
        ['h2', 'pve2', '192.0.2.2', 2222, 'ann', '~/.ssh/id_ed25519', 'gate'],
      ],
    );
    assert.deepEqual(marks, [{ hosts: ['h1', 'h2'], colour: 'red', readOnly: true }]);
    assert.deepEqual(maintenance, { h2: 1798082435701 });
  });

  test('have the applies on clusters without our agent', () => {
    const history = new AdoptedHistory(directory, assert.fail);
    assert.deepEqual(
      history.of('lab').map(({ id, outcome, version }) => [id, outcome, version]),
      [['a1', 'confirmed', 4]],
    );
    const open = (): string[] => history.open().map(({ begun }) => begun.id);
    assert.deepEqual(open(), ['a2']);
    const [{ cluster, begun } = assert.fail('none is open')] = history.open();
    appendFileSync(
      join(directory, 'adopted-applies.jsonl'),
      `${JSON.stringify({ format: 2, cluster, begun: { ...begun, id: 'new' } })}\n`,
    );
    assert.deepEqual(open(), ['a2']);
  });

  test('have the host keys that somebody verified', () => {
    const files = readKnownHosts([join(directory, 'known_hosts')]);
    for (const label of ['192.0.2.1', '[192.0.2.2]:2222'])
      assert.deepEqual(recordedTypes(files, label), ['ssh-ed25519'], label);
  });
});

test("drafts in the browser's storage, format 1, are offered again", () => {
  const kept = JSON.parse(readFileSync(stored('drafts-1.json'), 'utf8')) as Record<string, string>;
  const drafts = openDrafts(storageOf(kept), () => 1798082435701);
  assert.equal(drafts.list().length, 2);
  const conf = drafts.load(draftKey('lab', 'corosync.conf'));
  assert.deepEqual(
    [conf?.text, conf?.baseDigest, conf?.baseText],
    ['totem {\n  token: 2000\n}\n', 'd1', 'totem {\n}\n'],
  );
  assert.equal(drafts.load(draftKey('my cluster', 'nodes/pve1/qemu-server/100.conf'))?.text, 'memory: 1024\n');
});

test('the folder of a lab, format 1, is that of a lab', () => {
  const state = needState(labPaths(copied('lab-1')));
  assert.deepEqual([state.kind, state.engine, state.network], ['processes', 'totem', '127.85.185']);
  assert.deepEqual(state.nodes, [{ name: 'pve1', free: false, address: '127.85.185.1', group: 0 }]);
});

describe('a database of a newer format', () => {
  const directory = copied('node/var/lib/ringmaster/tree');
  const file = join(directory, 'config.db');

  test('is refused with both numbers and the way out, and stays as it is', () => {
    const database = new DatabaseSync(file);
    database.exec('PRAGMA journal_mode = DELETE; UPDATE state SET format = 3; DROP TABLE forgetful');
    database.close();
    assert.throws(
      () => Store.open(directory),
      /has format 3, but this agent supports formats up to 2.*Reinstall the newer agent/,
    );
    const after = new DatabaseSync(file);
    const tables = after.prepare("SELECT name FROM sqlite_schema WHERE name = 'forgetful'").all();
    after.close();
    assert.deepEqual(tables, []);
  });
});

test('a record of the last good corosync.conf in a newer format is kept under another name', () => {
  const home = copied('node/var/lib/ringmaster');
  const file = join(home, 'last-good-conf.json');
  const [proven] = readConfRecord({ home }).proven;
  assert.match(proven?.text ?? '', /config_version: 5/);
  const newer = JSON.stringify({ format: 2, proven: 'in another way' });
  writeFileSync(file, newer);
  assert.deepEqual(readConfRecord({ home }).proven, []);
  const kept = readdirSync(home).find((name) => name.startsWith('last-good-conf.json.newer-'));
  assert.equal(readFileSync(join(home, kept ?? assert.fail('it is gone')), 'utf8'), newer);
});

test('the lab of a newer version is refused with both numbers, and stays as it is', async () => {
  const paths = labPaths(copied('lab-1'));
  const newer = readFileSync(paths.state, 'utf8').replace('"version": 1', '"version": 2');
  writeFileSync(paths.state, newer);
  const refusal = /has format 2, .* reads format 1\. Remove the lab with the newer version/;
  assert.throws(() => needState(paths), refusal);
  await assert.rejects(takeDown(paths.directory), refusal);
  assert.equal(readFileSync(paths.state, 'utf8'), newer);
});

describe('the guests of a node, format 1', () => {
  const home = copied('guests-1');

  test('have the life of the machine in which the first one came', () => {
    assert.equal(readGuestsNote({ home })?.boot, '92377ffe-de6f-430d-a582-ccec65a13f9b');
  });

  test('are told to the other nodes', async () => {
    const read = async (path: string): Promise<string> => readFileSync(join(home, basename(path)), 'base64');
    const { epoch, guests, locks, starting } = await publishedBy({ read }, 'pve1');
    assert.deepEqual([epoch, starting, locks?.length], [2024015124204, [102], 1]);
    assert.deepEqual(
      Object.entries(guests).map(([vmid, { detail, state }]) => [vmid, state, detail]),
      [
        ['100', 'running', undefined],
        ['102', 'failed', 'its disk is missing'],
      ],
    );
  });
});

test('a node has the firewall of format 1, and who was logged in', () => {
  const { loggedIn, refused, sinceMs, texts } = storedFirewall({ home: copied('firewall-1') });
  assert.equal(texts.cluster, '[OPTIONS]\nenable: 1\n[RULES]\nIN SSH(ACCEPT)\n');
  assert.deepEqual([loggedIn, refused, sinceMs], [[{ from: '192.0.2.7', leftS: 3600 }], null, 1798120000000]);
});

test('a node knows since when it has each scheduled backup, format 1', () => {
  const jobs = readJobMemory(copied('backup-jobs-1'));
  assert.deepEqual(jobs, { nightly: { schedule: '02:00', sinceMs: 1798120000000 } });
});

test('the last check-up, format 1, has its findings, and is left out in a newer format', async () => {
  const node = memoryNode('pve1');
  const nodes = [{ nodeId: 1, name: 'pve1', votes: 1, addresses: [{ link: 0, address: '192.0.2.1' }] }];
  node.conf = newConf({ clusterName: 'c', transport: 'udpu', secauth: 'on', nodes });
  const status = node.ports.engine.status() ?? assert.fail('the node is in no cluster');
  const read = (text: string) =>
    lastCheckup({ ...node.ports, tree: { ...node.ports.tree, read: async () => btoa(text) } }, status);
  const text = readFileSync(stored('checkup-1/checkup.json'), 'utf8');
  const { atMs, findings, isOld } = (await read(text)) ?? assert.fail('it is not read');
  // Its ring had three nodes.
  assert.deepEqual([atMs, isOld], [1798547173713, true]);
  assert.deepEqual(
    findings.map(({ id, nodes: named, remedy, severity }) => [id, severity, named, remedy?.text]),
    [['unreadable-file', 'warning', [], 'Correct the file. Its history has the former versions.']],
  );
  assert.equal(await read(text.replace('"format":1', '"format":2')), null);
});
