/**
 * `npm run dist`: makes all packages that this machine can make, in dist/packages, and says which and why not the others. The
 * desktop app needs Electron's binary, and each installer but the Debian package a tool that electron-builder downloads.
 */
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '../agent/core/result.ts';
import { buildAgentBundle } from './agent-bundle.ts';
import { buildAgentPackage } from './agent-package.ts';
import { ARCHES } from './agent-runtime.ts';
import { buildAppPackage } from './app-package.ts';
import { buildBrowserFolder } from './browser-folder.ts';
import { removeCodeCache, writeCodeCache } from './code-cache.ts';
import { findBinary, type ElectronBinary } from './electron-binary.ts';
import { runElectronBuilder } from './electron-builder.ts';
import { wantedArch } from './electron-download.ts';
import { buildElectronShell } from './electron-shell.ts';
import { builderRun, INSTALLERS, linuxFolder, type Installer } from './installers.ts';
import { buildNotices } from './notices/app-notices.ts';
import { project, versionOf } from './project.ts';

const dist = join(project, 'dist');
const output = join(dist, 'packages');

const IDS = ['agent', ...new Set(INSTALLERS.map(({ id }) => id)), 'browser'];

const USAGE = `usage: npm run dist [-- PACKAGE...]

  PACKAGE  ${IDS.join(', ')}. The command fails when a package that you name is not made.

  "npm run dist -- dmg" makes the disk images for macOS only.`;

interface Package {
  readonly id: string;
  readonly name: string;
  /** Resolves to a remark, or to null. */
  make(): Promise<string | null>;
}

let electron: Promise<ElectronBinary> | undefined;
/** The runs of electron-builder, by their arguments. The Debian package needs the same one as the folder. */
const finished = new Set<string>();

async function makeInstaller(installer: Installer): Promise<string | null> {
  if (!installer.on.includes(process.platform)) throw new Error(`it can be made on ${installer.on.join(', ')} only`);
  const binary = await (electron ??= findBinary({ say: console.log }));
  if (binary.kind === 'absent') throw new Error(binary.reason);
  const machine = { platform: process.platform, arch: wantedArch(), electron: binary.program, env: process.env };
  const run = builderRun(installer, machine, output);
  const task = run.args.join(' ');
  if (!finished.has(task)) {
    await prepareCodeCache(run.config.electronDist === undefined ? null : binary.program);
    await runElectronBuilder(run);
  }
  finished.add(task);
  if (installer.id === 'deb') {
    const arch = ARCHES.find((one) => one === machine.arch);
    if (arch === undefined) throw new Error(`it can be made for ${ARCHES.join(' and ')} only`);
    const about = { version: versionOf(project), arch, compression: 'gzip' } as const;
    await buildAppPackage(join(output, linuxFolder(arch)), about, output);
  }
  return run.signature;
}

/** `electron` is null for a package with the Electron of another system. A package works without the cache, but starts more slowly. */
async function prepareCodeCache(electron: string | null): Promise<void> {
  if (electron === null) return removeCodeCache(dist);
  await writeCodeCache(electron, dist).catch((error: unknown) => {
    console.log(`The package gets no compiled code, so it will start more slowly. ${messageOf(error)}`);
    return removeCodeCache(dist);
  });
}

const packagesOf = (bundle: string): Package[] => [
  ...ARCHES.map((arch) => ({
    id: 'agent',
    name: `agent as a Debian package for ${arch}`,
    make: () => buildAgentPackage(bundle, arch, output).then(() => null),
  })),
  ...INSTALLERS.map((installer) => ({ ...installer, make: () => makeInstaller(installer) })),
  {
    id: 'browser',
    name: 'folder for the browser',
    make: () =>
      buildBrowserFolder(project, bundle, join(output, `ringmaster-browser-${process.platform}-${process.arch}`)).then(
        () => null,
      ),
  },
];

async function main(named: readonly string[]): Promise<number> {
  const unknown = named.filter((word) => !IDS.includes(word));
  if (unknown.length > 0) {
    const wantsHelp = unknown.includes('--help');
    if (wantsHelp) console.log(USAGE);
    else console.error(`There is no package ${unknown.join(', ')}.\n\n${USAGE}`);
    return wantsHelp ? 0 : 2;
  }
  const [bundle] = await Promise.all([buildAgentBundle(ARCHES), buildNotices(), buildElectronShell()]);
  await rm(output, { recursive: true, force: true });
  await mkdir(output, { recursive: true });
  let hasFailed = false;
  // Each is built by itself, so that one that fails does not stop the others.
  for (const { name, make } of packagesOf(bundle).filter(({ id }) => named.length === 0 || named.includes(id))) {
    try {
      const remark = await make();
      console.log(`made      ${name}${remark === null ? '' : `, ${remark}`}`);
    } catch (error) {
      hasFailed = true;
      if (named.length > 0 && error instanceof Error && typeof error.cause === 'string') console.error(error.cause);
      console.log(`not made  ${name}: ${messageOf(error)}`);
    }
  }
  console.log(`\nIn ${output}:`);
  for (const file of await readdir(output)) console.log(`  ${file}`);
  return hasFailed && named.length > 0 ? 1 : 0;
}

// electron-builder runs in a process group of its own, which ends when this process exits.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(130));
process.exitCode = await main(process.argv.slice(2)).catch((error: unknown) => {
  console.error(`No package was made: ${messageOf(error)}`);
  return 1;
});
