/** Tests the rules of a guest on the page Firewall, on an invented cluster. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { heldRefusal } from '../../../agent/guests/firewall/held-files.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { serveInvented } from '../serve-invented.ts';

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
let isHeld = false;
before(async () => {
  served = await serveInvented(inventedSnapshot([{ name: 'prod', nodes: 3 }], 0));
  served.files.write('firewall/cluster.fw', '[OPTIONS]\nenable: 1\n');
  const stateOf = served.api.firewall.bind(served.api);
  served.api.firewall = async (cluster) => {
    const state = await stateOf(cluster);
    const held = { state: 'off', refusal: heldRefusal(102), isHeld: true } as const;
    return { ...state, guests: (state.guests ?? []).map((guest) => (isHeld ? { ...guest, ...held } : guest)) };
  };
  view = await openPage(served.address());
});
after(async () => {
  await view?.close();
  await served?.close();
});

test('a person gives a guest its rules, and asks who reaches it', async () => {
  const { page, complaints } = view;
  const at = (id: string) => page.getByTestId(id);
  const answered = (words: RegExp): Promise<void> => at('firewall-answer').filter({ hasText: words }).waitFor();
  await page.getByRole('navigation').getByText('Firewall').click();
  await at('firewall-file').selectOption({ label: 'guest 102 (db)' });
  await at('firewall-rules-tab').click();
  await at('ask-source').fill('192.168.1.7');
  await at('ask-port').fill('3306');
  await answered(/^Yes: guest 102 has no firewall/);
  await at('firewall-switch').click();
  await answered(/^No: no rule matches/);
  await at('rule-service').selectOption('MySQL');
  await at('rule-peer').fill('192.168.1.0/24');
  await at('rule-add').click();
  await answered(/^Yes: line 5 of 102\.fw/);
  await at('firewall-apply').click();
  await at('firewall-dialog').getByText('Rules for guest 102').waitFor();
  await at('firewall-go').click();
  await at('trial-keep').click();
  await at('firewall-guests').getByText('On').waitFor();
  await view.screenshot('firewall-guest');
  await page.emulateMedia({ colorScheme: 'light' });
  await view.screenshot('firewall-guest-light');
  assert.match(Buffer.from(await served.files.readFile('', 'firewall/102.fw'), 'base64').toString(), /MySQL\(ACCEPT\)/);
  assert.deepEqual(complaints, []);
});

test('a file from before an upgrade is named, and is applied as it is', async () => {
  const { page, complaints } = view;
  const at = (id: string) => page.getByTestId(id);
  isHeld = true;
  await at('firewall-file').selectOption({ label: 'all nodes' });
  await at('firewall-guests').getByText('Not active').waitFor();
  assert.equal(await at('firewall-apply').isDisabled(), true);
  await at('firewall-held').getByRole('button', { name: 'Show guest 102' }).click();
  await at('rule-list').getByText('MySQL').waitFor();
  await view.screenshot('firewall-guest-held-light');
  await page.emulateMedia({ colorScheme: 'dark' });
  await view.screenshot('firewall-guest-held');
  await at('firewall-apply').click();
  await at('firewall-dialog').getByText('Rules for guest 102').waitFor();
  await at('firewall-go').click();
  await at('trial-keep').click();
  await at('trial-bar').waitFor({ state: 'detached' });
  assert.deepEqual(complaints, []);
});

test('the page opens although the download of its code was broken off', async () => {
  const { page } = view;
  let brokenOff = 0;
  await page.route(/FirewallScreen.*\.js$/, (route) => ((brokenOff += 1), route.abort()), { times: 1 });
  await page.reload({ waitUntil: 'commit' });
  await page.getByTestId('firewall-file').waitFor();
  assert.equal(brokenOff, 1);
});
