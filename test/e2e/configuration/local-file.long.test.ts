/** A local file in a browser: through the File System Access API, by download without it, and from the command line. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { setConfigVersion, TEMPLATES } from '../../../agent/core/conf/index.ts';
import { buildPage } from '../../../build/page.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { LocalFiles } from '../../../electron/host/local-files/local-files.ts';
import { settingsIn } from '../../../electron/host/settings-folder.ts';
import { serveBrowser, type BrowserServer } from '../../../electron/host/web/server.ts';
import { waitFor } from '../../../electron/page-driver.ts';
import { PVEREPORT } from '../../unit/intake/sent-texts.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, project, type OpenPage } from '../app.ts';
import { inAllLooks } from '../looks.ts';

const conf = (version: number, end = ''): string => setConfigVersion(TEMPLATES[0]?.text ?? '', version) + end;
const directory = mkdtempSync(join(tmpdir(), 'ringmaster-local-file-'));
const path = join(directory, 'given.conf');

let app: HostApp;
let files: LocalFiles;
let server: BrowserServer;
let view: OpenPage;
let page: Page;

before(async () => {
  writeFileSync(path, conf(1));
  app = new HostApp({ ...settingsIn(directory), lab: null, bundleDirectory: directory, shell: 'browser' });
  files = new LocalFiles(directory, null);
  files.openPaths([path]);
  server = await serveBrowser(
    { connectRenderer: (channel) => files.connect(channel, (rest) => app.connectRenderer(rest)) },
    { staticDirectory: await buildPage(project), port: 0 },
  );
  view = await openPage(server.address());
  page = view.page;
  page.setDefaultTimeout(60_000);
});
after(async () => {
  await view?.close();
  await server?.close();
  app?.close();
  rmSync(directory, { recursive: true });
});

const at = (id: string): Locator => page.getByTestId(id);
const hasTitle = (name: string): Promise<unknown> =>
  waitFor(async () => (await page.title()) === `${name} – Ringmaster`, 60_000, name);
async function append(text: string): Promise<void> {
  await at('conf-editor').click();
  await page.keyboard.press('Control+End');
  await page.keyboard.insertText(text);
}
async function chooseInMenu(id: string): Promise<void> {
  await at('open-menu').click();
  await at(id).click();
}

test('the file of the command line is saved in place, and keeps its baseline until that is reset', async () => {
  await hasTitle('given.conf');
  await append('#1');
  await hasTitle('● given.conf');
  await page.keyboard.press('Control+s');
  await hasTitle('given.conf');
  assert.equal(readFileSync(path, 'utf8'), conf(2, '#1'));
  await at('review-tab').click();
  await at('reset-baseline').click();
  await at('reset-baseline').waitFor({ state: 'detached' });
  await at('edit-tab').click();
});

test('an example opens beside an edit, and closing or leaving the page asks first', async () => {
  await append('2');
  writeFileSync(path, conf(7));
  await at('file-changed').waitFor();
  await inAllLooks(view, 'local-file-changed');
  await chooseInMenu(`template-${TEMPLATES[0]?.id}`);
  await hasTitle('corosync.conf');
  await at('document-tab').first().click();
  await hasTitle('● given.conf');
  await at('close-file').click();
  await at('file-question').waitFor();
  await inAllLooks(view, 'local-file-question');
  assert.deepEqual(await accessibilityProblems(page), []);
  await at('file-answer-cancel').click();
  await at('file-question').waitFor({ state: 'detached' });
  const asked: string[] = [];
  page.once('dialog', (dialog) => void (asked.push(dialog.type()), dialog.accept()));
  await page.reload();
  assert.deepEqual(asked, ['beforeunload']);
  await at('file-changed').waitFor();
  assert.equal(await at('document-tab').count(), 2);
  await at('close-file').click();
  await at('file-answer-discard').click();
  await hasTitle('corosync.conf');
  await chooseInMenu('new-file');
  await page.getByLabel('Cluster name').fill('lab');
  await page.mouse.click(2, 2);
  await at('new-conf-create').click();
  await hasTitle('● corosync.conf');
  assert.equal(await at('file-dialect').inputValue(), 'proxmox');
  assert.equal(readFileSync(path, 'utf8'), conf(7));
});

test('with the File System Access API, a file is saved in place, watched, and reopened after a reload', async () => {
  // A headless browser has no file dialogs. They return a real handle from the browser's private file system instead.
  const handle = "navigator.storage.getDirectory().then((root) => root.getFileHandle('own.conf', { create: true }))";
  const contents = (): Promise<string> =>
    page.evaluate(`${handle}.then((file) => file.getFile()).then((file) => file.text())`);
  await page.evaluate(`void (window.showSaveFilePicker = () => ${handle})`);
  await at('save-file').click();
  await hasTitle('own.conf');
  assert.match(await contents(), /config_version: 1\n/);
  await page.evaluate(`${handle}.then((file) => file.createWritable()).then(async (stream) => {
    await stream.write(${JSON.stringify(conf(5))});
    await stream.close();
  })`);
  await page.getByText('Reloaded own.conf').first().waitFor();
  await at('close-file').click();
  await page.reload();
  await at('open-menu').click();
  await inAllLooks(view, 'local-file-menu');
  await page.getByRole('menuitem', { name: 'own.conf' }).click();
  await append('#3');
  await hasTitle('● own.conf');
  await page.keyboard.press('Control+s');
  await hasTitle('own.conf');
  assert.equal(await contents(), conf(6, '#3'));
});

test('a file in the layout of Proxmox VE is validated for it', async () => {
  const text = `# was config_version: 15\n${conf(1).replace('  transport: knet\n', '')}`;
  await page.evaluate(`{
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', ${JSON.stringify(text)});
    document.body.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
  }`);
  await page.getByText('Proxmox VE would read config_version 15').first().waitFor();
  assert.equal(await at('file-dialect').locator('option:checked').textContent(), 'Proxmox VE (detected)');
  await page.locator('.monaco-editor').first().click();
  await page.keyboard.press('Control+a');
  const edited = conf(1)
    .replace('transport: knet', '$&\n  token: 30000')
    .replace(/name: (?=\w+\n +nodeid)/, '$&new');
  await page.evaluate(`{
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', ${JSON.stringify(edited)});
    document.activeElement.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
  }`);
  await page.getByText('cannot be renamed here').first().waitFor();
  await page.getByText('A new membership takes').first().waitFor();
  assert.equal(await at('file-dialect').locator('option:checked').textContent(), 'Proxmox VE (detected)');
  await inAllLooks(view, 'local-file-proxmox-rename');
});

test('a file that Corosync 3.2 rejects gets a warning, an error when validated for it, and a quick fix', async () => {
  const text = conf(1).replace('transport: knet', 'transport: udpu').replace('secauth: on', 'secauth: off');
  await page.evaluate(`{
    document.activeElement.blur();
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', ${JSON.stringify(text)});
    document.body.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
  }`);
  await at('problems').getByText('A node would not start after the upgrade').first().waitFor();
  await at('file-dialect').selectOption('corosync3.2');
  await at('problems').getByText('A node would not start after the upgrade').waitFor({ state: 'detached' });
  await at('problems').getByText('Corosync 3.2 rejects').first().waitFor();
  await inAllLooks(view, 'local-file-corosync-3-2');
  await page.getByRole('button', { name: 'Switch to encrypted knet' }).first().click();
  await at('problems').getByText('Corosync 3.2 rejects').waitFor({ state: 'detached' });
  await at('form-tab').click();
  assert.deepEqual(await at('form-encryption').locator('option').allTextContents(), ['Encrypted and signed']);
  await at('edit-tab').click();
  await at('close-file').click();
  await at('file-answer-discard').click();
});

test('without that API, Open uploads and Save downloads, and Close still asks', async () => {
  const chooser = page.waitForEvent('filechooser');
  await page.evaluate('window.showOpenFilePicker = window.showSaveFilePicker = undefined');
  await page.keyboard.press('Control+o');
  await (await chooser).setFiles({ name: 'up.conf', mimeType: 'text/plain', buffer: Buffer.from(`\ufeff${conf(1)}`) });
  await at('file-format').getByText('byte order mark').waitFor();
  await inAllLooks(view, 'local-file-format');
  for (const [version, end] of [
    [2, '#'],
    [3, '##'],
  ] as const) {
    await append('#');
    const [download] = await Promise.all([page.waitForEvent('download'), page.keyboard.press('Control+s')]);
    assert.equal(readFileSync(await download.path(), 'utf8'), conf(version, end));
  }
  await at('close-file').click();
  await page.getByRole('dialog', { name: 'Was up.conf downloaded?' }).waitFor();
  assert.deepEqual(view.complaints, []);
});

test('a file is dropped although the editor redraws the line below it, and a cancelled drag leaves no hint', async () => {
  await page.keyboard.press('Escape');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  const dropped = join(directory, 'dropped.conf');
  writeFileSync(dropped, conf(7));
  const line = (await page.locator('.view-line').first().boundingBox()) ?? assert.fail('the editor has no line');
  const place = { x: line.x + 5, y: line.y + 5 };
  const session = await page.context().newCDPSession(page);
  const data = { items: [], files: [dropped], dragOperationsMask: 1 };
  const drag = async (...types: ('dragEnter' | 'dragOver' | 'drop' | 'dragCancel')[]): Promise<void> => {
    for (const type of types) await session.send('Input.dispatchDragEvent', { type, ...place, data });
  };
  // Replace the line below the pointer at each drag event, as Monaco does when it redraws a line.
  await page.evaluate(`for (const type of ['dragenter', 'dragover'])
    addEventListener(type, ({ target }) => {
      const line = target.closest('.view-line');
      line?.replaceWith(line.cloneNode(true));
    }, true)`);

  await drag('dragEnter', 'dragOver');
  await at('log-drop').waitFor();
  await view.screenshot('drop-hint');
  await drag('dragCancel');
  await page.mouse.move(place.x + 1, place.y);
  await at('log-drop').waitFor({ state: 'detached' });

  await drag('dragEnter', 'dragOver', 'drop');
  await hasTitle('dropped.conf');
  await at('log-drop').waitFor({ state: 'detached' });
  assert.deepEqual(view.complaints, []);
});

test('a directory on the command line opens by its content, also with a file beyond the limit of the editor', async () => {
  const sent = join(directory, 'sent');
  mkdirSync(sent);
  writeFileSync(join(sent, 'corosync.conf'), PVEREPORT.replace('==== info', `${'filler\n'.repeat(200_000)}$&`));
  files.openPaths([sent]);
  await at('capture-bar').getByText('From pvereport').waitFor();
  await at('node-hp3').waitFor();
  assert.deepEqual(view.complaints, []);
});
