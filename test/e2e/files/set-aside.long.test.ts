/** A split brain in the demo: the finding leads to the discarded files, which are compared, restored and dismissed. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { after, before, test } from 'node:test';
import type { Locator } from 'playwright-core';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inAllLooks } from '../looks.ts';
import { DemoApp } from '../serve-demo.ts';

const [GUEST, MOVED] = ['demo1', 'demo2'].map((node) => `nodes/${node}/qemu-server/900.conf`) as [string, string];

let demo: DemoApp;
let view: OpenPage;

const at = (id: string): Locator => view.page.getByTestId(id);
const select = (path: string): Promise<void> => at('set-aside-file').filter({ hasText: path }).click();
const findings = (): string[] =>
  demo.cluster().findings.flatMap(({ id, message }) => (id === 'set-aside' ? message : []));
const hasFile = (path: string, text: string): Promise<void> =>
  demo.waitFor(path, async () => (await demo.read('demo3', path).catch(() => null)) === text);

const write = (node: string, path: string, text: string, former: string | null = null): Promise<void> =>
  demo.waitFor(`a write on ${node}`, async () => {
    const seen = former === null ? null : hash('sha256', former);
    return (await demo.api.writeFile(demo.hostId(node), path, btoa(text), seen)).kind === 'done';
  });

before(async () => {
  demo = await DemoApp.start();
  await write('demo1', 'notes.txt', 'first\nshared\n');
  await hasFile('notes.txt', 'first\nshared\n');
  await demo.api.labCut(['demo1']);
  await demo.waitFor('two partitions', () => demo.cluster().members.some(({ state }) => state !== 'member'));
  await demo.waitFor('lower votes', () =>
    demo.api.expectVotes(demo.hostId('demo1'), 1).then(
      () => true,
      () => false,
    ),
  );
  await write('demo2', 'notes.txt', 'first\nmajority\n', 'first\nshared\n');
  await write('demo2', MOVED, 'memory: 1024\nname: shop\n');
  await write('demo1', 'notes.txt', 'first\nalone\n', 'first\nshared\n');
  await write('demo1', GUEST, 'memory: 2048\nname: shop\n');
  await write('demo1', 'priv/token.cfg', 'hidden-value\n');
  await demo.api.labHeal();
  await demo.waitFor('the finding', () => findings().length > 0 && demo.cluster().writability === 'writable');
  view = await openPage(await demo.address());
  view.page.setDefaultTimeout(60_000);
});
after(async () => {
  await view?.close();
  await demo?.close();
});

test('the finding names the files, and its button leads to their comparison', async () => {
  assert.deepEqual(findings(), [
    `Changes to /etc/pve on demo1 were set aside when the cluster merged: ${GUEST}, notes.txt and priv/token.cfg.`,
  ]);
  const button = at('findings').getByRole('button', { name: 'Review files…' });
  await button.waitFor();
  await view.screenshot('set-aside-finding');
  await button.click();
  await select('notes.txt');
  await at('set-aside').locator('.editor.original').getByText('majority').waitFor();
  await at('set-aside').locator('.editor.modified').getByText('alone').waitFor();
  await inAllLooks(view, 'set-aside');
  assert.deepEqual(await accessibilityProblems(view.page), []);
});

test('a file is restored, but not over a change that the administrator has not seen', async () => {
  await write('demo2', 'notes.txt', 'first\nnewer\n', 'first\nmajority\n');
  await hasFile('notes.txt', 'first\nnewer\n');
  await at('set-aside-restore').click();
  await at('set-aside').getByText('Someone else just changed the file').waitFor();
  await at('set-aside').locator('.editor.original').getByText('newer').waitFor();
  await at('set-aside-restore').click();
  await hasFile('notes.txt', 'first\nalone\n');
  await at('set-aside-file').filter({ hasText: 'same as current' }).waitFor();
});

test('a secret is shown only on request, and a guest is restored on the node that has it now', async () => {
  await select('priv/token.cfg');
  await at('file-reveal').waitFor();
  assert.ok(await at('set-aside-restore').isDisabled());
  await at('file-reveal').click();
  await at('set-aside').getByText('hidden-value').waitFor();

  await select(GUEST);
  await at('set-aside').getByText('Restore it only if this is the same guest').waitFor();
  await inAllLooks(view, 'set-aside-guest');
  await at('set-aside').getByRole('button', { name: 'Restore on demo2' }).click();
  await hasFile(MOVED, 'memory: 2048\nname: shop\n');
});

test('the timeline tells of the split brain', async () => {
  const { incidents } = await demo.api.incidents(demo.cluster().id, Date.now() - 1_800_000);
  assert.match(
    incidents.map(({ summary }) => summary).join(),
    /split brain: demo1 gained quorum while demo2 and demo3 had it too.*on demo1 were set aside \(nodes/,
  );
});

test('a dismissal ends the finding, and the files stay available', async () => {
  await at('set-aside').getByRole('button', { name: 'Close' }).last().click();
  await inAllLooks(view, 'set-aside-notice');
  await at('set-aside-notice').getByRole('button').click();
  await at('set-aside-dismiss').click();
  await at('set-aside-notice').waitFor({ state: 'detached' });
  assert.deepEqual(findings(), []);
  await view.page.getByRole('button', { name: 'Set-aside changes' }).click();
  await at('set-aside').getByText('Dismissed by').waitFor();
  await select('priv/token.cfg');
  await at('file-reveal').click();
  await at('set-aside-restore').click();
  await hasFile('priv/token.cfg', 'hidden-value\n');
});

test('corosync.conf goes to the editor, and is not written', async () => {
  // Partitions with different versions of the file do not merge without a repair, so the two answers are made up here.
  const { id } = demo.cluster();
  const [merge = assert.fail('no merge')] = await demo.api.setAsideChanges(id);
  const present = await demo.read('demo3', 'corosync.conf');
  const file = { path: 'corosync.conf', kind: 'written', writtenMs: 0, now: 'differs', guestPath: null } as const;
  demo.api.setAsideChanges = async () => [{ ...merge, files: [file] }];
  demo.api.setAsideFile = async () => btoa(`# written alone\n${present}`);
  // A connection keeps the calls that it began with.
  await view.page.reload();
  await view.page.getByRole('button', { name: 'Set-aside changes' }).click();
  await at('set-aside').getByRole('button', { name: 'Open in the editor' }).click();
  await view.page.getByRole('button', { name: 'Discard changes' }).waitFor();
  await view.page.locator('.view-line:visible').getByText('# written alone').first().waitFor();
  assert.equal(await demo.read('demo3', 'corosync.conf'), present);
});
