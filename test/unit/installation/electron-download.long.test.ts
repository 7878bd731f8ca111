/** Tests the download of Electron's binary, with Electron's own downloader and installer, from a mirror on loopback. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { findBinary, prepareElectron, type ElectronBinary } from '../../../build/electron-binary.ts';
import { installedPackage } from '../../../build/project.ts';

const PROGRAM = Buffer.from('#!/bin/sh\n'.repeat(1000));
const TIMES = { silentMs: 600, progressMs: 100 };

/** A zip archive with one file that is not compressed. */
function zipOf(name: string, data: Buffer): Buffer {
  const numbers = (...fields: readonly (readonly [bytes: number, value: number])[]): Buffer =>
    Buffer.concat(
      fields.map(([bytes, value]) => {
        const field = Buffer.alloc(bytes);
        field.writeUIntLE(value, 0, bytes);
        return field;
      }),
    );
  const sizes = numbers([4, crc32(data)], [4, data.length], [4, data.length], [2, name.length], [2, 0]);
  const about = Buffer.concat([numbers([2, 10], [2, 0], [2, 0], [2, 0], [2, 33]), sizes]);
  const entry = Buffer.concat([numbers([4, 0x04034b50]), about, Buffer.from(name), data]);
  const list = Buffer.concat([numbers([4, 0x02014b50], [2, 10]), about, Buffer.alloc(14), Buffer.from(name)]);
  const end = numbers([4, 0x06054b50], [4, 0], [2, 1], [2, 1], [4, list.length], [4, entry.length], [2, 0]);
  return Buffer.concat([entry, list, end]);
}

const ARCHIVE = zipOf('electron', PROGRAM);

type Answer = (response: ServerResponse) => unknown;
const begin = (response: ServerResponse): ServerResponse =>
  response.writeHead(200, { 'content-length': ARCHIVE.length });
const whole: Answer = (response) => begin(response).end(ARCHIVE);

/** Makes an npm package of Electron without its binary, and a mirror that gives the answers in turn. */
async function setUp(t: TestContext, ...answers: Answer[]) {
  const real = installedPackage('electron') ?? assert.fail('Electron is not installed');
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-mirror-'));
  const home = join(folder, 'electron');
  mkdirSync(home);
  symlinkSync(dirname(real), join(folder, 'node_modules'));
  copyFileSync(join(real, 'install.js'), join(home, 'install.js'));
  writeFileSync(join(home, 'package.json'), JSON.stringify({ version: '45.0.0' }));
  const checksum = createHash('sha256').update(ARCHIVE).digest('hex');
  writeFileSync(join(home, 'checksums.json'), JSON.stringify({ 'electron-v45.0.0-linux-x64.zip': checksum }));
  const server = createServer((_, response) => void (answers.shift() ?? assert.fail('a request too many'))(response));
  const listen = (port: number): Promise<void> => new Promise((resolve) => server.listen(port, '127.0.0.1', resolve));
  await listen(0);
  const { port } = server.address() as AddressInfo;
  // A mirror or a proxy of the developer would take precedence.
  for (const name of Object.keys(process.env)) if (/electron|proxy/i.test(name)) delete process.env[name];
  Object.assign(process.env, {
    ELECTRON_MIRROR: `http://127.0.0.1:${port}/`,
    ELECTRON_INSTALL_ARCH: 'x64',
    electron_config_cache: join(folder, 'cache'),
    DISPLAY: ':0',
  });
  t.after(() => {
    server.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  });
  const said: string[] = [];
  const search = { home, say: (line: string) => void said.push(line) };
  return { search, said, close: () => server.close(), reopen: () => listen(port) };
}

const reasonIn = (binary: ElectronBinary): string => (binary.kind === 'absent' ? binary.reason : 'it was found');

function assertWhole(binary: ElectronBinary): void {
  if (binary.kind === 'absent') assert.fail(binary.reason);
  assert.deepEqual(readFileSync(binary.program), PROGRAM);
}

test('a slow download runs as long as bytes arrive, and shows its progress', async (t) => {
  const { said, search } = await setUp(t, async (response) => {
    begin(response);
    for (let at = 0; at < ARCHIVE.length; at += 400) {
      response.write(ARCHIVE.subarray(at, at + 400));
      await sleep(TIMES.silentMs / 10);
    }
    response.end();
  });
  assertWhole(await findBinary({ ...search, times: TIMES }));
  const percents = said.map((line) => Number(/^Downloading Electron: .* MB of .* MB \((\d+) %\)$/.exec(line)?.[1]));
  assert.ok(new Set(percents).size > 2 && percents.every((one) => one <= 100), said.join('\n'));
  assertWhole(await findBinary(search));
});

test('a download that stalls is given up, and the next start tries again', async (t) => {
  const stalled: Answer = (response) => begin(response).write(ARCHIVE.subarray(0, 100));
  const { search } = await setUp(t, stalled, () => undefined, whole);
  assert.match(reasonIn(await findBinary({ ...search, times: TIMES })), /\(nothing arrived for 0.6 s\)$/);
  assert.match(reasonIn(await findBinary({ ...search, times: TIMES })), /\(nothing arrived for 0.6 s\)$/);
  assertWhole(await findBinary(search));
});

test('a mirror that refuses is named without a wait, and the next start tries again', async (t) => {
  const { close, reopen, search } = await setUp(t, (response) => response.writeHead(404).end(), whole);
  close();
  assert.match(reasonIn(await findBinary(search)), /could not be downloaded \(connect ECONNREFUSED 127/);
  await reopen();
  assert.match(reasonIn(await findBinary(search)), /404/);
  assertWhole(await findBinary(search));
});

test('an archive with another checksum is not unpacked', async (t) => {
  const { search } = await setUp(t, (response) => begin(response).end(Buffer.alloc(ARCHIVE.length)));
  assert.match(reasonIn(await findBinary(search)), /checksum/);
});

test('a program that an interrupted installer has left is unpacked again', async (t) => {
  const { search } = await setUp(t, whole);
  mkdirSync(join(search.home, 'dist'));
  writeFileSync(join(search.home, 'dist', 'electron'), '#!');
  writeFileSync(join(search.home, 'dist.unfinished'), '');
  assertWhole(await findBinary(search));
});

test('the page does not wait for the download, which goes on for the next start', async (t) => {
  const opened = Promise.withResolvers<void>();
  const ended = Promise.withResolvers<string>();
  const { search } = await setUp(t, (response) => opened.promise.then(() => whole(response)));
  const say = (line: string): void => void (line.startsWith('Downloading') || ended.resolve(line));
  assert.equal(reasonIn(await prepareElectron({ ...search, say })()), "Electron's binary is still being downloaded");
  opened.resolve();
  assert.match(await ended.promise, /^Electron is downloaded/);
  assertWhole(await prepareElectron(search)());
});
