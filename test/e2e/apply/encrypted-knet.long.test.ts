/** The quick fix for encryption leads to a plan with a new authkey, and to the plan that `ringmaster plan` has for its text. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { setValue } from '../../../agent/core/conf/index.ts';
import { reviewFile } from '../../../electron/command/plan.ts';
import { openPage } from '../app.ts';
import { inAllLooks } from '../looks.ts';
import { DemoApp } from '../serve-demo.ts';

const NEW_KEY = 'is installed on all nodes, because the nodes have different keys.';

test('encryption is turned on with a new key', async (context) => {
  const demo = await DemoApp.start();
  context.after(() => demo.close());
  const { id } = demo.cluster();
  const waitForRest = (): Promise<void> =>
    demo.waitFor('all nodes', () => demo.cluster().apply === null && demo.cluster().quorum.totalVotes >= 3);
  await demo.done(demo.apply((text) => setValue(text, 'totem', 'secauth', 'off')));
  await demo.api.confirmConf(id);
  await demo.api.labReplaceKey('demo2');
  await waitForRest();

  const view = await openPage(await demo.address());
  context.after(() => view.close());
  const { page } = view;
  page.setDefaultTimeout(90_000);
  await page.evaluate(`location.hash = '#/configuration'`);
  await page.getByRole('button', { name: 'Turn on encryption' }).first().click();
  await page.getByTestId('apply').click();
  const dialog = page.getByTestId('apply-dialog');
  await dialog.getByText(NEW_KEY).waitFor();
  await inAllLooks(view, 'encrypted-knet');

  const { file } = await demo.api.openConf(id);
  const { change } = await reviewFile(demo.app, id, setValue(file.text, 'totem', 'secauth', 'on'));
  assert.equal(change?.plan.changes.length, 2);
  for (const { sentence } of change.plan.changes) await dialog.getByText(sentence).waitFor();

  await dialog.getByTestId('export-plan').click();
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByTestId('export-markdown').click()]);
  assert.ok((await readFile(await download.path(), 'utf8')).includes(NEW_KEY));

  await dialog.getByTestId('apply-go').click();
  await page.getByRole('button', { name: 'Keep changes' }).click();
  await demo.waitFor('the kept file', async () => (await demo.api.confHistory(id))[0]?.after === change.plan.text);
  assert.equal((await demo.api.confHistory(id))[0]?.outcome, 'confirmed');
  assert.deepEqual(view.complaints, []);
});
