/** Tests the rules of a guest on the page Firewall, on an invented cluster. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { openPage, type OpenPage } from './app.ts';
import { inventedSnapshot } from './invented-clusters.ts';
import { serveInvented } from './serve-invented.ts';

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
before(async () => {
  served = await serveInvented(inventedSnapshot([{ name: 'prod', nodes: 3 }], 0));
  served.files.write('firewall/cluster.fw', '[OPTIONS]\nenable: 1\n');
  view = await openPage(served.address());
});
after(async () => {
  await view.close();
  await served.close();
});

test('a person gives a guest its rules, and asks who reaches it', async () => {
  const { page, complaints } = view;
  const at = (id: string) => page.getByTestId(id);
  const answered = (words: RegExp): Promise<void> => at('firewall-answer').filter({ hasText: words }).waitFor();
  await page.getByText('pve1').first().waitFor();
  await page.getByRole('navigation').getByText('Firewall').click();
  await at('firewall-file').selectOption({ label: 'guest 102 (db)' });
  await at('firewall-rules-tab').click();
  await at('ask-source').fill('192.168.1.7');
  await at('ask-port').fill('3306');
  await answered(/^Yes: guest 102 has no firewall/);
  await at('firewall-switch').click();
  await answered(/^No: no rule names it/);
  await at('rule-service').selectOption('MySQL');
  await at('rule-peer').fill('192.168.1.0/24');
  await at('rule-add').click();
  await answered(/^Yes: line 5 of 102\.fw/);
  await at('firewall-apply').click();
  await at('firewall-dialog').getByText('Rules of guest 102').waitFor();
  await at('firewall-go').click();
  await at('trial-keep').click();
  await at('firewall-guests').getByText('On').waitFor();
  await view.screenshot('firewall-guest');
  await page.emulateMedia({ colorScheme: 'light' });
  await view.screenshot('firewall-guest-light');
  assert.match(Buffer.from(await served.files.readFile('', 'firewall/102.fw'), 'base64').toString(), /MySQL\(ACCEPT\)/);
  assert.deepEqual(complaints, []);
});
