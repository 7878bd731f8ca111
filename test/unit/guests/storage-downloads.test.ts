/** Tests downloads from a server on loopback: each failure must leave the storage as it was. */
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { downloadFile, type WantedFile } from '../../../agent/changes/storage/download-file.ts';
import type { HttpSettings } from '../../../agent/changes/storage/http-get.ts';
import { locateImage, USUAL_IMAGES } from '../../../agent/changes/storage/usual-images.ts';
import { readStorages } from '../../../agent/core/guests/conf/storage-conf.ts';

for (const name of Object.keys(process.env)) if (/_proxy$/i.test(name)) delete process.env[name];

const IMAGE = randomBytes(300_000);
const SUM = createHash('sha256').update(IMAGE).digest('hex');
const asked: string[] = [];
let onHalf = (): void => undefined;
const server = createServer(({ url = '' }, response) => {
  asked.push(url);
  const name = url.split('/').at(-1);
  if (name === 'image') response.end(IMAGE);
  else if (name === 'moved' || name === 'loop')
    response.writeHead(302, { location: name === 'loop' ? name : '/image' }).end();
  else if (name === 'huge') response.writeHead(200, { 'content-length': 2 ** 50 }).write('a');
  else if (name === 'cut' || name === 'stalls')
    response
      .writeHead(200, { 'content-length': IMAGE.length })
      .write(IMAGE.subarray(0, 1000), () => (name === 'cut' ? response.destroy() : onHalf()));
  else response.writeHead(404).end();
}).listen(0, '127.0.0.1');
await once(server, 'listening');
const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
const path = mkdtempSync(join(tmpdir(), 'ringmaster-download-'));
const folder = join(path, 'import');
mkdirSync(folder);
after(() => {
  server.close().closeAllConnections();
  rmSync(path, { recursive: true });
});

function download(name: string, file: Partial<WantedFile> = {}, more: Partial<HttpSettings> = {}): Promise<unknown> {
  const [local = assert.fail()] = readStorages('');
  const checksum = { algorithm: 'sha256', sum: SUM } as const;
  return downloadFile(
    { ...local, path },
    { url: new URL(name, origin), content: 'import', filename: 'a.qcow2', checksum, ...file },
    { proxy: null, verifiesCertificates: true, signal: new AbortController().signal, silenceMs: 30_000, ...more },
    () => undefined,
  );
}

test('a download that fails or is cancelled leaves nothing', async () => {
  await assert.rejects(download('image', { checksum: { algorithm: 'md5', sum: '0'.repeat(32) } }), /checksum mismatch/);
  await assert.rejects(download('cut', { checksum: null }), /the connection broke/);
  await assert.rejects(download('gone?token=secret'), /\/gone returned 404 Not Found$/);
  await assert.rejects(download('loop'), /redirects more than 10 times/);
  await assert.rejects(download('huge'), /no space left on the storage local/);
  await assert.rejects(download('stalls', {}, { silenceMs: 100 }), /no data received for|does not answer/);
  const cancel = new AbortController();
  onHalf = () => cancel.abort();
  await assert.rejects(download('stalls', {}, { signal: cancel.signal }), /It was canceled/);
  assert.deepEqual(readdirSync(folder), []);
});

test('a download follows a redirect through a proxy, and replaces nothing', async () => {
  asked.length = 0;
  const done = await download('http://127.0.0.2:9/moved', {}, { proxy: origin });
  assert.deepEqual(done, { volid: 'local:import/a.qcow2', path: join(folder, 'a.qcow2') });
  await download('image');
  assert.deepEqual(asked, ['http://127.0.0.2:9/moved', 'http://127.0.0.2:9/image']);
  await assert.rejects(download('image', { checksum: null }), /refusing to override existing file/);
  assert.deepEqual(readdirSync(folder), ['a.qcow2']);
  assert.ok(readFileSync(join(folder, 'a.qcow2')).equals(IMAGE));
});

// The lists have the two forms of sha256sum(1), and the index has the fields that lxc-download reads.
test('a usual image gets the checksum that its publisher lists', async () => {
  const rocky = 'Rocky-9-GenericCloud-Base.latest.x86_64.qcow2';
  const build = (day: string, kind: string): string =>
    ['amd64', 'arm64'].map((arch) => `debian;trixie;${arch};${kind};${day};/images/${day}/\n`).join('');
  const lists: Record<string, string> = {
    '/releases/noble/release/SHA256SUMS': `${'0'.repeat(64)} *other.img\r\n${SUM} *ubuntu-24.04-server-cloudimg-amd64.img\r\n`,
    [`/pub/rocky/9/images/x86_64/${rocky}.CHECKSUM`]: `# ${rocky}: 1 bytes\nSHA256 (${rocky}) = ${SUM}\n`,
    '/meta/1.0/index-system': build('3', 'cloud') + build('2', 'default') + build('1', 'default'),
    '/images/2/SHA256SUMS': `${SUM}  rootfs.tar.xz\n`,
  };
  const locate = (name: string): ReturnType<typeof locateImage> =>
    locateImage(
      USUAL_IMAGES.find((one) => one.name === name) ?? assert.fail(name),
      new URL(origin),
      async ({ pathname }) => lists[pathname] ?? '',
    );
  for (const name of ['ubuntu-24.04', 'rocky-9', 'debian-13-container'])
    assert.deepEqual((await locate(name)).checksum, { algorithm: 'sha256', sum: SUM }, name);
  assert.equal((await locate('debian-13-container')).url.href, `${origin}/images/2/rootfs.tar.xz`);
  await assert.rejects(locate('debian-12'), /SHA512SUMS has no checksum for debian-12-genericcloud-amd64.qcow2/);
  await assert.rejects(locate('debian-12-container'), /no longer lists Debian 12/);
});
