/**
 * Compares the Node in the agent's runtimes, which comes from a third party's npm packages, with the Node project's own archives.
 * The steps are those of "Verifying binaries" in Node's README. .github/workflows/release.yml downloads the files.
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { createTarDecoder } from 'modern-tar';
import { tryProgram } from '../agent/os/run-program.ts';
import { messageOf } from '../agent/core/result.ts';
import type { AgentManifest } from './agent-bundle.ts';
import { ARCHES, type Arch } from './agent-runtime.ts';
import { hashOf } from './archive.ts';

const USAGE = `usage: node build/verify-node.ts BUNDLE DOWNLOADS KEYRING

  BUNDLE     the folder of the agent's archives, dist/agent
  DOWNLOADS  a folder with SHASUMS256.txt.asc and the archives node-vVERSION-linux-ARCH.tar.gz of the Node project
  KEYRING    the keys of those who release Node, as gpgv reads them`;

/** Only the signed part of the file counts, so the checksums are read from the output of gpgv. */
async function signedChecksums(file: string, keyring: string): Promise<string> {
  // gpgv looks for a name without a slash in ~/.gnupg.
  const args = ['--keyring', resolve(keyring), '--status-fd', '2', '--output', '-', resolve(file)];
  const { code, stdout, stderr } = await tryProgram('gpgv', args, { inheritsEnv: true });
  // gpgv also ends with 0 when the key is revoked. A key that has expired since the release is usual.
  if (code === 0 && /^\[GNUPG:\] (GOODSIG|EXPKEYSIG) /m.test(stderr)) return stdout;
  const said = stderr.split('\n').filter((line) => line.startsWith('gpgv:'));
  throw new Error(`${file} has no good signature of a key in ${keyring}:\n${said.join('\n')}`);
}

/** The SHA-256 of one file in an archive. */
async function hashInside(archive: string, path: string): Promise<string> {
  const hashes: string[] = [];
  const tar = (Readable.toWeb(createReadStream(archive)) as ReadableStream).pipeThrough(
    new DecompressionStream('gzip'),
  );
  for await (const { header, body } of tar.pipeThrough(createTarDecoder({ strict: true }))) {
    const hash = createHash('sha256');
    for await (const chunk of body) hash.update(chunk);
    if (header.name === path) hashes.push(hash.digest('hex'));
  }
  const [only] = hashes;
  if (only === undefined || hashes.length > 1)
    throw new Error(`${archive} has ${path} ${hashes.length} times, not once`);
  return only;
}

async function compare(bundle: string, downloads: string, checksums: string, arch: Arch): Promise<string> {
  const { runtimes } = JSON.parse(await readFile(join(bundle, 'manifest.json'), 'utf8')) as AgentManifest;
  const runtime = runtimes[arch];
  if (runtime === undefined) throw new Error(`${bundle} has no runtime for ${arch}`);
  const release = `node-v${runtime.id.split('-')[1]}-linux-${arch}`;
  const name = `${release}.tar.gz`;
  const archive = join(downloads, name);
  if (!checksums.split(/\r?\n/).includes(`${await hashOf(archive, 'sha256', 'hex')}  ${name}`))
    throw new Error(`the signed checksums do not list ${archive} as it is`);
  const [ours, theirs] = await Promise.all([
    hashInside(join(bundle, runtime.file), 'node'),
    hashInside(archive, `${release}/bin/node`),
  ]);
  if (ours !== theirs)
    throw new Error(`the Node in ${runtime.file} is not that of ${name}: its SHA-256 is ${ours}, not ${theirs}`);
  return `The Node in ${runtime.file} is that of ${name}: ${ours}`;
}

const [bundle, downloads, keyring, ...more] = process.argv.slice(2);
if (bundle === undefined || downloads === undefined || keyring === undefined || more.length > 0) {
  console.error(USAGE);
  process.exit(2);
}
try {
  const checksums = await signedChecksums(join(downloads, 'SHASUMS256.txt.asc'), keyring);
  for (const arch of ARCHES) console.log(await compare(bundle, downloads, checksums, arch));
} catch (error) {
  console.error(`verify-node: ${messageOf(error)}`);
  process.exit(1);
}
