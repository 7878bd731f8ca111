/** Two Proxmox VE nodes get a QDevice from a server without sshd, through the page. The tests build on each other. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { buildPage } from '../../../build/page.ts';
import { serveBrowser, type BrowserServer } from '../../../electron/host/web/server.ts';
import { openPage, project, type OpenPage } from '../../e2e/app.ts';
import { inAllLooks } from '../../e2e/looks.ts';
import { until } from '../../node/lab-nodes.ts';
import { agreeTo, ProceduresOnPve, WAIT_MS } from '../adopted/proxmox/procedures-on-pve.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { asPasted, moveQnetd, PORT, ServerWithoutSsh } from './server-without-ssh.ts';

const PAIR = ['hp1', 'hp2'];

describe('a QDevice without SSH on Proxmox VE', { skip: whyNoHosts() }, () => {
  let on: ProceduresOnPve;
  let web: BrowserServer;
  let view: OpenPage;
  let server: ServerWithoutSsh;

  const hostsOf = (names: readonly string[]) => names.map((name) => on.hosts.get(name));

  /** Resolves to what the user would paste. */
  async function runShownCommand(): Promise<string> {
    await view.page.getByRole('button', { name: 'Show the command' }).click();
    const command = await view.page.getByTestId('qdevice-command').innerText();
    return asPasted(command, await on.hosts.run('qnetd', command));
  }

  async function confirm(): Promise<void> {
    const known = on.app.snapshot().operations.map(({ id }) => id);
    await view.page.getByTestId('qdevice-confirm').click();
    const find = () => on.app.snapshot().operations.find(({ id }) => !known.includes(id));
    await on.finish(
      Promise.resolve({ operation: (await until('the operation', WAIT_MS, () => find() ?? false)).id }),
      'done',
    );
    await view.page.keyboard.press('Escape');
    await server.assertVotes(hostsOf(PAIR));
    await on.assertCluster(PAIR, { hasQDevice: true });
  }

  before(async () => {
    const staticDirectory = await buildPage(project);
    on = await ProceduresOnPve.up({ nodeCount: 2, spareCount: 1, hasQnetd: true, hasShortHaRounds: true });
    await moveQnetd(on.hosts.get('qnetd'));
    await on.addHosts([...PAIR, 'hp3']);
    await until('the cluster', WAIT_MS, () => on.quorate(2));
    server = new ServerWithoutSsh(on.app, on.cluster.id, on.hosts.get('qnetd'));
    web = await serveBrowser(on.app, { staticDirectory });
    view = await openPage(web.address());
    view.page.setDefaultTimeout(2 * WAIT_MS);
  });
  after(async () => {
    await view?.close();
    await web?.close();
    await on?.remove();
  });

  test('an empty or foreign certificate changes nothing', () => server.assertBadAnswersRefused(hostsOf(PAIR)));

  test('the page names a closed port and a cut answer, and adds the QDevice from a paste', async () => {
    const { page } = view;
    await page.getByRole('navigation').getByRole('link', { name: 'Topology' }).click();
    await page.getByTestId('cluster-menu').click();
    await page.getByRole('menuitem', { name: /^Add a QDevice/ }).click();
    const dialog = page.getByTestId('qdevice-dialog');
    await dialog.getByLabel('Host', { exact: true }).selectOption({ label: 'A server or container without SSH' });
    await dialog.getByLabel('Address').fill(on.hosts.address('qnetd'));
    await dialog.getByLabel('TCP port').focus();
    await dialog.getByText(/TCP port 5403 on \S+ is unreachable from hp1/).waitFor();
    await inAllLooks(view, 'qdevice-without-ssh-port');
    await dialog.getByLabel('TCP port').fill(String(PORT));
    const pasted = await runShownCommand();
    await dialog.getByLabel('Output of the command').fill(pasted.slice(0, -400));
    await dialog.getByText(/is missing from the output, or one of them is damaged/).waitFor();
    assert.ok(await page.getByTestId('qdevice-confirm').isDisabled());
    await dialog.getByLabel('Output of the command').fill(pasted);
    await dialog.getByTestId('plan-steps').waitFor();
    await inAllLooks(view, 'qdevice-without-ssh-plan');
    await confirm();
  });

  test('a server that has lost its CA is a finding, whose button takes the answer from a file', async () => {
    const { page } = view;
    await server.loseCertificates();
    await page.getByRole('button', { name: 'Reconnect the QDevice…' }).first().waitFor();
    await inAllLooks(view, 'qdevice-lost-certificates');
    await page.getByRole('button', { name: 'Reconnect the QDevice…' }).first().click();
    // PowerShell redirects into UTF-16.
    const buffer = Buffer.from(`\ufeff${await runShownCommand()}`, 'utf16le');
    await page.getByTestId('qdevice-file').setInputFiles({ name: 'answer.txt', mimeType: 'text/plain', buffer });
    await page.getByTestId('plan-steps').waitFor();
    await inAllLooks(view, 'qdevice-reconnect');
    await confirm();
    await view.page.goto('about:blank');
  });

  test('a third node ends the QDevice, which returns without the server', async () => {
    await on.join(['hp3']);
    await on.assertCluster([...PAIR, 'hp3']);
    assert.equal(await server.add(''), null);
    await server.assertVotes(hostsOf([...PAIR, 'hp3']));
  });

  test('the removal of a node keeps the QDevice and its port', async () => {
    const nodeIds = [on.nodeIdOf('hp3')];
    await on.hosts.cutPower(['hp3']);
    await until('the loss of hp3', WAIT_MS, () => on.quorate(4) && on.hostOf('hp3').connection.kind !== 'connected');
    await on.hosts.waitUntilWritable(PAIR);
    const procedure = (await on.app.api.planRemoval(on.cluster.id, nodeIds))?.procedure;
    await on.finish(on.app.api.removeNodes(on.cluster.id, nodeIds, true, agreeTo(procedure)), 'done');
    await server.assertVotes(hostsOf(PAIR));
    await on.assertCluster(PAIR, { hasQDevice: true });
  });
});
