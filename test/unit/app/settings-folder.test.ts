/** Window and browser share one folder of settings, which takes over what a release has stored in the browser's own. */
import assert from 'node:assert/strict';
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { listSavedNotices } from '../../../electron/host/damage-notices.ts';
import { openSettingsFolder } from '../../../electron/host/settings-folder.ts';
import { EMPTY, loadSettings, saveSettings } from '../../../electron/host/settings.ts';

const RELEASED = join(import.meta.dirname, '../../fixtures/formats/settings-2');
const work = mkdtempSync(join(tmpdir(), 'ringmaster-folders-'));
after(() => rmSync(work, { recursive: true, force: true }));

const text = (...path: string[]): string => readFileSync(join(...path), 'utf8');
const host = (address: string) => ({ name: '', address, port: 22, user: 'root', identityFile: null });

function mac() {
  const home = mkdtempSync(join(work, 'home-'));
  return {
    ofBrowser: join(home, '.config', 'ringmaster'),
    ofWindow: join(home, 'Library', 'Application Support', 'ringmaster'),
    open: () => openSettingsFolder([], { platform: 'darwin', env: {}, home }),
  };
}

test('the folder is that of Electron on each system', () => {
  const folderOn = (platform: NodeJS.Platform, env: NodeJS.ProcessEnv): string =>
    openSettingsFolder([], { platform, env, home: work }).settingsDirectory;
  assert.equal(folderOn('linux', { XDG_CONFIG_HOME: '' }), join(work, '.config', 'ringmaster'));
  assert.equal(folderOn('linux', { XDG_CONFIG_HOME: join(work, 'own') }), join(work, 'own', 'ringmaster'));
  assert.equal(folderOn('win32', { APPDATA: join(work, 'Roaming') }), join(work, 'Roaming', 'ringmaster'));
});

for (const side of ['ofBrowser', 'ofWindow'] as const) {
  test(`the settings of a release open whole from the folder ${side}, which stays as it is`, () => {
    const machine = mac();
    cpSync(RELEASED, machine[side], { recursive: true });
    mkdirSync(join(machine[side], 'tasks'));
    writeFileSync(join(machine[side], 'tasks', '2026.jsonl'), '{"id":"t1"}\n');
    writeFileSync(join(machine[side], 'browser-port'), '40123\n');
    const { settingsDirectory, warnings } = machine.open();
    assert.deepEqual([settingsDirectory, warnings], [machine.ofWindow, []]);
    assert.deepEqual(loadSettings(settingsDirectory), loadSettings(RELEASED));
    for (const name of ['known_hosts', 'adopted-applies.jsonl', 'tasks/2026.jsonl', 'browser-port'])
      assert.equal(text(settingsDirectory, name), text(machine[side], name), name);
    for (const name of readdirSync(RELEASED)) assert.equal(text(machine[side], name), text(RELEASED, name));
  });
}

test('two folders are merged: a host of both stays one, and a read-only cluster stays so', () => {
  const { ofBrowser, ofWindow, open } = mac();
  cpSync(RELEASED, ofBrowser, { recursive: true });
  const hosts = [
    { id: 'w1', host: host('192.0.2.1') },
    { id: 'w2', host: host('192.0.2.9') },
  ];
  saveSettings(
    ofWindow,
    { hosts, marks: [{ hosts: ['w1'], colour: 'blue', readOnly: false }], maintenance: { w2: 5 } },
    EMPTY,
  );
  writeFileSync(join(ofWindow, 'known_hosts'), '192.0.2.9 ssh-ed25519 AAAA');
  assert.deepEqual(open().warnings, []);
  const merged = loadSettings(ofWindow);
  assert.deepEqual(
    merged.hosts.map(({ id, host: { name } }) => `${id} ${name}`),
    ['w1 pve1', 'w2 ', 'h2 pve2'],
  );
  assert.deepEqual(merged.marks, [{ hosts: ['w1', 'h2'], colour: 'blue', readOnly: true }]);
  assert.deepEqual(merged.maintenance, { w2: 5, h2: 1798082435701 });
  assert.equal(text(ofWindow, 'known_hosts'), `192.0.2.9 ssh-ed25519 AAAA\n${text(RELEASED, 'known_hosts')}`);
});

test('an entry that the user has removed does not come back, and one that an older release adds later does', () => {
  const { ofBrowser, ofWindow, open } = mac();
  cpSync(RELEASED, ofBrowser, { recursive: true });
  writeFileSync(join(ofBrowser, 'start-without-lab'), '');
  open();
  saveSettings(ofWindow, EMPTY, loadSettings(ofWindow));
  for (const name of ['known_hosts', 'start-without-lab']) rmSync(join(ofWindow, name));
  const later = { id: 'h3', host: host('192.0.2.3') };
  saveSettings(ofBrowser, { ...EMPTY, hosts: [later] }, EMPTY);
  appendFileSync(join(ofBrowser, 'known_hosts'), '192.0.2.3 ssh-ed25519 BBBB\n');
  open();
  assert.deepEqual(loadSettings(ofWindow), { ...EMPTY, hosts: [later] });
  assert.equal(text(ofWindow, 'known_hosts'), '192.0.2.3 ssh-ed25519 BBBB\n');
  assert.ok(!existsSync(join(ofWindow, 'start-without-lab')));
});

test('a file that cannot be used is named and kept, on either side, and the rest is taken over', () => {
  const one = mac();
  cpSync(RELEASED, one.ofBrowser, { recursive: true });
  writeFileSync(join(one.ofBrowser, 'hosts.json'), '{"version":99}');
  assert.match(one.open().warnings.join(), /hosts\.json could not be migrated to .*: it has format 99/);
  assert.equal(text(one.ofBrowser, 'hosts.json'), '{"version":99}');
  assert.equal(text(one.ofWindow, 'known_hosts'), text(RELEASED, 'known_hosts'));

  const other = mac();
  cpSync(RELEASED, other.ofBrowser, { recursive: true });
  mkdirSync(other.ofWindow, { recursive: true });
  writeFileSync(join(other.ofWindow, 'hosts.json'), '{"vers');
  other.open();
  assert.match(listSavedNotices(other.ofWindow)[0]?.message ?? '', /was damaged\..* A copy is kept as /);
  assert.deepEqual(loadSettings(other.ofWindow), loadSettings(RELEASED));
});
