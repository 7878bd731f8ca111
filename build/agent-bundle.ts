/**
 * `npm run build:agent [-- x64 arm64]`: writes dist/agent, the files that the desktop uploads to a node.
 *
 *   program.tar.gz               the agent (agent-program.ts), unpacked into agents/<version>/
 *   runtime-linux-<arch>.tar.gz  node and its native modules (agent-runtime.ts), unpacked into runtimes/<id>/
 *   manifest.json                names, sizes and SHA-256 of these archives
 *
 * `ringmaster-agent install` links agents/<version>/node_modules to the runtime's.
 */
import { createHash } from 'node:crypto';
import { copyFile, mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join, parse } from 'node:path';
import pLimit from 'p-limit';
import { messageOf } from '../agent/core/result.ts';
import { ARCHES, buildRuntime, readLock, runtimeId, type Arch } from './agent-runtime.ts';
import { isIntact, type Archive } from './archive.ts';
import { isCheckout, ownOutput, project, versionOf } from './project.ts';

export type { Arch } from './agent-runtime.ts';

/** dist/agent/manifest.json. */
export interface AgentManifest {
  /** The version of the package and 8 hexadecimal digits of the program's hash. */
  readonly version: string;
  readonly program: Archive;
  readonly runtimes: Partial<Record<Arch, Archive & { readonly id: string }>>;
}

/** Hashes of the sources of the last build, for the next one to compare. Not uploaded. */
interface Stamp {
  readonly program: string;
  /** Digest of the files from which the archives are made. */
  readonly recipe: string;
}

const shipped = join(project, 'dist', 'agent');
/** The folder of the archives. */
export const agentDirectory = join(ownOutput, 'agent');

/**
 * One build at a time in this process. Another process may build too: it writes the same bytes and renames them into
 * place.
 */
const inTurn = pLimit(1);

/**
 * Builds the missing and outdated archives for these architectures, and resolves to their directory. When nothing has changed it
 * takes well under a second.
 */
export function buildAgentBundle(arches: readonly Arch[], directory = agentDirectory): Promise<string> {
  return inTurn(bundle, arches, directory);
}

async function bundle(arches: readonly Arch[], directory: string): Promise<string> {
  await mkdir(directory, { recursive: true });
  const lock = await readLock();
  const old = await readJson<AgentManifest>(join(directory, 'manifest.json'));
  const oldStamp = await readJson<Stamp>(join(directory, 'built-from.json'));

  const ids = { x64: runtimeId(lock, 'x64'), arm64: runtimeId(lock, 'arm64') };
  const stamp = isCheckout ? await stampOfSources(Object.values(ids)) : await stampOfPackage();
  const isFresh = old !== null && oldStamp?.program === stamp.program && (await isIntact(directory, old.program));

  const runtimes: Partial<Record<Arch, Archive & { id: string }>> = {};
  const buildRuntimes = async (): Promise<void> => {
    for (const arch of ARCHES) {
      const had = old?.runtimes[arch];
      if (had?.id === ids[arch] && oldStamp?.recipe === stamp.recipe && (await isIntact(directory, had)))
        runtimes[arch] = had;
      else if (arches.includes(arch)) {
        const cache = join(ownOutput, 'cache');
        runtimes[arch] = { id: ids[arch], ...(await buildRuntime(directory, cache, lock, arch)) };
      }
    }
  };
  // Another thread compresses the runtime while the program is bundled.
  const [{ version, program }] = await Promise.all([
    isFresh ? old : isCheckout ? programFromSources(directory, ids) : programOfPackage(directory),
    buildRuntimes(),
  ]);

  const manifest: AgentManifest = { version, program, runtimes };
  if (JSON.stringify(manifest) !== JSON.stringify(old))
    await writeWhole(join(directory, 'manifest.json'), json(manifest));
  if (!isFresh) await writeWhole(join(directory, 'built-from.json'), json(stamp));
  return directory;
}

type Program = Pick<AgentManifest, 'version' | 'program'>;

async function programFromSources(directory: string, ids: Readonly<Record<Arch, string>>): Promise<Program> {
  // An installed package has no esbuild, which this file imports.
  const { buildProgram } = await import('./agent-program.ts');
  return buildProgram(directory, ids, versionOf(project));
}

async function programOfPackage(directory: string): Promise<Program> {
  const manifest = await shippedManifest();
  const { file } = manifest.program;
  if (directory !== shipped) await copyFile(join(shipped, file), join(directory, file));
  return manifest;
}

async function shippedManifest(): Promise<AgentManifest> {
  return JSON.parse(await readFile(join(shipped, 'manifest.json'), 'utf8')) as AgentManifest;
}

/** The version identifies a package, because npm never changes one in place. */
async function stampOfPackage(): Promise<Stamp> {
  const { version } = await shippedManifest();
  return { program: version, recipe: version };
}

/** Covers everything that determines the bytes of program.tar.gz. */
async function stampOfSources(others: readonly string[]): Promise<Stamp> {
  const recipeHash = createHash('sha256');
  for (const name of ['agent-program.ts', 'agent-runtime.ts', 'archive.ts', 'loads-when-used.ts', 'script-files.ts'])
    recipeHash.update(await readFile(join(project, 'build', name)));
  const recipe = recipeHash.digest('hex');
  const hash = createHash('sha256').update([recipe, ...others].join());
  const folders = [join(project, 'agent'), join(project, 'build', 'units'), join(project, 'build', 'notices')];
  const files = [join(project, 'package.json'), join(project, 'package-lock.json')];
  for (const folder of folders) {
    for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
      if (entry.isFile()) files.push(join(entry.parentPath, entry.name));
    }
  }
  for (const file of files.sort()) hash.update(`\0${file.slice(project.length)}\0`).update(await readFile(file));
  return { program: hash.digest('hex'), recipe };
}

const json = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;

async function readJson<T>(file: string): Promise<T | null> {
  try {
    return JSON.parse(await readFile(file, 'utf8')) as T;
  } catch {
    return null;
  }
}

async function writeWhole(file: string, text: string): Promise<void> {
  await writeFile(`${file}.${process.pid}`, text);
  await rename(`${file}.${process.pid}`, file);
}

if (parse(process.argv[1] ?? '').name === 'agent-bundle') {
  const asked = process.argv.slice(2);
  const arches = ARCHES.filter((arch) => asked.length === 0 || asked.includes(arch));
  const begun = Date.now();
  // The window shows the last line when it has asked for a runtime.
  const directory = await buildAgentBundle(arches).catch((error: unknown) => {
    console.error(messageOf(error));
    process.exit(1);
  });
  const manifest = JSON.parse(await readFile(join(directory, 'manifest.json'), 'utf8')) as AgentManifest;
  console.log(`agent ${manifest.version} for ${arches.join(', ')} in ${directory} (${Date.now() - begun} ms)`);
}
