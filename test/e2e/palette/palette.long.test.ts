/** Finding things by keyboard, addresses, and edits that are not lost, on the demo. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildOn } from '../../build-request.ts';
import { openPage } from '../app.ts';
import { DemoApp } from '../serve-demo.ts';

test('the palette finds a node by its address; its address in the app and an unapplied edit outlive a reload', async () => {
  const server = await DemoApp.start();
  await server.done(buildOn(server.api, [server.hostId('spare1')], { name: 'test', target: 'agent' }));
  await server.waitFor('two clusters', () => server.app.snapshot().clusters.length === 2);
  const addressOf = (node: string, cluster: string): string =>
    `topology/${node}?cluster=${encodeURIComponent(server.cluster(cluster).id)}`;
  const view = await openPage(await server.address());
  const { page } = view;
  const route = (): string => new URL(page.url()).hash;
  const find = async (words: string): Promise<void> => {
    await page.getByTestId('open-palette').waitFor();
    await page.keyboard.press('Control+k');
    await page.getByRole('combobox', { name: 'Search or run a command' }).fill(words);
    await page.getByRole('option', { selected: true }).waitFor();
    await page.keyboard.press('Enter');
    await page.getByTestId('palette').waitFor({ state: 'detached' });
  };
  try {
    await find('198.51.100.13');
    await page.waitForURL(`**/#/${addressOf('demo3', 'demo')}`);
    // The desktop shell hands links over in this way.
    await page.evaluate(`location.hash = 'ringmaster://${addressOf('spare1', 'test')}'`);
    await page.waitForURL(`**/#/${addressOf('spare1', 'test')}`);
    await page.reload();
    await find('configuration');
    await page.getByTestId('edit-tab').click();
    await page.getByTestId('conf-editor').locator('.view-line').first().click();
    // Shortcuts do not fire while somebody types.
    await page.keyboard.press('Control+End');
    await page.keyboard.type('# ?g f');
    await page.getByTestId('unsaved-edit').waitFor();
    assert.match(route(), /^#\/configuration/);
    await page.reload();
    await page.getByTestId('conf-editor').locator('.view-line').first().click();
    await page.keyboard.press('Control+End');
    await page.getByTestId('conf-editor').getByText('# ?g f').waitFor();
    // Somebody else changes the file in the meantime.
    const edited = page.url();
    await page.goto('about:blank');
    const applied = server.done(server.apply((text) => text.replace('debug: off', 'debug: on'), 60_000, 'test'));
    await server.waitFor('the trial', () => server.cluster('test').apply?.phase === 'confirm');
    await server.api.confirmConf(server.cluster('test').id);
    await applied;
    await page.goto(edited);
    await page.getByTestId('compare-draft').click();
    await page.getByTestId('take-draft').click();
    await page.getByTestId('conf-merge').waitFor();
    assert.deepEqual(view.complaints, []);
  } finally {
    await view.close();
    await server.close();
  }
});
