/**
 * Tests that a file which the app saves is either complete or unchanged: on a real disk that is full or read-only, after a
 * crash, and with two apps.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, readdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, beforeEach, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { appendLine, replaceFile, writeNewFile } from '../../../agent/os/durable-file.ts';
import { readConfRecord, writeConfRecord } from '../../../agent/node/conf-record.ts';
import { checkStores } from '../../../electron/host/damage-notices.ts';
import { examineStore } from '../../../electron/host/stores/store.ts';
import { AdoptedHistory } from '../../../electron/host/task-log/adopted-history.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { saveLine } from '../../../electron/host/saving.ts';
import { EMPTY, HOSTS, type Saved, loadSettings, saveSettings } from '../../../electron/host/settings.ts';

const folder = mkdtempSync(join(tmpdir(), 'ringmaster-saving-'));
after(() => rmSync(folder, { recursive: true, force: true }));

const hostNamed = (name: string): Saved['hosts'][number] => ({
  id: name,
  host: { name, address: '192.0.2.1', port: 22, user: 'root', identityFile: null },
});
const listOf = (...names: readonly string[]): Saved => ({ ...EMPTY, hosts: names.map(hostNamed) });
const saved = (directory: string): string[] => loadSettings(directory).hosts.map(({ id }) => id);

describe('on a disk of 64 KB', { skip: process.getuid?.() === 0 ? false : 'only root can mount a disk' }, () => {
  const disk = mkdtempSync(join(folder, 'disk-'));
  const at = (name: string): string => join(disk, name);
  const leave = (bytes: number): void => {
    const { bavail, bsize } = statfsSync(disk);
    writeFileSync(at('filler'), Buffer.alloc(bavail * bsize - bytes));
  };
  beforeEach(() => void execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'ringmaster-test', disk]));
  afterEach(() => void execFileSync('umount', [disk]));

  test('a list of hosts that does not fit leaves the old one, and the user is told', () => {
    saveSettings(disk, listOf('old'), EMPTY);
    const many = listOf('old', ...Array.from({ length: 90 }, (_, index) => `new${index}`));
    leave(8192);
    assert.throws(
      () => saveSettings(disk, many, listOf('old')),
      /hosts\.json could not be saved.*: no space left on device\.$/,
    );
    assert.deepEqual(saved(disk), ['old']);
    assert.deepEqual(readdirSync(disk).sort(), ['.lock', 'filler', 'hosts.json']);
    rmSync(at('filler'));
    saveSettings(disk, many, listOf('old'));
    assert.equal(saved(disk).length, 91);
  });

  test('a damaged file of which no copy fits is named, and is not replaced', () => {
    writeFileSync(at('hosts.json'), '{"version": 2, "hos');
    leave(0);
    assert.match(
      checkStores(disk).join(),
      /hosts\.json was damaged\..* no copy could be made: no space left on device\.$/,
    );
    assert.throws(() => saveSettings(disk, listOf('new'), EMPTY), /could not be saved, and is unchanged/);
    assert.equal(readFileSync(at('hosts.json'), 'utf8'), '{"version": 2, "hos');
  });

  test('a line that does not fit leaves no part of it', () => {
    const line = 'x'.repeat(1000);
    appendLine(at('lines'), line);
    leave(4096);
    let count = 1;
    assert.throws(() => {
      for (; count < 100; count += 1) appendLine(at('lines'), line);
    }, /ENOSPC/);
    assert.equal(readFileSync(at('lines'), 'utf8'), `${line}\n`.repeat(count));
    assert.throws(() => saveLine(at('lines'), line), /lines could not be saved.*no space left on device\.$/);
  });

  test('a new key that does not fit is not there', () => {
    leave(4096);
    assert.throws(() => writeNewFile(at('key'), Buffer.alloc(8192), 0o400), /ENOSPC/);
    assert.throws(() => replaceFile(at('other'), Buffer.alloc(8192)), /ENOSPC/);
    assert.deepEqual(readdirSync(disk), ['filler']);
  });

  test('the end of an apply that could not be written is kept, and written with the next one', () => {
    const warned: string[] = [];
    const history = new AdoptedHistory(disk, (message) => warned.push(message));
    const ended = {
      id: 'a',
      author: 'ann',
      leader: 'pc',
      startedMs: 1,
      fromVersion: 1,
      version: 2,
      method: 'reload' as const,
      changes: [],
      before: 'x'.repeat(3000),
      after: 'x'.repeat(3000),
      endedMs: 2,
      reason: '',
      by: 'ann',
      outcome: 'confirmed' as const,
    };
    leave(4096);
    history.add('virt', ended);
    assert.match(warned.join(), /adopted-applies\.jsonl could not be saved/);
    assert.equal(history.of('virt').length, 1);
    rmSync(at('filler'));
    history.add('virt', { ...ended, id: 'b' });
    assert.deepEqual(
      new AdoptedHistory(disk, assert.fail).of('virt').map(({ id }) => id),
      ['b', 'a'],
    );
  });

  test('an app whose folder is read-only runs, and says that it cannot save', async () => {
    saveSettings(disk, listOf(), EMPTY);
    execFileSync('mount', ['-o', 'remount,ro', disk]);
    const app = new HostApp({
      settingsDirectory: disk,
      knownHostsFile: at('known_hosts'),
      bundleDirectory: disk,
      lab: null,
      shell: 'browser',
    });
    try {
      await assert.rejects(
        app.api.addHost(hostNamed('new').host),
        /hosts\.json could not be saved.*: read-only file system\.$/,
      );
      assert.deepEqual(app.snapshot().hosts, []);
    } finally {
      app.close();
    }
  });
});

describe('two apps with the same settings', () => {
  const begin = (directory: string, name: string, count: number): ChildProcess =>
    spawn(process.execPath, [join(import.meta.dirname, 'settings-writer.ts'), directory, name, String(count)], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });

  test('keep the hosts that both add', async () => {
    const directory = join(folder, 'both');
    const writers = ['a', 'b'].map((name) => begin(directory, name, 40));
    const codes = await Promise.all(writers.map((one) => once(one, 'exit')));
    assert.deepEqual(codes, [
      [0, null],
      [0, null],
    ]);
    assert.equal(saved(directory).length, 80);
    assert.deepEqual(readdirSync(directory).sort(), ['.lock', 'hosts.json']);
  });

  test('can save at once after one was killed while it saved', async () => {
    const directory = mkdtempSync(join(folder, 'killed-'));
    const script = `const { oneAtATime } = await import(process.argv[1]);
      oneAtATime(process.argv[2], () => process.kill(process.pid, 'SIGKILL'));`;
    const args = [import.meta.resolve('../../../electron/host/saving.ts'), join(directory, 'hosts.json')];
    assert.deepEqual(await once(spawn(process.execPath, ['-e', script, ...args]), 'exit'), [null, 'SIGKILL']);
    saveSettings(directory, listOf('a'), EMPTY);
    assert.deepEqual(saved(directory), ['a']);
  });

  test('change and remove what is theirs', () => {
    const directory = join(folder, 'changes');
    const first = { ...listOf('a', 'b'), maintenance: { a: 1 } };
    saveSettings(directory, first, EMPTY);
    saveSettings(directory, { ...listOf('a', 'b', 'c'), maintenance: { a: 1, b: 2 } }, first);
    const mark = { hosts: ['b'], colour: 'red' as const, readOnly: true };
    saveSettings(directory, { hosts: [hostNamed('b')], marks: [mark], maintenance: {} }, first);
    assert.deepEqual(loadSettings(directory), { ...listOf('b', 'c'), marks: [mark], maintenance: { b: 2 } });
  });

  test('lose nothing and go on when one of them is killed while it saves', async () => {
    const directory = join(folder, 'killed');
    for (const delayMs of [0, 3, 7, 12, 20]) {
      const writer = begin(directory, `k${delayMs}-`, 100_000);
      if (writer.stdout !== null) await once(writer.stdout, 'data');
      await sleep(delayMs);
      writer.kill('SIGKILL');
      await once(writer, 'exit');
      const before = loadSettings(directory);
      assert.equal(examineStore(directory, HOSTS).fault, null);
      const { hosts } = before;
      saveSettings(directory, { ...before, hosts: [...hosts, hostNamed(`after${delayMs}`)] }, before);
      assert.equal(saved(directory).length, hosts.length + 1);
    }
  });
});

test('a line after one that a crash has cut short begins anew', () => {
  const file = join(folder, 'cut');
  writeFileSync(file, 'whole\nhal');
  appendLine(file, 'next');
  assert.equal(readFileSync(file, 'utf8'), 'whole\nhal\nnext\n');
});

test('a node keeps a damaged record of its files aside', () => {
  const home = mkdtempSync(join(folder, 'home-'));
  const record = { ...readConfRecord({ home }), starts: { text: 'totem {}', count: 1 } };
  writeConfRecord({ home }, record);
  assert.deepEqual(readConfRecord({ home }), record);
  const [name = ''] = readdirSync(home);
  writeFileSync(join(home, name), '{"proven": [');
  assert.equal(readConfRecord({ home }).starts, null);
  assert.match(readdirSync(home).join(), /^last-good-conf\.json\.damaged-[^,]+$/);
});
