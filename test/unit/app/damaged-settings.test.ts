/** Each file of the settings directory with each kind of damage: it is named, has a copy, and is never replaced without one. */
import assert from 'node:assert/strict';
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { trayView } from '../../../electron/attention.ts';
import { readAppSettings } from '../../../electron/command/back-end.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { checkStores, listSavedNotices } from '../../../electron/host/damage-notices.ts';
import { Acknowledgements } from '../../../electron/host/fleet/acknowledgements.ts';
import { settingsIn } from '../../../electron/host/settings-folder.ts';
import { EMPTY, loadSettings, saveSettings, TraySetting } from '../../../electron/host/settings.ts';

const FORMATS = join(import.meta.dirname, '../../fixtures/formats');
const root = mkdtempSync(join(tmpdir(), 'ringmaster-damaged-'));
after(() => rmSync(root, { recursive: true, force: true }));

function makeFolder(files: Readonly<Record<string, string>> = {}): string {
  const directory = mkdtempSync(join(root, 'settings-'));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  return directory;
}

/** Starts the app, and returns the notices that its window shows. */
async function openWindow(directory: string, dismisses = false): Promise<readonly string[]> {
  const app = new HostApp({ ...settingsIn(directory), lab: null, bundleDirectory: directory, shell: 'browser' });
  try {
    const { damagedSettings = [] } = app.snapshot();
    if (dismisses) await app.guardedApi().dismissDamage(damagedSettings);
    assert.equal(app.snapshot().damagedSettings === undefined, dismisses || damagedSettings.length === 0);
    return damagedSettings;
  } finally {
    app.close();
  }
}

const readCopy = (notice = ''): string => readFileSync(/A copy is kept as (\S+)\./.exec(notice)?.[1] ?? '', 'utf8');

const VERSIONED = ['hosts', 'secrets', 'off-nodes', 'moving-hosts', 'acknowledged', 'clusters'].map(
  (name) => `${name}.json`,
);
const DOCUMENTS = [...VERSIONED, 'tray.json', 'recent-files.json', 'window.json', 'browser-port', 'operations/a1.json'];
const LINE_FILES = ['known_hosts', 'commands.jsonl', 'adopted-applies.jsonl', 'tasks/2026.jsonl', 'shutdown-keys/a1'];

test('the window names each damaged document and its copy at every start, until that is dismissed', async () => {
  for (const text of ['{"version": 1, "hos', '', '\0\0\0\0', '[]', 'null', '{"version": 1}']) {
    const directory = makeFolder(Object.fromEntries(DOCUMENTS.map((name) => [name, text])));
    const notices = await openWindow(directory);
    assert.equal(notices.length, DOCUMENTS.length);
    for (const name of DOCUMENTS)
      assert.equal(readCopy(notices.find((notice) => notice.startsWith(`${join(directory, name)} was`))), text, name);
    assert.deepEqual(await openWindow(directory, true), notices);
    assert.deepEqual(await openWindow(directory), []);
    for (const notice of notices) assert.equal(readCopy(notice), text);
  }
});

test('a damaged line is named once, and its file stays as it is', async () => {
  const text = '{"format":1,"id":"a\n';
  const directory = makeFolder(Object.fromEntries(LINE_FILES.map((name) => [name, text])));
  assert.deepEqual((await openWindow(directory, true)).map(readCopy), Array(LINE_FILES.length).fill(text));
  for (const name of LINE_FILES) assert.equal(readFileSync(join(directory, name), 'utf8'), text);
  appendFileSync(join(directory, 'known_hosts'), `pve1 ssh-ed25519 ${'A'.repeat(68)}\n`);
  assert.deepEqual(await openWindow(directory), []);
});

test('the files that earlier releases wrote are not called damaged', () => {
  for (const release of ['settings-2', 'app-rolling-1', 'ca6ff8d6/app', 'abdae310/app', 'moving-hosts-1']) {
    const directory = makeFolder();
    cpSync(join(FORMATS, release), directory, { recursive: true });
    assert.deepEqual([...checkStores(directory), ...listSavedNotices(directory)], [], release);
  }
});

test('a file of a newer version is kept, with the way to use it', async () => {
  const directory = makeFolder(Object.fromEntries(VERSIONED.map((name) => [name, '{"version": 99}'])));
  const notices = await openWindow(directory);
  assert.equal(notices.length, VERSIONED.length);
  for (const notice of notices) assert.match(notice, /has format 99, .*\.newer-\w+\. To use it, install the newer/);
});

test('one bad entry does not cost the others', () => {
  const host = { name: 'a', address: '192.0.2.1', port: 22, user: 'root', identityFile: null };
  const marks = [{ hosts: ['a'], colour: null, readOnly: true }];
  const hosts = [{ id: 'a', host }];
  const text = JSON.stringify({ version: 2, hosts: [{ id: 'b', host: { port: 0 } }, ...hosts], marks });
  const directory = makeFolder({ 'hosts.json': text });
  assert.deepEqual(loadSettings(directory), { hosts, marks, maintenance: {} });
  const [notice] = listSavedNotices(directory);
  assert.match(notice?.message ?? '', /hosts\.json had 1 damaged entry\./);
  assert.equal(readCopy(notice?.message), text);
});

test('a file that cannot be read is named, and no save replaces it', async () => {
  const directory = makeFolder();
  for (const name of [...DOCUMENTS, ...LINE_FILES]) mkdirSync(join(directory, name), { recursive: true });
  const notices = await openWindow(directory, true);
  assert.equal(notices.filter((notice) => /cannot be read: .* left as it is\.$/.test(notice)).length, 16);
  assert.throws(() => saveSettings(directory, EMPTY, EMPTY), /is unchanged: it cannot be read/);
  assert.throws(() => new TraySetting(directory).set(true), /is unchanged: it cannot be read/);
  assert.ok(statSync(join(directory, 'hosts.json')).isDirectory());
});

test('a folder that cannot be read is named, and the app starts', async () => {
  const directory = makeFolder({ operations: '', tasks: '' });
  const notices = await openWindow(directory);
  assert.deepEqual(
    notices.map((notice) => /(\w+) cannot be read/.exec(notice)?.[1]),
    ['tasks', 'operations'],
  );
});

test('the tray is not calm while hosts may be missing', () => {
  const { isTroubled, tooltip } = trayView({ clusters: [], hosts: [], damagedSettings: ['hosts.json was damaged.'] });
  assert.deepEqual([isTroubled, tooltip], [true, 'Ringmaster\nA settings file is damaged: action required']);
});

test('damage while the app runs gets a copy before the next save, which writes all that the app knows', () => {
  const directory = makeFolder();
  const saved = { ...EMPTY, maintenance: { a: 1 } };
  saveSettings(directory, saved, EMPTY);
  writeFileSync(join(directory, 'hosts.json'), '{');
  saveSettings(directory, saved, saved);
  assert.deepEqual(loadSettings(directory), saved);
  assert.equal(readCopy(listSavedNotices(directory)[0]?.message), '{');
});

test('the same damage is reported again after it was dismissed', async () => {
  const directory = makeFolder({ 'hosts.json': '' });
  const notices = await openWindow(directory, true);
  writeFileSync(join(directory, 'hosts.json'), '');
  assert.deepEqual(await openWindow(directory), notices);
});

test('a command and the window each learn of damage that the other one found', async () => {
  const directory = makeFolder({ 'acknowledged.json': '{', 'hosts.json': '{' });
  for (let run = 0; run < 3; run += 1) checkStores(directory);
  assert.equal(readdirSync(directory).length, 6);
  new Acknowledgements(directory).add('prod', []);
  assert.match((await openWindow(directory)).join(), /acknowledged\.json was damaged/);
  assert.match(readAppSettings(directory, true).damage ?? '', /hosts\.json was damaged/);
  await openWindow(directory, true);
  assert.equal(readAppSettings(directory, true).damage, null);
});
