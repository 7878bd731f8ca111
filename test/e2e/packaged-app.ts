/** Makes the Linux folder of the desktop app as `npm run dist` does, on conda-forge's Electron where its own cannot be had. */
import { chmodSync, cpSync } from 'node:fs';
import { join } from 'node:path';
import { buildAgentBundle } from '../../build/agent-bundle.ts';
import { ARCHES } from '../../build/agent-runtime.ts';
import { findBinary, type ElectronBinary } from '../../build/electron-binary.ts';
import { runElectronBuilder } from '../../build/electron-builder.ts';
import { buildElectronShell } from '../../build/electron-shell.ts';
import { builderRun, INSTALLERS } from '../../build/installers.ts';
import { buildNotices } from '../../build/notices/app-notices.ts';
import { project, versionOf } from '../../build/project.ts';
import { condaElectron, whyNoCondaElectron } from './conda-electron.ts';

let own: Promise<ElectronBinary> | undefined;
const ownElectron = (): Promise<ElectronBinary> => (own ??= findBinary());

/** False, or the reason of a skip. */
export async function whyNoPackagedApp(): Promise<string | false> {
  const binary = await ownElectron();
  const why = binary.kind === 'absent' && whyNoCondaElectron();
  return binary.kind === 'absent' && why !== false && `${binary.reason}, and ${why}`;
}

/** Resolves to the packaged folder, which it makes inside `folder`. */
export async function buildPackagedApp(folder: string): Promise<string> {
  const source = join(folder, 'source');
  const dist = join(source, 'dist');
  const installed = await ownElectron();
  const [electron] = await Promise.all([
    installed.kind === 'found' ? installed.program : condaElectron(),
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

  const installer = INSTALLERS.find(({ id }) => id === 'folder');
  if (installer === undefined) throw new Error('npm run dist makes no folder');
  const machine = { platform: process.platform, arch: process.arch, electron, env: process.env };
  const run = builderRun(installer, machine, join(folder, 'packages'));
  // The copy lacks the package electron, in which electron-builder would look for the version.
  const electronVersion = versionOf(join(project, 'node_modules', 'electron'));
  await runElectronBuilder({ ...run, config: { ...run.config, electronVersion } }, source);
  // An ordinary user starts it.
  chmodSync(folder, 0o755);
  return join(folder, 'packages', process.arch === 'x64' ? 'linux-unpacked' : `linux-${process.arch}-unpacked`);
}
