/** Tests the page of a guest and the way to its first login, on a lab: a cluster of one node, and a host that is in no cluster. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { agentDirectory } from '../../build/agent-bundle.ts';
import { buildPage } from '../../build/page.ts';
import { HostApp } from '../../electron/host/app.ts';
import { detailsScript, readDetails } from '../../electron/host/drivers/adopted/proxmox/guest-details.ts';
import { NODE_SHELL } from '../../electron/host/inspect/node-shell.ts';
import { serveBrowser, type BrowserServer } from '../../electron/host/web/server.ts';
import { TINY_ROOT, tinyDisk } from '../../electron/lab/guests/tiny-guests.ts';
import { openLab } from '../../electron/lab/open.ts';
import { GuestNodes, whyNoGuests } from '../node/guest-nodes.ts';
import { openPage, project, type OpenPage } from './app.ts';

const SET_UP = `set -eu
ip link add vmbr0 type bridge; ip address add 192.0.2.1/24 dev vmbr0; ip link set vmbr0 up
mkdir -p /var/lib/vz/import /var/lib/vz/template/cache
(set -- /var/tmp/tiny-root; ${TINY_ROOT})
echo root:x:0:0:root:/root:/bin/sh > /var/tmp/tiny-root/etc/passwd
tar -C /var/tmp/tiny-root -cf /var/lib/vz/template/cache/tiny.tar .
echo ${tinyDisk().subarray(0, 1024).toString('base64')} | base64 -d > /var/lib/vz/import/debian-tiny.raw
truncate -s 1M /var/lib/vz/import/debian-tiny.raw
printf 'vzdump: yearly\\n\\tschedule *-01-01 02:30\\n\\tall 1\\n\\tstorage local\\n' > /etc/pve/jobs.cfg`;

describe('the page of a guest', { skip: whyNoGuests }, () => {
  const lab = new GuestNodes();
  const home = mkdtempSync(join(tmpdir(), 'ringmaster-guest-page-'));
  const key = (): string => readFileSync(join(home, '.ssh/id_ed25519.pub'), 'utf8').trim();
  let app: HostApp | undefined;
  let server: BrowserServer | undefined;
  let view: OpenPage;
  before(async () => {
    await lab.formed({ nodes: 1, free: 1 });
    lab.run('pve1', SET_UP);
    mkdirSync(join(home, '.ssh'));
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(home, '.ssh/id_ed25519')]);
    const staticDirectory = await buildPage(project);
    // The app offers the keys of this home.
    process.env['HOME'] = home;
    app = new HostApp({
      settingsDirectory: home,
      knownHostsFile: join(home, 'known_hosts'),
      lab: await openLab(lab.directory),
      bundleDirectory: agentDirectory,
      shell: 'browser',
    });
    server = await serveBrowser(app, { staticDirectory });
    view = await openPage(server.address());
    view.page.setDefaultTimeout(40_000);
    await view.page.getByTestId('node-pve1').waitFor();
  });
  after(async () => {
    await view?.close();
    await server?.close();
    app?.close();
    lab.remove();
    rmSync(home, { recursive: true, force: true });
  });

  const part = (name: string) => view.page.getByTestId('guest-details').getByRole('region', { name, exact: true });
  const dialog = () => view.page.getByRole('dialog');
  const press = (name: string): Promise<void> => dialog().getByRole('button', { name, exact: true }).last().click();
  const fill = (label: string, text: string): Promise<void> => dialog().getByLabel(label, { exact: true }).fill(text);
  const isIn = (state: string): Promise<void> => part('State').getByText(state, { exact: true }).waitFor();
  async function choose(entry: string): Promise<void> {
    await view.page.getByTestId('guest-menu').click();
    await view.page.getByRole('menuitem', { name: entry }).click();
  }
  async function create(name: string, image: string, address: string, disk: string): Promise<void> {
    const { page } = view;
    await page.evaluate("location.hash = '#/guests'");
    await page.getByRole('button', { name: 'Create a guest' }).first().click();
    await fill('Name', name);
    await page.getByTestId('guest-image').selectOption(image);
    await fill('Address', address);
    await view.screenshot(`guest-page/create-${name}`);
    await press('More');
    await fill('Processors', '1');
    await fill('Memory in MiB', '32');
    await fill('Disk in GiB', disk);
    await page.getByTestId('create-guest-ok').click();
    const said = page.getByTestId('first-login').locator('[role=alert], [data-testid=ssh-line]').first();
    assert.match(await said.innerText(), /^ssh /);
  }

  test('a cloud image gets a user, a key and an address, and no login is promised while its port is silent', async () => {
    await create('web', 'local:import/debian-tiny.raw', '192.0.2.40/24', '1');
    assert.equal(await dialog().getByTestId('ssh-line').innerText(), 'ssh debian@192.0.2.40');
    await dialog().getByText('Its SSH port does not answer yet').waitFor();
    await view.screenshot('guest-page/silent');
    assert.ok(lab.run('pve1', 'qm cloudinit dump 100 user').includes(key()));
    await press('Show its page');
    await part('Addresses').getByText('From the settings of cloud-init').waitFor();
    await part('Disks').getByText('local:100/vm-100-disk-0.qcow2').waitFor();
    await part('Network cards').getByText('vmbr0 · virtio').waitFor();
    await part('Backups').getByText('*-01-01 02:30 to local · next on').waitFor();
    await part('High availability').getByText('It is not in HA').waitFor();
    await part('Firewall').getByText('Its firewall is off.').waitFor();
    // The script for Proxmox VE reads the same files.
    const web = { kind: 'vm', node: 'pve1', vmid: 100 } as const;
    const { jobs, login } = readDetails(web, lab.run('pve1', `${NODE_SHELL}\n${detailsScript(web)}`));
    assert.deepEqual([login?.address, jobs[0]?.id], ['192.0.2.40', 'yearly']);
    await view.page.locator('[data-testid="guest-screen"][data-connected="true"]').waitFor();
  });

  test('a snapshot is taken, a rollback undoes a change that waits, and the snapshot is deleted', async () => {
    await part('Snapshots').getByRole('button', { name: 'Take a snapshot…' }).click();
    await fill('Name', 'clean');
    await fill('Description', 'Before the <upgrade>');
    await press('Take the snapshot');
    await part('Snapshots').getByText('parent of the present state').waitFor();
    await isIn('Running');
    lab.run('pve1', 'qm set 100 --memory 48');
    await part('Changes that wait for a restart').getByText('Until then: 32').waitFor();
    await view.screenshot('guest-page/machine');
    await part('Snapshots').getByRole('button', { name: 'Roll back…' }).click();
    await dialog().getByRole('switch').click();
    await press('Roll back');
    await isIn('Off');
    assert.match(lab.run('pve1', 'qm config 100'), /^memory: 32$/m);
    await part('Snapshots').getByRole('button', { name: 'Delete clean…' }).click();
    await press('Delete');
    await part('Snapshots').getByText('It has no snapshot.').waitFor();
    await isIn('Off');
  });

  test('a guest becomes a template, and its linked clone gets its own address and a larger disk', async () => {
    await choose('Convert to a template…');
    await press('Convert');
    await isIn('Template');
    await create('debian2', '100', '192.0.2.41/24', '2');
    assert.match(await dialog().getByTestId('ssh-line').innerText(), /@192\.0\.2\.41$/);
    await press('Show its page');
    await part('State').getByText('It is a linked clone of template 100.').waitFor();
    await part('Disks').getByText('2.0 GiB').waitFor();
    await part('Disks').getByRole('button', { name: 'Enlarge…' }).click();
    await fill('GiB to add', '1');
    await press('Enlarge');
    await part('Disks').getByText('3.0 GiB').waitFor();
    assert.equal(await part('Changes that wait for a restart').count(), 0);
    lab.run('pve1', 'qm stop 101');
  });

  test('a container reports its address, and the dialog says when sshd answers there', async () => {
    await create('dns', 'local:vztmpl/tiny.tar', '192.0.2.42/24', '1');
    await dialog().getByText('Its SSH port does not answer yet').waitFor();
    // The tiny container has no programs for its network, so those of the node run there.
    const inside = `nsenter --net --target "$(lxc-info -P /run/ringmaster/containers -n 102 -pH)"`;
    lab.run(
      'pve1',
      `${inside} ip address replace 192.0.2.42/24 dev eth0 && ${inside} ip link set eth0 up &&
      ssh-keygen -q -t ed25519 -N '' -f /var/tmp/guest-key &&
      ${inside} /usr/sbin/sshd -f /dev/null -h /var/tmp/guest-key -o PidFile=/var/tmp/guest-sshd.pid`,
    );
    await dialog().getByText('Its SSH port answers, as seen from pve1.').waitFor();
    lab.run('pve1', 'kill "$(cat /var/tmp/guest-sshd.pid)"');
    assert.equal(await dialog().getByTestId('ssh-line').innerText(), 'ssh root@192.0.2.42');
    await view.screenshot('guest-page/answers');
    await press('Show its page');
    await part('Addresses').getByText('From the container.').waitFor();
    await view.page.emulateMedia({ colorScheme: 'light' });
    await view.screenshot('guest-page/container-light');
  });

  test('a guest of a host in no cluster is listed, and is backed up, cloned and started on its own page', async () => {
    const { complaints, page } = view;
    lab.makeContainer('spare1', 100);
    await page.evaluate("location.hash = '#/guests'");
    const name = page.getByTestId('host-guests-spare1').getByRole('button', { name: 'tiny100', exact: true });
    await name.waitFor();
    await view.screenshot('guest-page/list-light');
    await name.click();
    await page.reload();
    await part('Backups').getByRole('button', { name: 'Back up…' }).click();
    await press('Back up');
    await part('Backups').getByText('local:backup/vzdump-lxc-100-').waitFor();
    await isIn('Off');
    await choose('Clone…');
    await fill('Name', 'copy');
    await press('Clone');
    await page.getByText('copy is on spare1.').first().waitFor();
    await page.getByRole('button', { name: 'Start', exact: true }).click();
    await isIn('Running');
    assert.equal(lab.run('spare1', 'pct status 100'), 'status: running\n');
    assert.equal(await part('High availability').count(), 0);
    await view.screenshot('guest-page/on-a-host-light');
    assert.deepEqual(complaints, []);
  });
});
