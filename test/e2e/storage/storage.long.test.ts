/** Tests pvesm and the page Storage on real nodes: shared storage and its proof, images, a full disk, and a server that stops. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { quote } from '../../../agent/core/shell-word.ts';
import { agentDirectory } from '../../../build/agent-bundle.ts';
import { buildPage } from '../../../build/page.ts';
import { HostApp } from '../../../electron/host/app.ts';
import { serveBrowser } from '../../../electron/host/web/server.ts';
import { openLab } from '../../../electron/lab/open.ts';
import { GuestNodes, whyNoGuests } from '../../node/guest-nodes.ts';
import { until } from '../../node/lab-nodes.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage, project } from '../app.ts';

const whyNot = whyNoGuests || (!existsSync('/usr/bin/bindfs') && "Debian's package bindfs is not installed");
const SERVER = 'http://127.0.0.1:8080';
const IMAGE = 'images/cloud/trixie/latest/debian-13-genericcloud-amd64.qcow2';

/** Serves its folder. With `?shrink` it first makes a disk too small, and slow.iso never ends. */
const WEB_SERVER = `import http.server as h, os, time
class Handler(h.SimpleHTTPRequestHandler):
  def do_GET(s):
    if s.path.endswith('?shrink'): os.system('mount -o remount,size=1M /var/tmp/small')
    if s.path != '/slow.iso': return super().do_GET()
    s.send_response(200); s.send_header('content-length', 102400); s.end_headers(); s.wfile.write(bytes(20000))
    for _ in range(600): s.wfile.write(b'a'); time.sleep(0.5)
h.ThreadingHTTPServer(('127.0.0.1', 8080), Handler).serve_forever()`;

describe('pvesm and the page Storage', { skip: whyNot }, () => {
  const lab = new GuestNodes();
  const shared = join(lab.directory, 'shared');
  const run = (script: string): string => lab.run('pve1', script);
  const refused = (script: string, reason: RegExp): void => {
    const { code, err } = lab.on('pve1', script);
    assert.equal(code, 255, err);
    assert.match(err, reason);
  };
  const share = (node: string): string =>
    lab.run(
      node,
      `mkdir -p /run/base /var/lib/shared && mount --bind / /run/base && mount --bind '/run/base${shared}' /var/lib/shared && umount /run/base`,
    );

  before(async () => {
    await lab.formed();
    mkdirSync(shared);
    for (const node of ['pve1', 'pve2']) share(node);
    run(`mkdir -p /var/tmp/web/$(dirname ${IMAGE}) && cd /var/tmp/web && qemu-img create -q -f qcow2 ${IMAGE} 8M
      cd $(dirname ${IMAGE}) && sha512sum *.qcow2 > SHA512SUMS && truncate -s 20M /var/tmp/web/large.iso
      cd /var/tmp/web; setsid python3 -c "${WEB_SERVER}" > /dev/null 2>&1 < /dev/null &`);
    await until('the web server', 30_000, () => run('ss -Hltn sport = 8080') !== '');
  });
  after(() => lab.remove());

  test('a storage is added as shared only when all its nodes see a file of the first', () => {
    const add = 'pvesm add dir common --path /var/lib/shared --shared 1';
    refused(add, /is not shared: pve3 does not see a file that pve1 wrote .* Nothing was changed/);
    assert.match(run(`test ! -e /etc/pve/storage.cfg && ${add} --nodes pve1,pve2`), /is shared: pve2 sees a file/);
    assert.deepEqual(readdirSync(shared), []);
  });

  test('a usual image is downloaded, imported by its name, and listed', () => {
    assert.match(
      run(`pvesm download local debian-13 --mirror ${SERVER}`),
      /checksum verified\n.*local:import\/debian-13/,
    );
    run('qm create 100 --memory 16 --scsi0 common:0,import-from=local:import/debian-13.qcow2');
    assert.match(run('pvesm list common'), /^common:100\/vm-100-disk-0.qcow2 qcow2 +images +8388608 100$/m);
    refused('pvesm remove common', /guest 100 uses it/);
  });

  test('neither a migration nor HA relies on a node that has only an old copy', () => {
    lab.run(
      'pve2',
      'cp -a /var/lib/shared /var/tmp/old && umount /var/lib/shared && cp -a /var/tmp/old/. /var/lib/shared',
    );
    refused('qm migrate 100 pve2', /is not shared: pve2 does not see .* The guest remains on pve1/);
    const { code, err, out } = lab.on('pve1', 'pvecm ha add 100 --plan');
    assert.notEqual(code, 0);
    assert.match((out + err).replace(/\s+/g, ' '), /the storage common is not shared/);
    share('pve2');
    run('qm migrate 100 pve2');
  });

  test('a download to a disk that is full, or fills up meanwhile, leaves nothing', () => {
    run('mkdir /var/tmp/small && mount -t tmpfs -o size=70M tmpfs /var/tmp/small');
    run('pvesm add dir small --path /var/tmp/small');
    refused(`pvesm download-url small --content iso --url ${SERVER}/large.iso`, /no space left on the storage small/);
    run('mount -o remount,size=200M /var/tmp/small');
    refused(`pvesm download-url small --content iso --url '${SERVER}/large.iso?shrink'`, /No space left on device/);
    assert.equal(
      run('find /var/tmp/small -type f; touch /var/tmp/small/kept; pvesm remove small > /dev/null; ls /var/tmp/small'),
      'kept\ntemplate\n',
    );
  });

  test('the page shows the storages, changes them, and fetches images', async (t) => {
    const settingsDirectory = join(lab.directory, 'settings');
    const app = new HostApp({
      settingsDirectory,
      knownHostsFile: join(settingsDirectory, 'known_hosts'),
      lab: await openLab(lab.directory),
      bundleDirectory: agentDirectory,
      shell: 'browser',
    });
    const server = await serveBrowser(app, { staticDirectory: await buildPage(project) });
    const { close, complaints, page, screenshot } = await openPage(server.address());
    t.after(async () => {
      await close();
      await server.close();
      app.close();
    });
    page.setDefaultTimeout(90_000);
    const dialog = page.getByRole('dialog');
    const card = (id: string) => page.getByTestId(`storage-${id}`);
    const press = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click();
    const field = (label: string) => dialog.getByLabel(label, { exact: true });
    const choose = async (id: string, name: string): Promise<void> => {
      await press(`Actions for ${id}`);
      await page.getByRole('menuitem', { name }).click();
    };
    await until('three hosts', 90_000, () => app.snapshot().hosts.filter(({ report }) => report !== null).length === 3);
    await page.getByRole('navigation').getByRole('link', { name: 'Storage' }).click();
    await card('common').getByText('Shared, verified').waitFor();
    await card('common').getByRole('button', { name: 'pve1, pve2' }).click();
    await card('common').getByText('common:100/vm-100-disk-0.qcow2').waitFor();

    await press('Add storage…');
    await field('Name').fill('data');
    await field('Directory').fill('/var/tmp/data');
    await dialog.getByRole('switch', { name: 'Shared between nodes' }).click();
    await press('Add');
    await dialog.getByText('pve2, pve3 do not see a file').waitFor();
    await screenshot('storage-add');
    await dialog.getByRole('switch', { name: 'Shared between nodes' }).click();
    await press('Add');
    await choose('data', 'Edit…');
    await field('Backups').uncheck();
    await press('Save');
    await dialog.waitFor({ state: 'detached' });
    assert.match(run('cat /etc/pve/storage.cfg'), /dir: data\n\tpath \/var\/tmp\/data\n\tcontent (?!.*backup)images/);

    await card('data').getByRole('button', { name: 'pve1' }).click();
    const addImage = async (from: string): Promise<void> => {
      await press('Add an image…');
      await field('Source').selectOption(from);
      await field('Target storage').selectOption('data pve1');
    };
    await addImage('computer');
    await field('File').setInputFiles({
      name: 'own.tar.zst',
      mimeType: 'application/zstd',
      buffer: Buffer.from('root'),
    });
    await press('Upload');
    await card('data').getByText('data:vztmpl/own.tar.zst').waitFor();
    await addImage('url');
    await field('URL').fill(`${SERVER}/${IMAGE}`);
    await field('Checksum').fill(run(`cat /var/tmp/web/$(dirname ${IMAGE})/SHA512SUMS`));
    await screenshot('storage-image');
    await press('Download');
    await card('data').getByText('data:import/debian-13-genericcloud-amd64.qcow2').waitFor();
    await screenshot('storage-healthy');
    assert.deepEqual(await accessibilityProblems(page), []);

    await addImage('url');
    await field('URL').fill(`${SERVER}/slow.iso`);
    await press('Download');
    await page
      .getByTestId('download')
      .getByText(/% of 100 KiB/)
      .waitFor();
    lab.run('pve2', 'umount /var/lib/shared');
    await choose('common', 'Verify shared access');
    await card('common').getByText('pve2 does not see a file').waitFor();
    await page.emulateMedia({ colorScheme: 'light' });
    await screenshot('storage-not-shared');
    await page.getByTestId('download').getByRole('button', { name: 'Cancel' }).click();
    await page.getByTestId('download').waitFor({ state: 'detached' });
    assert.equal(run('ls -A /var/tmp/data/template/iso'), '');

    await choose('data', 'Remove…');
    await press('Remove');
    await card('data').waitFor({ state: 'detached' });
    assert.equal(run('cat /var/tmp/data/template/cache/own.tar.zst'), 'root');
    assert.deepEqual(complaints, []);
  });

  test('NFS is mounted on its nodes before it is added', () => {
    // The kernel has no client for NFS. This program takes the arguments of mount.nfs(8), and mounts the shared folder.
    const helper = `#!/bin/sh
[ "$1" = 127.0.0.1:/srv ] || { echo "mount.nfs: access denied by server while mounting $1" >&2; exit 32; }
exec bindfs -o "fsname=$1" /var/lib/shared "$2" > /dev/null 2>&1 < /dev/null`;
    share('pve2');
    for (const node of ['pve1', 'pve2'])
      lab.run(
        node,
        `mkdir /run/sbin && echo ${quote(helper)} > /run/sbin/mount.nfs && chmod +x /run/sbin/mount.nfs &&
        mount -t overlay overlay -o lowerdir=/run/sbin:/usr/sbin /usr/sbin`,
      );
    const add = 'pvesm add nfs nas --server 127.0.0.1 --path /var/tmp/nas --nodes pve1,pve2 --export';
    refused(`${add} /other`, /cannot be mounted: .*access denied/);
    assert.match(
      run(`${add} /srv`),
      /^the storage nas is shared: pve2 sees a file that pve1 wrote to \/var\/tmp\/nas$/m,
    );
  });

  test('a file server that has stopped hangs no command', async () => {
    run(
      `mkdir /var/tmp/dead; setsid bindfs -f /var/tmp/web /var/tmp/dead > /dev/null 2>&1 < /dev/null & echo $! > /var/tmp/pid`,
    );
    await lab.shows('pve1', 'ls /var/tmp/dead/large.iso', '/var/tmp/dead/large.iso\n', 30_000);
    lab.writeConf('storage.cfg', 'pve1', ['dir: dead', '\tpath /var/tmp/dead', '', 'lvmthin: fast', '\tthinpool data']);
    lab.writeConf('nodes/pve1/qemu-server/102.conf', 'pve1', ['scsi0: dead:102/vm-102-disk-0.raw']);
    run('qm create 103 --scsi0 local:0.01 && kill -STOP $(cat /var/tmp/pid)');
    try {
      const [status, create, destroy, set] = await Promise.all(
        ['pvesm status', 'qm create 101 --scsi0 dead:1', 'qm destroy 103', 'qm set 102 --scsi1 dead:102/a.raw'].map(
          (line) => lab.begin('pve1', `timeout -s KILL 90 ${line}`).ended,
        ),
      );
      assert.equal(status?.code, 0);
      assert.match(status.out, /^dead +dir +inactive .*\nfast +lvmthin +inactive .*\nlocal +dir +active /m);
      assert.match(status.err, /dead did not respond within 5 s\n.*unsupported type lvmthin/);
      assert.equal(destroy?.code, 0, 'the disk of another guest is on that server');
      assert.equal(create?.code, 255);
      for (const failed of [create, set]) assert.match(failed?.err ?? '', /the storage dead did not respond/);
    } finally {
      run('kill -KILL $(cat /var/tmp/pid)');
    }
  });
});
