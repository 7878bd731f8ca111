/** Makes the Linux folder of the desktop app as `npm run dist` does, on conda-forge's Electron where its own cannot be had. */
import { chmodSync, cpSync, existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { buildAgentBundle } from '../../build/agent-bundle.ts';
import { ARCHES } from '../../build/agent-runtime.ts';
import { writeCodeCache } from '../../build/code-cache.ts';
import { findBinary, type ElectronBinary } from '../../build/electron-binary.ts';
import { runElectronBuilder } from '../../build/electron-builder.ts';
import { buildElectronShell } from '../../build/electron-shell.ts';
import { ensurePackages } from '../../build/fresh-machine.ts';
import { builderRun, INSTALLERS, linuxFolder } from '../../build/installers.ts';
import { buildNotices } from '../../build/notices/app-notices.ts';
import { project, versionOf } from '../../build/project.ts';
import { DESKTOP } from '../../build/test-run/prepare.ts';
import { RUN_FOLDER } from '../../build/test-run/environment.ts';
import { withLock } from '../../electron/lab/lock.ts';
import { condaElectron, whyNoCondaElectron } from './conda-electron.ts';

let own: Promise<ElectronBinary> | undefined;
const ownElectron = (): Promise<ElectronBinary> => (own ??= findBinary());

/** Resolves to the Electron on which the app is packaged. */
export async function electronProgram(): Promise<string> {
  const installed = await ownElectron();
  return installed.kind === 'found' ? installed.program : condaElectron();
}

/** Installs what a window needs. Resolves to false, or to the reason of a skip. */
export async function whyNoPackagedApp(): Promise<string | false> {
  const missing = await ensurePackages('the window', DESKTOP);
  if (missing.length > 0) return `not installed: ${missing.join(', ')}`;
  const binary = await ownElectron();
  const why = binary.kind === 'absent' && whyNoCondaElectron();
  return binary.kind === 'absent' && why !== false && `${binary.reason}, and ${why}`;
}

/** Resolves to the packaged folder, which it makes inside `folder`. A run of the tests builds it once, and each file gets a copy. */
export async function buildPackagedApp(folder: string): Promise<string> {
  // An ordinary user starts it.
  chmodSync(folder, 0o755);
  const run = process.env[RUN_FOLDER];
  if (run === undefined) return build(folder);
  const shared = join(run, 'packaged-app');
  const waiting = (holder: string): void => console.log(`waiting for ${holder}`);
  await withLock(`packaged-app-${basename(run)}`, 'packages the app for the tests', waiting, async () => {
    if (existsSync(shared)) return;
    const work = mkdtempSync(`${shared}-`);
    const built = await build(work);
    // The lock does not reach a test in a network namespace of its own.
    if (!existsSync(shared)) renameSync(built, shared);
    rmSync(work, { recursive: true });
  });
  const copy = join(folder, linuxFolder(process.arch));
  cpSync(shared, copy, { recursive: true, verbatimSymlinks: true });
  return copy;
}

async function build(folder: string): Promise<string> {
  const source = join(folder, 'source');
  const dist = join(source, 'dist');
  const [electron] = await Promise.all([
    electronProgram(),
    buildNotices(),
    buildElectronShell(join(dist, 'electron')),
    // Other tests read dist/agent meanwhile, so the second runtime is added to a copy.
    buildAgentBundle([]).then((bundle) => {
      cpSync(bundle, join(dist, 'agent'), { recursive: true });
      return buildAgentBundle(ARCHES, join(dist, 'agent'));
    }),
  ]);
  for (const part of [
    'package.json',
    'build/electron-builder.yml',
    'build/icon.png',
    'dist/renderer',
    'dist/demo',
    'dist/THIRD-PARTY-NOTICES.txt',
    'node_modules/koffi',
  ])
    cpSync(join(project, part), join(source, part), { recursive: true });
  await writeCodeCache(electron, dist);

  const installer = INSTALLERS.find(({ id }) => id === 'folder');
  if (installer === undefined) throw new Error('npm run dist makes no folder');
  const machine = { platform: process.platform, arch: process.arch, electron, env: process.env };
  const run = builderRun(installer, machine, join(folder, 'packages'));
  // The copy lacks the package electron, in which electron-builder would look for the version.
  const electronVersion = versionOf(join(project, 'node_modules', 'electron'));
  await runElectronBuilder({ ...run, config: { ...run.config, electronVersion } }, source);
  return join(folder, 'packages', linuxFolder(process.arch));
}
