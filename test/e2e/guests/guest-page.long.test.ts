/** Tests the page of a guest the way to its first login and the daily work on it, on a lab: a cluster of one node, and a host that is in no cluster. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { agentDirectory } from '../../../build/agent-bundle.ts';
import { buildPage } from '../../../build/page.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { detailsScript, readDetails } from '../../../electron/host/drivers/proxmox/guest-details.ts';
import { LIST_CARDS, withAddresses } from '../../../electron/host/drivers/proxmox/guests.ts';
import { NODE_SHELL } from '../../../electron/host/node-scripts/scripts.ts';
import { serveBrowser, type BrowserServer } from '../../../electron/host/web/server.ts';
import { TINY_ROOT, tinyDisk } from '../../../electron/lab/guests/tiny-guests.ts';
import { openLab } from '../../../electron/lab/open.ts';
import { GuestNodes, whyNoGuests } from '../../node/guest-nodes.ts';
import { until } from '../../node/lab-nodes.ts';
import { openPage, project, type OpenPage } from '../app.ts';
import { inventedGuest } from '../invented-guests.ts';

const SET_UP = `set -eu
ip link add vmbr0 type bridge; ip address add 192.0.2.1/24 dev vmbr0; ip link set vmbr0 up
mkdir -p /var/lib/vz/import /var/lib/vz/template/cache
(set -- /var/tmp/tiny-root; ${TINY_ROOT})
echo root:x:0:0:root:/root:/bin/sh > /var/tmp/tiny-root/etc/passwd
echo 'root:*:1::::::' > /var/tmp/tiny-root/etc/shadow
cp /usr/bin/perl /var/tmp/perl
printf '#!/bin/sh\\necho "$*" >> /var/log/perl-arguments\\nexec /var/tmp/perl "$@"\\n' > /var/tmp/noting-perl
chmod +x /var/tmp/noting-perl && mount --bind /var/tmp/noting-perl /usr/bin/perl
tar -C /var/tmp/tiny-root -cf /var/lib/vz/template/cache/tiny.tar .
echo ${tinyDisk().subarray(0, 1024).toString('base64')} | base64 -d > /var/lib/vz/import/debian-tiny.raw
truncate -s 1M /var/lib/vz/import/debian-tiny.raw
printf 'vzdump: yearly\\n\\tschedule *-01-01 02:30\\n\\tall 1\\n\\tstorage local\\n' > /etc/pve/jobs.cfg`;

/** An option could not hold it, because it begins with a dash and ends with a space. */
const PASSWORD = '-correct h0rse #1 ';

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
  const click = (name: string, button: string): Promise<void> =>
    part(name).getByRole('button', { name: button, exact: true }).click();
  async function chooseFor(name: string, slot: string, entry: string): Promise<void> {
    await click(name, `Actions for ${slot}`);
    await view.page.getByRole('menuitem', { name: entry }).click();
  }
  const config = (vmid: number): string => lab.run('pve1', `cat /etc/pve/nodes/pve1/*/${vmid}.conf`);
  /** Waits for the operation that the dialog has started. */
  async function ended(): Promise<string | null> {
    await dialog().waitFor({ state: 'detached' });
    await until(
      'the operation',
      60_000,
      () => app?.snapshot().operations.every(({ state }) => state !== 'running') === true,
    );
    return app?.snapshot().operations.toSorted((a, b) => b.startedMs - a.startedMs)[0]?.error ?? null;
  }
  async function submit(button: string): Promise<void> {
    await press(button);
    assert.equal(await ended(), null);
  }
  function assertPassword(hash: string): void {
    const made = execFileSync('openssl', ['passwd', '-6', '-salt', hash.split('$')[2] ?? '', '-stdin'], {
      input: PASSWORD,
    });
    assert.equal(hash, made.toString().trim());
  }
  async function create(name: string, image: string, address: string, disk: string): Promise<void> {
    const { page } = view;
    await page.evaluate("location.hash = '#/guests'");
    await page.getByRole('button', { name: 'Create a guest' }).first().click();
    await fill('Name', name);
    await page.getByTestId('guest-image').selectOption(image);
    await fill('Address', address);
    await fill('Password', PASSWORD);
    await fill('Confirm password', PASSWORD);
    await fill('DNS servers', '192.0.2.53');
    await view.screenshot(`guest-page/create-${name}`);
    await press('Advanced');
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
    await dialog().getByText('SSH port is not reachable yet').waitFor();
    await view.screenshot('guest-page/silent');
    assert.ok(lab.run('pve1', 'qm cloudinit dump 100 user').includes(key()));
    assertPassword(/^cipassword: (.*)$/m.exec(config(100))?.[1] ?? '');
    assert.match(lab.run('pve1', 'qm cloudinit dump 100 network'), /nameserver\s+address:\s+- '192\.0\.2\.53'/);
    await press('Open guest page');
    await part('Addresses').getByText('From the cloud-init settings').waitFor();
    await part('Disks').getByText('local:100/vm-100-disk-0.qcow2').waitFor();
    await part('Network interfaces').getByText('vmbr0 · virtio').waitFor();
    await part('Backups').getByText('*-01-01 02:30 to local · next run').waitFor();
    await part('High availability').getByText('Not managed by HA').waitFor();
    await part('Firewall').getByText('The guest firewall is off.').waitFor();
    // The script for Proxmox VE reads the same files.
    const web = { kind: 'vm', node: 'pve1', vmid: 100 } as const;
    const { jobs, login } = readDetails(web, lab.run('pve1', `${NODE_SHELL}\n${detailsScript(web)}`));
    assert.deepEqual([login?.address, jobs[0]?.id], ['192.0.2.40', 'yearly']);
    const [listed] = withAddresses([inventedGuest(100)], lab.run('pve1', `${NODE_SHELL}\n${LIST_CARDS}`));
    assert.equal(listed?.address?.address, '192.0.2.40');
    await view.page.locator('[data-testid="guest-screen"][data-connected="true"]').waitFor();
  });

  test('a snapshot is taken, a rollback undoes a change that waits, and the snapshot is deleted', async () => {
    await part('Snapshots').getByRole('button', { name: 'Take a snapshot…' }).click();
    await fill('Name', 'clean');
    await fill('Description', 'Before the <upgrade>');
    await press('Take snapshot');
    await part('Snapshots').getByText('parent of the current state').waitFor();
    await isIn('Running');
    lab.run('pve1', 'qm set 100 --memory 48');
    await part('Pending changes').getByText('Current: 32').waitFor();
    await view.screenshot('guest-page/machine');
    await part('Snapshots').getByRole('button', { name: 'Roll back…' }).click();
    await dialog().getByRole('switch').click();
    await press('Roll back');
    await isIn('Stopped');
    assert.match(lab.run('pve1', 'qm config 100'), /^memory: 32$/m);
    await part('Snapshots').getByRole('button', { name: 'Delete clean…' }).click();
    await press('Delete');
    await part('Snapshots').getByText('No snapshots.').waitFor();
    await isIn('Stopped');
  });

  test('a guest becomes a template, and its linked clone gets its own address and a larger disk', async () => {
    await choose('Convert to a template…');
    await press('Convert');
    await isIn('Template');
    await create('debian2', '100', '192.0.2.41/24', '2');
    assert.match(await dialog().getByTestId('ssh-line').innerText(), /@192\.0\.2\.41$/);
    await press('Open guest page');
    assertPassword(/^cipassword: (.*)$/m.exec(config(101))?.[1] ?? '');
    await part('State').getByText('Linked clone of template 100.').waitFor();
    await part('Disks').getByText('2.0 GiB').waitFor();
    await part('Disks').getByRole('button', { name: 'Resize…' }).click();
    await fill('Size increment in GiB', '1');
    await press('Resize');
    await part('Disks').getByText('3.0 GiB').waitFor();
    assert.equal(await part('Pending changes').count(), 0);
  });

  test('a disk, a card, processors and memory wait for the reboot, and the machine has them after it', async () => {
    await click('Disks', 'Add a disk…');
    await fill('Size in GiB', '1');
    await dialog().getByLabel('Storage').waitFor();
    await view.screenshot('guest-page/add-disk');
    await submit('Add disk');
    // The running machine does not have this disk yet.
    assert.match(
      lab.run('pve1', 'qm resize 101 scsi1 +1G && qemu-img info /var/lib/vz/images/101/vm-101-disk-1.qcow2'),
      /virtual size: 2 GiB/,
    );
    await click('Network interfaces', 'Add an interface…');
    await fill('IPv4 address', '192.0.2.51/24');
    await dialog().getByLabel('Model').selectOption('e1000');
    await view.screenshot('guest-page/add-card');
    await submit('Add interface');
    await click('CPU and memory', 'Edit…');
    await fill('Processors', '2');
    await fill('Memory in MiB', '48');
    await submit('Save');
    const waiting = part('Pending changes');
    await waiting.getByText('Current: 32 MiB').waitFor();
    await part('CPU and memory').getByText('1 processor').waitFor();
    await view.screenshot('guest-page/waiting');
    const machine = (): string => lab.run('pve1', 'virsh dumpxml vm-101');
    assert.doesNotMatch(machine(), /vm-101-disk-1|e1000/);
    await click('Pending changes', 'Reboot…');
    await submit('Reboot');
    await waiting.waitFor({ state: 'detached' });
    for (const piece of [/vm-101-disk-1\.qcow2/, /type='e1000'/, />2<\/vcpu>/, />49152<\/memory>/])
      assert.match(machine(), piece);

    // Somebody takes the free slot while the dialog is open.
    await click('Disks', 'Add a disk…');
    lab.run('pve1', 'qm set 101 --scsi2 local:0.01,format=raw');
    await press('Add disk');
    assert.match((await ended()) ?? '', /detected modified configuration/);
    assert.doesNotMatch(config(101), /unused/);
  });

  test('a raw disk disables the snapshot with a remedy, and the remedy works', async () => {
    const { page } = view;
    await part('Snapshots').getByText('scsi2 is a raw disk, and only qcow2 supports snapshots. Convert it').waitFor();
    assert.ok(await part('Snapshots').getByRole('button', { name: 'Take a snapshot…' }).isDisabled());
    assert.match(lab.on('pve1', 'qm snapshot 101 tried').err, /scsi2 .* is a raw disk/);
    await click('Disks', 'Actions for scsi2');
    await page.getByRole('menuitem', { name: /Convert to qcow2.*Shut it down first/, disabled: true }).waitFor();
    await view.screenshot('guest-page/raw-disk');
    await page.keyboard.press('Escape');
    await page.getByTestId('power-shutdown').click();
    await submit('Shut down');
    await isIn('Stopped');
    lab.run('pve1', 'printf its-data | dd of=/var/lib/vz/images/101/vm-101-disk-2.raw conv=notrunc status=none');
    await chooseFor('Disks', 'scsi2', 'Convert to qcow2…');
    await submit('Convert');
    lab.run('pve1', 'cd /var/lib/vz/images/101 && qemu-img compare vm-101-disk-2.raw vm-101-disk-3.qcow2');
    await chooseFor('Disks', 'unused0', 'Delete…');
    await fill('Type unused0 to confirm', 'unused0');
    await submit('Delete');
    assert.doesNotMatch(lab.run('pve1', 'ls /var/lib/vz/images/101'), /\.raw/);
    await chooseFor('Network interfaces', 'net1', 'Remove…');
    await submit('Remove');
    assert.doesNotMatch(config(101), /net1|ipconfig1/);
    await click('Snapshots', 'Take a snapshot…');
    await fill('Name', 'now');
    await submit('Take snapshot');
  });

  test('a container reports its address, and the dialog says when sshd answers there', async () => {
    await create('dns', 'local:vztmpl/tiny.tar', '192.0.2.42/24', '1');
    await dialog().getByText('SSH port is not reachable yet').waitFor();
    // The tiny container has no programs for its network, so those of the node run there.
    const inside = `nsenter --net --target "$(lxc-info -P /run/ringmaster/containers -n 102 -pH)"`;
    lab.run(
      'pve1',
      `${inside} ip address replace 192.0.2.42/24 dev eth0 && ${inside} ip link set eth0 up &&
      ssh-keygen -q -t ed25519 -N '' -f /var/tmp/guest-key &&
      ${inside} /usr/sbin/sshd -f /dev/null -h /var/tmp/guest-key -o PidFile=/var/tmp/guest-sshd.pid`,
    );
    await dialog().getByText('SSH port is reachable from pve1.').waitFor();
    lab.run('pve1', 'kill "$(cat /var/tmp/guest-sshd.pid)"');
    assert.equal(await dialog().getByTestId('ssh-line').innerText(), 'ssh root@192.0.2.42');
    await view.screenshot('guest-page/answers');
    await press('Open guest page');
    await part('Addresses').getByText('From the container.').waitFor();
    await view.page.emulateMedia({ colorScheme: 'light' });
    await view.screenshot('guest-page/container-light');
  });

  test('a container gets a disk at its reboot, and no log, task or command line has had a password', async () => {
    const { page } = view;
    await click('Disks', 'Add a disk…');
    await fill('Size in GiB', '1');
    await fill('Path in the container', '/srv/data');
    await submit('Add disk');
    await page.evaluate("location.hash = '#/guests'");
    await page.getByTestId('guest-102').getByText('192.0.2.42').waitFor();
    await page.getByRole('button', { name: 'Reboot dns' }).click();
    await submit('Reboot');
    const inside = '/proc/$(lxc-info -P /run/ringmaster/containers -n 102 -pH)';
    assert.match(lab.run('pve1', `cat ${inside}/mounts`), / \/srv\/data ext4 /);
    assert.match(lab.run('pve1', `cat ${inside}/root/etc/resolv.conf`), /^nameserver 192\.0\.2\.53$/m);
    assertPassword(lab.run('pve1', `cat ${inside}/root/etc/shadow`).split(':')[1] ?? '');
    assert.match(lab.run('pve1', 'cat /var/log/perl-arguments'), /crypt/);
    const places = '/var/log /var/lib/ringmaster /etc/pve/nodes /etc/pve/ringmaster /run/ringmaster';
    assert.equal(lab.on('pve1', `grep -rlsF -D skip h0rse ${places}`).out, '');
    assert.equal(spawnSync('grep', ['-rlF', 'h0rse', home]).status, 1);
    assert.doesNotMatch(
      JSON.stringify([app?.snapshot(), await app?.api.tasks({ most: 500 }), await app?.api.eventLog()]),
      /h0rse/,
    );
  });

  test('a backup job from the form runs on the node, and is switched off and removed', async () => {
    const { page } = view;
    const before = lab.run('pve1', 'cat /etc/pve/jobs.cfg');
    await page.getByTestId('view-backups').click();
    await page.getByRole('button', { name: 'Add a job…' }).click();
    await fill('Name', 'often');
    await dialog().getByLabel('Guests', { exact: true }).selectOption('chosen');
    await dialog().getByRole('checkbox', { name: 'dns' }).check();
    await fill('Keep last', '1');
    await view.screenshot('guest-page/job-light');
    await dialog().getByLabel('Days').selectOption('other');
    await fill('Schedule', '*:*:0/15');
    await press('Add job');
    await page.getByTestId('job-often').getByText('Last 1').waitFor();
    await until('the backup', 90_000, () => lab.on('pve1', 'ls /var/lib/vz/dump/vzdump-lxc-102-*.tar.zst').code === 0);
    await page.getByRole('switch', { name: 'Enable often' }).click();
    await page.getByRole('switch', { name: 'Enable often', checked: false }).waitFor();
    assert.match(lab.run('pve1', 'cat /etc/pve/jobs.cfg'), /^\tenabled 0$/m);
    await view.screenshot('guest-page/jobs-light');
    await page.getByRole('button', { name: 'Remove often…' }).click();
    await press('Remove');
    await page.getByTestId('job-often').waitFor({ state: 'detached' });
    assert.equal(lab.run('pve1', 'cat /etc/pve/jobs.cfg'), before);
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
    await isIn('Stopped');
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
