/** The review of an apply offers a config_version for a file that has none, and adds it only on request. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { removeKey } from '../../../agent/core/conf/edits.ts';
import { configVersionOf, setValue } from '../../../agent/core/conf/index.ts';
import type { ApplyConfRequest } from '../../../electron/host/api.ts';
import { openPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { inventedConfCalls } from '../invented-conf.ts';
import { inAllLooks } from '../looks.ts';
import { serveInvented } from '../serve-invented.ts';

test('the apply gets a config_version only while the checkbox is selected', async (context) => {
  const snapshot = inventedSnapshot([{ name: 'web', nodes: 3, engine: 'corosync' }]);
  const { file } = await inventedConfCalls(() => snapshot.clusters, {}).openConf(snapshot.clusters[0]?.id ?? '');
  const bare = removeKey(file.text, 'totem', 'config_version');
  const served = await serveInvented(snapshot, { web: bare });
  context.after(() => served.close());
  const sent: ApplyConfRequest[] = [];
  served.api.applyConf = async (_, request) => {
    sent.push(request);
    throw new Error(`Request ${sent.length} has arrived.`);
  };
  const view = await openPage(served.address());
  context.after(() => view.close());
  const { page } = view;
  page.setDefaultTimeout(60_000);
  await page.evaluate(`location.hash = '#/configuration'`);
  await page.getByTestId('apply').waitFor();
  const buffer = Buffer.from(setValue(bare, 'totem', 'token', '5000'));
  await page.getByTestId('file-chooser').setInputFiles({ name: 'corosync.conf', mimeType: 'text/plain', buffer });
  await page.getByTestId('apply').click();
  const dialog = page.getByTestId('apply-dialog');
  await dialog.getByTestId('version-offer').getByText('makes later changes harder').waitFor();
  await inAllLooks(view, 'version-offer');
  assert.equal(await dialog.getByTestId('add-version').isChecked(), false);

  for (const [index, addsVersion] of [false, true, false].entries()) {
    await dialog.getByTestId('add-version').setChecked(addsVersion);
    await dialog.getByText(addsVersion ? 'config_version 1 is added.' : 'Apply the new file to web').waitFor();
    await dialog.getByTestId('apply-go').click();
    await dialog.getByText(`Request ${index + 1} has arrived.`).waitFor();
  }
  assert.deepEqual(
    sent.map(({ text, version }) => [configVersionOf(text), version]),
    [
      [null, 0],
      [1, 1],
      [null, 0],
    ],
  );
  assert.deepEqual(view.complaints, []);
});
