/**
 * Builds the agent's runtime for an architecture: node, and node_modules/koffi with its native part. Both come from npm packages,
 * node-linux-<arch> and @koromix/koffi-linux-<arch>: as installed, or by `npm pack` and checked against package-lock.json.
 */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { runProgram } from '../agent/os/run-program.ts';
import { messageOf } from '../agent/result.ts';
import { hashOf, writeArchive, type Archive } from './archive.ts';
import { installedPackage, project } from './project.ts';
import type { TarEntry } from './tar.ts';

/** The agent's runner cannot start npm on Windows, where it is a script for the shell. */
const run = promisify(execFile);
const timeout = 2 * 3_600_000;

export type Arch = 'x64' | 'arm64';

/** package-lock.json. */
export interface Lock {
  readonly packages: Readonly<Record<string, { readonly version: string; readonly integrity?: string }>>;
}

export const readLock = async (): Promise<Lock> =>
  JSON.parse(await readFile(join(project, 'package-lock.json'), 'utf8')) as Lock;

/** The packages of which runtimes consist. */
export const RUNTIME_PACKAGES = [
  'koffi',
  ...(['x64', 'arm64'] as const).flatMap((arch) => [`node-linux-${arch}`, `@koromix/koffi-linux-${arch}`]),
];

export const runtimeId = (lock: Lock, arch: Arch): string =>
  `node-${locked(lock, `node-linux-${arch}`).version}-koffi-${locked(lock, 'koffi').version}-linux-${arch}`;

function locked(lock: Lock, name: string): { version: string; integrity?: string } {
  const found = lock.packages[`node_modules/${name}`];
  if (found === undefined) throw new Error(`package-lock.json does not name ${name}`);
  return found;
}

/** Writes runtime-linux-<arch>.tar.gz into the folder. Packages that must be fetched are kept in `cache`. */
export async function buildRuntime(folder: string, cache: string, lock: Lock, arch: Arch): Promise<Archive> {
  const node = await packageFolder(cache, lock, `node-linux-${arch}`);
  const native = `@koromix/koffi-linux-${arch}`;
  const entries: TarEntry[] = [{ name: 'node', mode: 0o755, data: await readFile(join(node, 'bin', 'node')) }];
  for (const [name, from] of [
    ['koffi', await packageFolder(cache, lock, 'koffi')],
    [native, await packageFolder(cache, lock, native)],
  ] as const) {
    for (const file of await shippedFiles(from)) {
      const data = await readFile(join(from, file));
      entries.push({ name: `node_modules/${name}/${file.replaceAll('\\', '/')}`, mode: 0o644, data });
    }
  }
  return writeArchive(folder, `runtime-linux-${arch}.tar.gz`, entries);
}

/** The files of koffi and its native package that are needed to run: no sources, no documents, no musl build. */
async function shippedFiles(folder: string): Promise<string[]> {
  const runs = /^(package\.json|LICENSE\.txt|index\.c?js|src[\\/]koffi[\\/].*\.c?js|linux_[a-z0-9]+[\\/]koffi\.node)$/;
  const all = (await readdir(folder, { recursive: true })).filter((file) => runs.test(file));
  return all.sort();
}

/** The folder of an npm package: as installed, or unpacked from `npm pack` in the cache. */
async function packageFolder(cache: string, lock: Lock, name: string): Promise<string> {
  const installed = installedPackage(name);
  if (installed !== null) return installed;
  const { version, integrity } = locked(lock, name);
  const unpacked = join(cache, `${name.replaceAll('/', '-')}-${version}`);
  if (existsSync(join(unpacked, 'package', 'package.json'))) return join(unpacked, 'package');
  if (integrity === undefined) throw new Error(`package-lock.json has no checksum for ${name}`);
  const incoming = `${unpacked}.${process.pid}`;
  await rm(incoming, { recursive: true, force: true });
  await mkdir(incoming, { recursive: true });
  try {
    // On Windows npm is a .cmd file, which only a shell can start. No argument has characters that a shell interprets.
    const packed = await run('npm', ['pack', `${name}@${version}`, '--json', '--silent'], {
      cwd: incoming,
      timeout,
      shell: process.platform === 'win32',
      maxBuffer: 16 * 1024 * 1024,
    });
    const archive = (await readdir(incoming)).find((file) => file.endsWith('.tgz'));
    if (archive === undefined) throw new Error(`npm pack ${name}@${version} left no archive: ${packed.stderr}`);
    const found = `sha512-${await hashOf(join(incoming, archive), 'sha512', 'base64')}`;
    if (found !== integrity) throw new Error(`${name}@${version} has checksum ${found}, not ${integrity}: not used`);
    await runProgram('tar', ['-xzf', archive], { cwd: incoming, timeoutMs: timeout, inheritsEnv: true });
    await rm(join(incoming, archive));
    await rm(unpacked, { recursive: true, force: true });
    await rename(incoming, unpacked);
  } catch (error) {
    await rm(incoming, { recursive: true, force: true });
    throw new Error(`the package ${name}@${version} could not be had: ${messageOf(error)}`, { cause: error });
  }
  return join(unpacked, 'package');
}
