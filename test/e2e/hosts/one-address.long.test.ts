/**
 * One node of a real cluster is added as a host, by password. The app offers the others, of which pve3 lets in only the nodes, and the
 * editor knows their machines.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { buildPage } from '../../../build/page.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { serveBrowser } from '../../../electron/host/web/server.ts';
import { LabNodes, until, whyNoLab } from '../../node/lab-nodes.ts';
import { openPage, project, type OpenPage } from '../app.ts';

const PASSWORD = 'the same on all';
const WAIT = { timeout: 60_000 };
const RESTART_SSHD = `kill -HUP $(ss -Htlnp 'sport = :22' | sed 's/.*pid=\\([0-9]*\\).*/\\1/' | sort -u)`;

describe('one address gives the whole cluster', { skip: whyNoLab }, () => {
  const lab = new LabNodes();
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-one-address-'));
  const open = (): HostApp =>
    new HostApp({
      settingsDirectory: home,
      knownHostsFile: join(home, 'known_hosts'),
      lab: null,
      bundleDirectory: home,
      shell: 'browser',
    });
  let app = open();
  let server: Awaited<ReturnType<typeof serveBrowser>>;
  let view: OpenPage;
  let network = '';

  const hosts = () => app.snapshot().hosts;
  const state = (): string => JSON.stringify(hosts().map(({ connection }) => connection));
  const clusterId = (): string => app.snapshot().clusters[0]?.id ?? assert.fail('no cluster');
  const allAnswer = () =>
    until('three agents', 60_000, () => hosts().filter(({ agent }) => agent.kind === 'running').length === 3, state);
  const givePassword = async (index: number): Promise<void> => {
    const asked = await until('the question', 60_000, () => {
      const { id = '', connection } = hosts()[index] ?? {};
      return connection?.kind === 'needs-credentials' && { id, question: connection.question };
    });
    await app.api.giveSecret(asked.id, asked.question, PASSWORD, false);
  };

  before(async () => {
    const { nodes } = await lab.formed();
    network = nodes[0]?.address.replace(/\.\d+$/, '') ?? '';
    for (const { name } of nodes) {
      lab.run(
        name,
        `usermod -p "$(openssl passwd -6 '${PASSWORD}')" root
         sed -i 's/^PermitRootLogin.*/PermitRootLogin yes/; s/^PasswordAuthentication no/PasswordAuthentication yes/' /etc/ssh/sshd_config
         ${RESTART_SSHD}`,
      );
    }
    lab.run(
      'pve3',
      `nft add table inet private; nft 'add chain inet private in { type filter hook input priority 0; }'
       nft add rule inet private in ip saddr ${network}.254 tcp dport 22 drop`,
    );
    server = await serveBrowser(app, { staticDirectory: await buildPage(project) });
    const { id } = await app.api.addHost({
      name: '',
      address: `${network}.1`,
      port: 22,
      user: 'root',
      identityFile: null,
    });
    const fingerprint = await until('the key', 60_000, () => {
      const connection = hosts()[0]?.connection;
      return connection?.kind === 'unknown-key' && connection.fingerprint;
    });
    await app.api.approveKey(id, fingerprint);
    await givePassword(0);
    await until('the cluster', 60_000, () => app.snapshot().clusters.length === 1, state);
    view = await openPage(server.address());
  });
  after(async () => {
    await view?.close();
    await server?.close();
    app.close();
    lab.remove();
    rmSync(home, { recursive: true, force: true });
  });

  const goTo = (name: string): Promise<void> => view.page.getByRole('navigation').getByRole('link', { name }).click();

  test('the pages say which nodes were not asked, and the upgrade does not advise to remove them', async () => {
    for (const name of ['Timeline', 'Hosts', 'Topology']) {
      await goTo(name);
      await view.page.getByTestId('unasked').getByText('is not connected to pve2 and pve3').waitFor(WAIT);
      assert.doesNotMatch(await view.page.locator('main').innerText(), /\b(from|of) all nodes/);
    }
    await view.screenshot('o1-unasked');
    await assert.rejects(app.api.upgradeAgents(clusterId()), /does not include pve2, pve3\. Add the other nodes/);
  });

  test('the editor, the plan and the command name a mistyped address of a node that is no host', async () => {
    const { page } = view;
    const words = `ring0_addr ${network}.33 is not assigned to any interface of pve3.`;
    await goTo('Configuration');
    await page.getByTestId('form-tab').click();
    await page
      .getByTestId('form-node-3')
      .getByLabel(/on link 0/)
      .fill(`${network}.33`);
    await page.getByText(words).first().waitFor(WAIT);
    assert.ok(await page.getByTestId('apply').isDisabled());
    await view.screenshot('o2-mistyped');
    await page.getByTestId('edit-tab').click();
    await page.getByRole('button', { name: `Change to ${network}.3` }).click();
    await page.getByText(/No problems found|No errors or warnings/).waitFor(WAIT);

    const { file } = await app.api.openConf(clusterId());
    const typo = file.text.replace(`${network}.3\n`, `${network}.33\n`);
    await assert.rejects(app.api.planConf(clusterId(), typo, file.digest), (error: Error) =>
      error.message.includes(words),
    );
    const moved = `sed 's/[.]3$/.33/; s/config_version: .*/config_version: 90/' /etc/pve/corosync.conf > /root/new.conf`;
    // The app runs in this process. If a command blocked it for three seconds, it would take every agent for silent.
    const applied = await lab.begin('pve2', `${moved}; pvecm conf apply /root/new.conf --yes`).ended;
    assert.ok(applied.err.includes(words));
    await lab.atOnce({ pve2: 'cp /root/new.conf /etc/pve/new && mv /etc/pve/new /etc/pve/corosync.conf' });
    await until(
      'the refusal',
      60_000,
      async () => (await app.api.confHistory(clusterId()))[0]?.reason.includes(words) === true,
    );
  });

  test('the plan names a port in use and a missing key file, as the nodes tell them', async () => {
    const { file } = await app.api.openConf(clusterId());
    const plan = (from: string, to: string) => app.api.planConf(clusterId(), file.text.replace(from, to), file.digest);
    const listen = '$socket = IO::Socket::INET->new(LocalPort => 5600, Proto => "udp"); sleep 60';
    const { child } = lab.begin('pve2', `exec perl -MIO::Socket::INET -e '${listen}'`);
    await until('the socket', 20_000, () => lab.run('pve2', 'ss -Huan').includes(':5600 '));
    await assert.rejects(
      plan('linknumber: 0', 'linknumber: 0\n    mcastport: 5600'),
      /UDP port 5600 of link 0 is in use on pve2/,
    );
    child.kill();
    for (const name of ['pve1', 'pve2']) lab.run(name, 'cp /etc/corosync/authkey /etc/corosync/other');
    await assert.rejects(
      plan('totem {', 'totem {\n  keyfile: /etc/corosync/other'),
      /pve3: The key file \S+ does not exist/,
    );
    assert.equal(lab.run('pve1', 'ls /etc/pve/ringmaster/plans'), '');
  });

  test('a node with another key than the cluster knows is refused', async () => {
    const key = '/etc/ssh/ssh_host_ed25519_key';
    lab.run(
      'pve2',
      `cp -p ${key} /root/key; ssh-keygen -q -t ed25519 -N '' -f /root/other; cp /root/other ${key}; mv ${key}.pub /root/; ${RESTART_SSHD}`,
    );
    await view.page.getByTestId('unasked').getByRole('button', { name: 'Connect…' }).click();
    await view.page.getByTestId('other-node-pve2').getByText('Wrong host key').waitFor(WAIT);
    await view.screenshot('o3-wrong-key');
    await assert.rejects(app.api.addOtherNodes(clusterId(), [3, 2]), /host key of pve2 differs/);
    assert.equal(hosts().length, 1);
    lab.run('pve2', `cp /root/key ${key}; mv /root/ssh_host_ed25519_key.pub /etc/ssh/; ${RESTART_SSHD}`);
  });

  test('one step adds the others with the same password, pve3 through pve1', async () => {
    const { page } = view;
    await page.getByRole('button', { name: 'Try again' }).click();
    await page.getByTestId('other-node-pve2').getByText('Key confirmed by the cluster').waitFor(WAIT);
    assert.match(await page.getByTestId('other-node-pve3').innerText(), /through pve1\s+Key confirmed by the cluster/);
    await page.emulateMedia({ colorScheme: 'light' });
    await view.screenshot('o4-offer');
    await page.getByTestId('add-other-nodes').click();
    await allAnswer();
    assert.deepEqual(
      hosts().map(({ host }) => host.jump),
      [undefined, undefined, `root@${network}.1:22`],
    );
    await page.getByTestId('unasked').waitFor({ state: 'detached', ...WAIT });
    assert.deepEqual(view.complaints, []);
  });

  test('after a restart of the app, the node behind the first is reached again', async () => {
    app.close();
    app = open();
    for (const index of [0, 1]) await givePassword(index);
    await until('the question of pve3 itself', 60_000, () => state().includes(`"root@${network}.3"`), state);
    await givePassword(2);
    await allAnswer();
  });
});
