/** A corosync.conf as a document in the packaged app: the command line, the native menu and dialogs, and real files. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setConfigVersion, TEMPLATES } from '../../../agent/core/conf/index.ts';
import { until as waitUntil } from '../../../agent/os/wait.ts';
import { byTestId as id, hasElement, waitFor } from '../../../electron/page-driver.ts';
import { buildPackagedApp, whyNoPackagedApp } from '../packaged-app.ts';
import { isRoot, NOBODY, openDesktop, type AppWindow, type Desktop } from '../real-window.ts';

const skip = await whyNoPackagedApp();
const folder = mkdtempSync(join(tmpdir(), 'ringmaster-packaged-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
const packaged = skip === false ? await buildPackagedApp(folder) : '';

const TIMEOUT_MS = 60_000;
const MAIN = /.+ – Ringmaster/;
const conf = (version: number, end = ''): string => setConfigVersion(TEMPLATES[0]?.text ?? '', version) + end;

describe('a file in the desktop app', { skip }, () => {
  let desktop: Desktop;
  let window: AppWindow;

  const at = (name: string): string => join(dirname(desktop.config), name);
  const read = (name: string): string => readFileSync(at(name), 'latin1');
  function write(name: string, text: string): void {
    writeFileSync(at(name), text, 'latin1');
    if (isRoot) chownSync(at(name), NOBODY, NOBODY);
  }
  const until = (isTrue: () => boolean): Promise<boolean> => waitFor(async () => isTrue(), TIMEOUT_MS, String(isTrue));
  const hasWindow = (title: string): Promise<boolean> =>
    waitFor(async () => desktop.windows().includes(title), TIMEOUT_MS, title).catch(async () => {
      const page = await window.evaluate('`${location.hash}\n${document.body.innerText}`').catch(String);
      return assert.fail(`no "${title}" among: ${desktop.windows().join(', ')}\n${String(page)}`);
    });
  const shows = (text: string): Promise<void> =>
    window.until(`document.body.innerText.replaceAll('\u00a0', ' ').includes(${JSON.stringify(text)})`, TIMEOUT_MS);
  const press = (...keys: string[]): void => keys.forEach((key) => desktop.press(MAIN, key));
  const countWindows = (count: number): Promise<boolean> => until(() => desktop.windows().length === count);

  async function append(text: string): Promise<void> {
    await window.click(id('conf-editor'));
    await window.press('End', 35, 2);
    await window.type(text);
    await until(() => desktop.windows().some((title) => title.startsWith('● ')));
  }
  async function choose(title: string, name: string): Promise<void> {
    await hasWindow(title);
    desktop.press(new RegExp(title), title === 'Open File' ? 'ctrl+l' : 'ctrl+a');
    desktop.type(at(name));
    // The first click may only close GTK's list of completions.
    const isAnswered = (): boolean => !desktop.windows().includes(title);
    await waitFor(
      async () => {
        desktop.clickLastButton(new RegExp(title));
        return waitUntil(isAnswered, 1500, 100);
      },
      TIMEOUT_MS,
      `an answer of ${title}`,
    );
  }
  async function openByCommand(name: string): Promise<void> {
    assert.equal(await desktop.startAgain(name), 0);
    await hasWindow(`${name.split('/').at(-1)} – Ringmaster`);
  }

  before(async () => {
    desktop = await openDesktop(packaged);
    write('a.conf', conf(1));
    window = await desktop.open('a.conf');
  });
  after(() => desktop?.close());

  test('opens from the command line ready for typing, and each save raises config_version', async () => {
    await window.until("document.activeElement.closest('.monaco-editor') !== null", TIMEOUT_MS);
    await hasWindow('a.conf – Ringmaster');
    await append('#1');
    await hasWindow('● a.conf – Ringmaster');
    press('ctrl+s');
    await hasWindow('a.conf – Ringmaster');
    assert.equal(read('a.conf'), conf(2, '#1'));
    press('ctrl+z');
    await shows('config_version: 1 → 3');
    press('ctrl+s');
    await until(() => read('a.conf') === conf(3));
    await hasWindow('a.conf – Ringmaster');
  });

  test('copies the version that it shows, and pastes from the context menu', async () => {
    await append('#2\n');
    press('ctrl+a', 'ctrl+c', 'Delete');
    await window.until(`document.querySelectorAll('.view-line').length === 1`, TIMEOUT_MS);
    press('shift+F10');
    const menu = "document.querySelector('.shadow-root-host')?.shadowRoot";
    await window.until(`${menu}?.textContent.includes('Paste')`, TIMEOUT_MS);
    const paste = `[...${menu}.querySelectorAll('.action-item')].find((item) => item.textContent.includes('Paste'))`;
    await waitFor(
      async () => (await window.press('ArrowDown', 40), window.evaluate(`${paste}.matches('.focused')`)),
      TIMEOUT_MS,
      'Paste',
    );
    await window.press('Enter', 13);
    await shows('#2');
    const stored = "JSON.parse(Object.entries(localStorage).find(([key]) => key.endsWith('/a.conf'))[1]).text";
    assert.equal(await window.evaluate(stored), conf(4, '#2\n'));
  });

  test('still asks after a cancelled Save As, and asks before it replaces a file', async () => {
    write('b.conf', conf(8));
    press('ctrl+shift+s');
    await hasWindow('Save As');
    desktop.press(/Save As/, 'Escape');
    await countWindows(1);
    press('ctrl+w');
    await window.click(id('file-answer-cancel'));
    press('ctrl+shift+s');
    await choose('Save As', 'b.conf');
    await hasWindow('Replace File');
    assert.equal(read('b.conf'), conf(8));
    desktop.clickLastButton(/Replace File/);
    await hasWindow('b.conf – Ringmaster');
    await countWindows(1);
    assert.deepEqual([read('a.conf'), read('b.conf')], [conf(3), conf(9, '#2\n')]);
  });

  test('reloads a changed file, but not over an edit, and notices a deletion', async () => {
    write('b.conf', conf(20));
    await shows('config_version: 20');
    await append('#mine');
    write('b.conf', conf(30));
    await window.until(hasElement(id('file-changed')), TIMEOUT_MS);
    await window.screenshot('document-changed');
    press('ctrl+s');
    await shows('Overwrite b.conf?');
    assert.equal(read('b.conf'), conf(30));
    await window.click(id('file-answer-save'));
    await until(() => read('b.conf') === conf(31, '#mine'));
    // Otherwise the marker below could still be that of the edit.
    await hasWindow('b.conf – Ringmaster');
    rmSync(at('b.conf'));
    await hasWindow('● b.conf – Ringmaster');
    press('ctrl+s');
    await hasWindow('b.conf – Ringmaster');
    assert.equal(read('b.conf'), conf(31, '#mine'));
  });

  test('opens files by Ctrl+O, by Open Recent and by a drop, and saves them in place in their format', async () => {
    const windows = (text: string): string => `# M\xfcller\n${text}`.replaceAll('\n', '\r\n');
    write('c.conf', windows(conf(1)));
    press('ctrl+o');
    await choose('Open File', 'c.conf');
    await hasWindow('c.conf – Ringmaster');
    await countWindows(1);
    press('alt+f');
    await until(() => desktop.countWindows() === 2);
    desktop.type('r');
    await until(() => desktop.countWindows() === 3);
    for (const key of ['Down', 'Down', 'Return']) desktop.pressInFocused(key);
    await hasWindow('b.conf – Ringmaster');
    write('d.conf', windows(conf(1)));
    await window.drop(at('d.conf'));
    await shows('Saving keeps its encoding');
    await append('#3\n');
    press('ctrl+s');
    await until(() => read('d.conf') === windows(conf(2, '#3\n')));
  });

  test('a second start reports a directory without anything to open, and creates a missing file on save', async () => {
    mkdirSync(at('empty'));
    assert.equal(await desktop.startAgain('empty'), 0);
    await shows('The folder has no files.');
    press('Escape');
    await openByCommand('missing.conf');
    await append('#4');
    assert.ok(!existsSync(at('missing.conf')));
    press('ctrl+s');
    await until(() => read('missing.conf') === '#4');
  });

  test(
    'keeps the file and the edit on a full disk, and the owner of a shared file',
    { skip: !isRoot && 'needs root' },
    async () => {
      mkdirSync(at('small'));
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4k', 'tmpfs', at('small')]);
      try {
        write('small/full.conf', conf(1));
        await openByCommand('small/full.conf');
        await append('#5');
        press('ctrl+s');
        await shows('no space left on device');
        assert.deepEqual([readdirSync(at('small')), read('small/full.conf')], [['full.conf'], conf(1)]);
        execFileSync('mount', ['-o', 'remount,size=64k', at('small')]);
        chownSync(at('small/full.conf'), 0, 0);
        chmodSync(at('small/full.conf'), 0o666);
        press('ctrl+s');
        await hasWindow('full.conf – Ringmaster');
        assert.deepEqual([read('small/full.conf'), statSync(at('small/full.conf')).uid], [conf(2, '#5'), 0]);
      } finally {
        execFileSync('umount', ['--lazy', at('small')]);
      }
      await window.until(hasElement(id('file-deleted')), TIMEOUT_MS);
      press('ctrl+w');
      await window.click(id('file-answer-discard'));
    },
  );

  test('the page cannot write to a path, or claim a file that was not dropped', async () => {
    const call = (method: string, ...args: unknown[]): Promise<unknown> =>
      window.evaluate(`new Promise((resolve) => {
        const i = String(Math.random());
        ringmaster.on((line) => line.includes(i) && resolve(JSON.parse(line.slice('files:'.length)).r));
        ringmaster.post({ droppedPath: ${JSON.stringify(at('a.conf'))} });
        ringmaster.post('files:' + JSON.stringify({ t: 'q', i, m: '${method}', a: ${JSON.stringify(args)} }));
      })`);
    assert.deepEqual(await call('write', at('other.conf'), 'x', null), { kind: 'unknown-handle' });
    assert.equal(await call('claimDropped', 'a.conf'), null);
    assert.ok(!existsSync(at('other.conf')));
  });

  test('restores an edit after a crash, and asks before it quits', async () => {
    await openByCommand('a.conf');
    await append('#6');
    const storage = join(desktop.config, 'ringmaster', 'Local Storage', 'leveldb');
    await until(() => readdirSync(storage).some((name) => readFileSync(join(storage, name)).includes('#6')));
    window.kill();
    await window.ended;
    window = await desktop.open('a.conf');
    await hasWindow('● a.conf – Ringmaster');
    for (const key of ['Escape', 'alt+s']) {
      await countWindows(1);
      assert.equal(read('a.conf'), conf(3));
      press('ctrl+q');
      await hasWindow('Ringmaster');
      desktop.press(/Ringmaster/, key);
    }
    assert.equal(await window.ended, 0);
    assert.equal(read('a.conf'), conf(4, '#6'));
  });

  test('in a cluster, Ctrl+S opens the plan, a copy has a native dialog, and quitting during the trial asks', async () => {
    window = await desktop.open('--demo');
    await window.until("document.body.innerText.includes('demo')", TIMEOUT_MS);
    await window.evaluate("void (location.hash = '#/topology')");
    await window.until(hasElement(id('host-spare1')), 180_000);
    await window.evaluate("void (location.hash = '#/configuration')");
    await window.until(hasElement(id('conf-version')), TIMEOUT_MS);
    await window.click(id('conf-editor'));
    await window.press('End', 35, 2);
    await window.type('#7\n');
    await window.drop(at('b.conf'));
    await hasWindow('b.conf – Ringmaster');
    await window.click(id('cluster-tab'));
    await shows('#7');
    press('ctrl+shift+s');
    await choose('Save corosync.conf', 'copy.conf');
    await until(() => read('copy.conf').endsWith('#7\n'));
    await countWindows(1);
    press('ctrl+s');
    await window.click(id('apply-go'));
    await window.until(hasElement(id('trial-keep')), TIMEOUT_MS);
    press('ctrl+q');
    await hasWindow('Ringmaster');
    desktop.clickLastButton(/Ringmaster/);
    assert.equal(await window.ended, 0);
  });
});
