/** Tests the page Firewall on an invented cluster, from an empty tree to rules that every node keeps. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, type OpenPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { LOGGED_IN_FROM } from '../invented-firewall.ts';
import { serveInvented } from '../serve-invented.ts';

const FILE = 'firewall/cluster.fw';

let served: Awaited<ReturnType<typeof serveInvented>>;
let view: OpenPage;
before(async () => {
  served = await serveInvented(inventedSnapshot([{ name: 'prod', nodes: 3 }], 0));
  view = await openPage(served.address());
});
after(async () => {
  await view?.close();
  await served?.close();
});

const stored = async (): Promise<string> => Buffer.from(await served.files.readFile('', FILE), 'base64').toString();

test('a person writes the first rules, asks who gets in, and applies them', async () => {
  const { page, complaints } = view;
  const at = (id: string) => page.getByTestId(id);
  const answered = (words: RegExp): Promise<void> => at('firewall-answer').filter({ hasText: words }).waitFor();
  await page.getByRole('navigation').getByText('Firewall').click();
  await at('first-firewall').click();
  await at('rule-list').getByText('Allow incoming SSH').waitFor();

  await at('ask-source').fill('192.168.1.7');
  await at('ask-port').fill('8006');
  await at('ask-node').selectOption('pve2');
  await answered(/^No: no rule matches/);
  await at('rule-service').selectOption('tcp');
  await at('rule-add').click();
  await at('add-rule').getByRole('alert').waitFor();
  await at('rule-ports').fill('8006');
  await at('rule-peer').fill('192.168.1.0/24');
  await at('rule-add').click();
  await answered(/^Yes: line 6 of cluster\.fw/);
  assert.deepEqual(await accessibilityProblems(page), []);

  await at('show-deciding-line').click();
  await page.keyboard.press('End');
  await page.keyboard.type(' -log loud');
  await at('problems').getByText('"loud" is not a log level').waitFor();
  assert.equal(await at('firewall-apply').isDisabled(), true, 'a file with an error is not applied');
  await answered(/has an error/);
  for (const _ of ' -log loud') await page.keyboard.press('Backspace');
  await at('problems').getByText('No problems found').waitFor();

  await at('firewall-apply').click();
  await at('firewall-dialog').getByText('SSH from the addresses you have logged in from').waitFor();
  await at('firewall-go').click();
  await at('trial-back').click();
  await at('trial-bar').waitFor({ state: 'detached' });
  await assert.rejects(stored, /ENOENT/, 'the nodes have rolled back');
  await at('firewall-apply').click();
  await at('firewall-go').click();
  await at('trial-keep').click();
  await at('firewall-node-pve3').getByText('On').waitFor();
  assert.match(await stored(), /\[RULES\]\nIN ACCEPT -p tcp -dport 8006 -source 192\.168\.1\.0\/24\nIN SSH\(ACCEPT\)/);
  await page.getByTestId('unsaved-edit').waitFor({ state: 'detached' });
  assert.deepEqual(complaints, []);
});

test('SSH that is open although a rule names one address is shown, and one click closes it', async () => {
  const { page, complaints } = view;
  const at = (id: string) => page.getByTestId(id);
  served.files.write(FILE, '[OPTIONS]\nenable: 1\n[RULES]\nIN SSH(ACCEPT) -source 192.168.1.7\n');
  await page.reload();
  await at('firewall-rules-tab').click();
  await at('problems').getByText('SSH is open to all sources.').waitFor();
  await at('given-last').getByText('Allow incoming tcp port 22 from anywhere').waitFor();
  await view.screenshot('firewall-ssh-open');
  await at('given-first').getByRole('button').click();
  await at('given-first').getByText(`Allow incoming tcp port 22 from ${LOGGED_IN_FROM}`).waitFor();
  await view.screenshot('firewall-given-rules');
  await at('given-first').getByRole('button').click();

  await at('problems').getByRole('button', { name: 'Block SSH from all other sources' }).click();
  await at('problems').getByText('No problems found').waitFor();
  await at('given-last').getByText('Never reached: Line 5 of cluster.fw takes precedence.').waitFor();
  await at('firewall-discard').click();

  await at('policy_in').selectOption('REJECT');
  await at('firewall-apply').click();
  await at('firewall-warning').getByText('SSH is open to all sources.').waitFor();
  await view.screenshot('firewall-apply-warning');
  await at('firewall-warning').getByRole('button', { name: 'Block SSH from all other sources' }).click();
  await at('firewall-warning').waitFor({ state: 'detached' });
  await at('firewall-go').click();
  await at('trial-keep').click();
  await at('trial-bar').waitFor({ state: 'detached' });
  assert.match(await stored(), /-source 192\.168\.1\.7\nIN SSH\(DROP\) # from all others\n$/);
  // The next test replaces the file, which would be a real conflict with a draft that is still open.
  await at('unsaved-edit').waitFor({ state: 'detached' });
  assert.deepEqual(complaints, []);
});

test('a rule that blocks a storage gets a fix, and the trial names the connections that could not be opened again', async () => {
  const { page, complaints } = view;
  const at = (id: string) => page.getByTestId(id);
  const { firewall } = served.api;
  const from = { node: 'pve1', address: '10.0.1.1' };
  const to = { node: null, address: '10.0.1.9' };
  const flows = [{ purpose: 'the storage nas', from, to, protocol: 'tcp', port: 2049, service: 'storage' } as const];
  served.api.firewall = async (id) => ({ ...(await firewall(id)), flows });
  served.files.write(FILE, '[OPTIONS]\nenable: 1\n[RULES]\nIN DROP -p tcp -dport 9100\n');
  await page.reload();
  await at('firewall-rules-tab').click();
  await at('policy_out').selectOption('DROP');
  await at('problems').getByText('The policy blocks traffic that the cluster needs.').waitFor();
  await view.screenshot('firewall-blocks-storage');
  await at('problems').getByRole('button', { name: 'Allow this traffic' }).click();
  await at('problems').getByText('No problems found').waitFor();
  await at('firewall-apply').click();
  await at('firewall-go').click();
  await at('trial-warnings').getByText('node_exporter (tcp port 9100) from 10.0.0.50 to pve2').waitFor();
  await view.screenshot('firewall-open-connections');
  assert.deepEqual(await accessibilityProblems(page), []);
  await at('trial-keep').click();
  await at('trial-bar').waitFor({ state: 'detached' });
  assert.match(await stored(), /OUT ACCEPT -dest 10\.0\.1\.9 -p tcp -dport 2049 # the storage nas/);
  assert.deepEqual(complaints, []);
});
