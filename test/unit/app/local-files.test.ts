/** Local files from the page's actions down to the disk, over the real messages. Only the dialogs are stand-ins. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  existsSync,
  linkSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { createBirpc } from 'birpc';
import { TEMPLATES } from '../../../agent/core/conf/index.ts';
import { filesAmong } from '../../../electron/file-arguments.ts';
import type { LocalFilesApi } from '../../../electron/host/api.ts';
import { LocalFiles } from '../../../electron/host/local-files/local-files.ts';
import type { LocalDocument } from '../../../renderer/features/configuration/document/document-state.ts';
import {
  createFileActions,
  type FileAnswer,
  type OpenDocuments,
} from '../../../renderer/features/configuration/document/file-actions.ts';

const root = mkdtempSync(join(tmpdir(), 'ringmaster-local-files-'));
after(() => rmSync(root, { recursive: true }));

const conf = (token: number, version = 1): string => `totem {\n  token: ${token}\n  config_version: ${version}\n}\n`;

function startEditor(directory = mkdtempSync(join(root, 'home-'))) {
  const at = (name: string): string => join(directory, name);
  const user = {
    path: null as string | null,
    answers: [] as FileAnswer[],
    asked: [] as string[],
    told: [] as string[],
  };
  const choose = async (): Promise<string | null> => user.path;
  const nothing = (): void => undefined;
  const files = new LocalFiles(at('settings'), {
    chooseToOpen: choose,
    chooseToSave: choose,
    paste: nothing,
    changed: nothing,
  });
  let toShell: (line: string) => void = nothing;
  let toPage: (line: string) => void = nothing;
  files.connect(
    { post: (line) => toPage(line.slice('files:'.length)), on: (receive) => (toShell = receive) },
    () => nothing,
  );
  const api: LocalFilesApi = createBirpc<LocalFilesApi>(
    { recentChanged: nothing },
    {
      post: (line: string) => toShell(`files:${line}`),
      on: (receive: (line: string) => void) => (toPage = receive),
      serialize: (data: unknown) => JSON.stringify(data),
      deserialize: (line: string): unknown => JSON.parse(line),
    },
  );
  const documents: { value: OpenDocuments } = { value: { all: [], activeId: null } };
  /** The document in the editor. */
  const state = {
    get value(): LocalDocument | null {
      return documents.value.all.find(({ id }) => id === documents.value.activeId) ?? null;
    },
    set value(document) {
      documents.value = { all: document === null ? [] : [document], activeId: document?.id ?? null };
    },
  };
  let opened = 0;
  const { addRecent, chooseToSave, read, removeRecent, write } = api;
  const actions = createFileActions({
    access: { addRecent, chooseToSave, read, removeRecent, write, download: nothing },
    documents,
    ask: async ({ kind }) => (user.asked.push(kind), user.answers.shift() ?? 'cancel'),
    notify: (_tone, title, detail) => user.told.push(`${title}: ${detail}`),
    show: nothing,
    newId: () => String((opened += 1)),
  });
  const open = (name: string): Promise<boolean> => actions.openFile(files.handles.grant(at(name)), 'create');
  const type = (text: string): void => actions.send({ kind: 'typed', text });
  const edit = async (name = 'a.conf'): Promise<void> => {
    await open(name);
    type(conf(2000));
  };
  const contents = (name = 'a.conf'): string => readFileSync(at(name), 'utf8');
  if (!existsSync(at('a.conf'))) writeFileSync(at('a.conf'), conf(1000));
  return { ...actions, api, at, contents, directory, documents, edit, files, open, state, type, user };
}

describe('saving', () => {
  test('replaces the target of a symbolic link in one step, and keeps mode and owner', async () => {
    const { at, contents, directory, edit, save } = startEditor();
    symlinkSync('a.conf', at('link'));
    chmodSync(at('a.conf'), 0o640);
    if (process.getuid?.() === 0) chownSync(at('a.conf'), 1234, 4321);
    const before = statSync(at('a.conf'));
    await edit('link');
    assert.ok(await save());
    const now = statSync(at('a.conf'));
    assert.deepEqual([contents(), now.mode, now.uid, now.gid], [conf(2000, 2), before.mode, before.uid, before.gid]);
    assert.notEqual(now.ino, before.ino);
    assert.ok(lstatSync(at('link')).isSymbolicLink());
    assert.deepEqual(readdirSync(directory).sort(), ['a.conf', 'link', 'settings']);
  });

  test('keeps a hard link, and creates the missing target of a symbolic link', async () => {
    const { at, contents, edit, save, type } = startEditor();
    linkSync(at('a.conf'), at('hard'));
    symlinkSync('later.conf', at('link'));
    await edit();
    for (const [index, token] of [123_456_789, 1].entries()) {
      type(conf(token));
      await save();
      assert.equal(contents('hard'), conf(token, index + 2));
    }
    await edit('link');
    await save();
    assert.equal(contents('later.conf'), conf(2000));
  });

  test('a file that was closed without saving can be opened again with its edit', async () => {
    const { close, contents, edit, listClosed, reopen, save, state, user } = startEditor();
    await edit();
    user.answers.push('discard');
    await close();
    assert.equal(state.value, null);
    reopen(listClosed()[0]?.id ?? '');
    assert.ok(await save());
    assert.deepEqual([contents(), listClosed()], [conf(2000, 2), []]);
  });

  test('a read-only file fails with the reason, and Close then keeps the edit', async () => {
    const { at, close, contents, edit, state, user } = startEditor();
    chmodSync(at('a.conf'), 0o444);
    await edit();
    assert.equal(state.value?.isReadOnly, true, 'the editor says so when it opens the file');
    user.answers = ['save'];
    assert.equal(await close(), false);
    assert.match(user.told.join(), /a\.conf cannot be written: the file is read-only\. Your changes are still/);
    assert.deepEqual([contents(), state.value?.text], [conf(1000), conf(2000)]);
  });

  test('asks before it overwrites a change that the editor has not seen yet', async () => {
    const { at, contents, edit, save, user } = startEditor();
    await edit();
    writeFileSync(at('a.conf'), conf(5000, 7));
    assert.equal(await save(), false);
    assert.deepEqual([user.asked, contents()], [['overwrite'], conf(5000, 7)]);
    user.answers = ['save'];
    assert.ok(await save());
    assert.equal(contents(), conf(2000, 8));
  });

  test('creates a deleted file again', async () => {
    const { at, contents, open, save } = startEditor();
    await open('a.conf');
    rmSync(at('a.conf'));
    await save();
    assert.equal(contents(), conf(1000));
  });

  test('Save As continues the versions, and leaves the first file alone', async () => {
    const { at, contents, edit, files, save, saveAs, type, user } = startEditor();
    await edit();
    await save();
    type(conf(1000));
    user.path = at('b.conf');
    await saveAs();
    assert.deepEqual([contents(), contents('b.conf')], [conf(2000, 2), conf(1000, 3)]);
    assert.deepEqual(
      files.handles.recent.map(({ name }) => name),
      ['b.conf', 'a.conf'],
    );
  });
});

test('after a cancelled Save As, closing still asks, and Cancel keeps the edit', async () => {
  const { close, edit, saveAs, state, user } = startEditor();
  await edit();
  assert.deepEqual([await saveAs(), await close()], [false, false]);
  assert.deepEqual([user.asked, state.value?.text], [['unsaved'], conf(2000)]);
});

test('another file opens beside an edited one, and both keep their text', async () => {
  const { close, edit, open, openText, state, user } = startEditor();
  await edit();
  assert.deepEqual([await open('b.conf'), await openText({ name: 'pasted', text: '' })], [true, true]);
  assert.equal(state.value?.name, 'pasted');
  await close();
  assert.equal(state.value?.name, 'b.conf');
  await open('a.conf');
  assert.deepEqual([user.asked, state.value?.text], [[], conf(2000)]);
});

test('saving a file that Corosync would reject asks first', async () => {
  const { at, contents, open, save, type, user } = startEditor();
  const good = TEMPLATES[0]?.text ?? '';
  writeFileSync(at('a.conf'), good);
  await open('a.conf');
  type(`${good}}\n`);
  assert.deepEqual([await save(), user.asked, contents()], [false, ['invalid'], good]);
  user.answers.push('save');
  assert.ok(await save());
});

test('opening the open file again shows its present contents, and keeps an edit', async () => {
  const { at, open, state, type, user } = startEditor();
  await open('a.conf');
  writeFileSync(at('a.conf'), conf(5000, 7));
  await open('a.conf');
  assert.equal(state.value?.text, conf(5000, 7));
  type(conf(2000));
  await open('a.conf');
  assert.deepEqual([user.asked, state.value?.text], [[], conf(2000)]);
});

test('a directory, a FIFO, a huge file and a binary file are refused before any question', async () => {
  const { at, edit, open, state, user } = startEditor();
  execFileSync('mkfifo', [at('fifo')]);
  writeFileSync(at('huge'), Buffer.alloc(3_000_000, 'a'));
  writeFileSync(at('binary'), 'ELF\x01\x02\0\0\0\0abc');
  await edit();
  const reasons = {
    settings: /is a directory/,
    fifo: /not a regular file/,
    huge: /larger than 1 MiB/,
    binary: /not a text file/,
  };
  for (const [name, reason] of Object.entries(reasons)) {
    assert.equal(await open(name), false);
    assert.match(user.told.at(-1) ?? '', reason);
  }
  assert.deepEqual([user.asked, state.value?.text], [[], conf(2000)]);
});

describe('handles', () => {
  test('a path, a guess and a malformed call write nothing', async () => {
    const { api, at, contents, files } = startEditor();
    for (const handle of [at('new.conf'), 'a.conf', '', '__proto__']) {
      assert.deepEqual(await api.write(handle, 'x', null), { kind: 'unknown-handle' });
      assert.deepEqual(await api.read(handle), { kind: 'unknown-handle' });
      await api.addRecent(handle);
    }
    assert.equal(await api.claimDropped('a.conf'), null);
    const { handle } = files.handles.grant(at('new.conf'));
    for (const bytes of ['€', 'x'.repeat(2_000_000)]) await assert.rejects(api.write(handle, bytes, null));
    assert.deepEqual([existsSync(at('new.conf')), contents(), files.handles.recent], [false, conf(1000), []]);
  });

  test('the list of a folder names the symbolic links that it skips', async () => {
    const { api, at, files } = startEditor();
    mkdirSync(at('report/logs'), { recursive: true });
    writeFileSync(at('report/logs/syslog'), 'text');
    symlinkSync(at('a.conf'), at('report/logs/outside'));
    const listed = await api.list(files.handles.grant(at('report')).handle);
    assert.deepEqual(
      listed.files.map(({ name }) => name),
      ['report/logs/syslog'],
    );
    assert.match(listed.notes.join(), /^Skipped symbolic links.*: logs\/outside\.$/);
  });

  test('a drop can be claimed once', async () => {
    const { api, at, files } = startEditor();
    files.noteDrop(at('a.conf'));
    assert.equal((await api.claimDropped('a.conf'))?.path, at('a.conf'));
    assert.equal(await api.claimDropped('a.conf'), null);
  });

  test('survive a restart, and Save asks for a path when one is lost', async () => {
    const first = startEditor();
    await first.edit();
    const second = startEditor(first.directory);
    second.state.value = first.state.value;
    assert.ok(await second.save());
    writeFileSync(first.at('settings/recent-files.json'), '{');
    const third = startEditor(first.directory);
    third.state.value = first.state.value;
    third.user.path = third.at('b.conf');
    assert.ok(await third.save());
    assert.deepEqual([third.contents(), third.contents('b.conf')], [conf(2000, 2), conf(2000, 2)]);
  });
});

test('the files of a command line become absolute paths', () => {
  const args = ['--no-sandbox', 'a.conf', 'ringmaster://hosts', 'file:///srv/b%20c.conf', '--', '-d.conf'];
  assert.deepEqual(filesAmong(args, '/home/ann'), ['/home/ann/a.conf', '/srv/b c.conf', '/home/ann/-d.conf']);
});

test('a client of the back end alone gets no message about local files', (t) => {
  const settings = mkdtempSync(join(tmpdir(), 'ringmaster-files-'));
  t.after(() => rmSync(settings, { recursive: true }));
  const posted: string[] = [];
  let send: (line: string) => void = () => undefined;
  new LocalFiles(settings, null).connect(
    { post: (line) => void posted.push(line), on: (receive) => (send = receive) },
    () => () => undefined,
  );
  send('{"t":"q","m":"snapshot","a":[]}');
  assert.equal(posted.length, 0);
  send('files:');
  assert.match(posted.join('\n'), /^files:.*recentChanged/);
});
