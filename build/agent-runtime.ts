/**
 * Builds the agent's runtime for an architecture: node, and node_modules/koffi with its native part. Both come from npm packages,
 * node-linux-<arch> and @koromix/koffi-linux-<arch>: as installed, or by `npm pack` and checked against package-lock.json.
 */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { writeArchive, type Archive, type TarEntry } from './archive.ts';
import { fetchPackage } from './fetch-package.ts';
import { installedPackage, project, versionOf } from './project.ts';

export const ARCHES = ['x64', 'arm64'] as const;
export type Arch = (typeof ARCHES)[number];

/** package-lock.json. */
export interface Lock {
  readonly packages: Readonly<Record<string, { readonly version: string; readonly integrity?: string }>>;
}

export const readLock = async (): Promise<Lock> =>
  JSON.parse(await readFile(join(project, 'package-lock.json'), 'utf8')) as Lock;

/** The packages of which runtimes consist. */
export const RUNTIME_PACKAGES = [
  'koffi',
  ...ARCHES.flatMap((arch) => [`node-linux-${arch}`, `@koromix/koffi-linux-${arch}`]),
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
  entries.push({ name: 'LICENSE', mode: 0o644, data: await readFile(join(node, 'LICENSE')) });
  for (const [name, from] of [
    ['koffi', await packageFolder(cache, lock, 'koffi')],
    [native, await packageFolder(cache, lock, native)],
  ] as const) {
    for (const file of await shippedFiles(from)) {
      const data = await readFile(join(from, file));
      entries.push({ name: `node_modules/${name}/${file}`, mode: 0o644, data });
    }
  }
  return writeArchive(folder, `runtime-linux-${arch}.tar.gz`, entries);
}

/** The files of koffi and its native package that are needed to run: no sources, no documents, no musl build. */
async function shippedFiles(folder: string): Promise<string[]> {
  const runs = /^(package\.json|LICENSE\.txt|index\.c?js|src\/koffi\/.*\.c?js|linux_[a-z0-9]+\/koffi\.node)$/;
  const all = (await readdir(folder, { recursive: true })).map((file) => file.replaceAll('\\', '/'));
  return all.filter((file) => runs.test(file)).sort();
}

/** The folder of an npm package in the locked version: as installed, or fetched into the cache. */
async function packageFolder(cache: string, lock: Lock, name: string): Promise<string> {
  const { version, integrity } = locked(lock, name);
  const installed = installedPackage(name);
  if (installed !== null && versionOf(installed) === version) return installed;
  if (integrity === undefined) throw new Error(`package-lock.json has no checksum for ${name}`);
  return fetchPackage(cache, { name, version, integrity });
}
