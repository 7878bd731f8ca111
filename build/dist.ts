/**
 * `npm run dist`: makes all packages that this machine can make, in dist/packages, and says which and why not the others. The
 * desktop app needs Electron's binary, and each installer a tool that electron-builder downloads.
 */
import { spawn } from 'node:child_process';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { messageOf } from '../agent/result.ts';
import { buildAgentBundle } from './agent-bundle.ts';
import type { Arch } from './agent-bundle.ts';
import { buildAgentPackage } from './agent-package.ts';
import { buildBrowserFolder } from './browser-folder.ts';
import { findBinary } from './electron-binary.ts';
import { buildElectronShell } from './electron-shell.ts';
import { buildPage } from './page.ts';
import { project } from './project.ts';

const output = join(project, 'dist', 'packages');
const arch: Arch = process.arch === 'arm64' ? 'arm64' : 'x64';

/** Each is built by itself, so that one that fails does not stop the others. */
const INSTALLERS = [
  { name: 'folder with its own window', target: ['--linux', 'dir'], on: ['linux'] },
  { name: 'AppImage', target: ['--linux', 'AppImage'], on: ['linux'] },
  { name: 'Debian package', target: ['--linux', 'deb'], on: ['linux', 'darwin'] },
  { name: 'disk image for macOS', target: ['--mac', 'dmg'], on: ['darwin'] },
  { name: 'installer for Windows', target: ['--win', 'nsis'], on: ['linux', 'darwin', 'win32'] },
] as const;

const OWN: Readonly<Record<string, string>> = { linux: '--linux', darwin: '--mac', win32: '--win' };

const INSTALLER_DEADLINE_MS = 10 * 60_000;

interface Outcome {
  readonly name: string;
  /** Null when it was made. */
  readonly why: string | null;
}

async function main(): Promise<void> {
  const [bundle] = await Promise.all([buildAgentBundle([arch]), buildPage(project), buildElectronShell()]);
  await rm(output, { recursive: true, force: true });
  await mkdir(output, { recursive: true });
  const outcomes: Outcome[] = [
    await attempt('agent as a Debian package', () => buildAgentPackage(bundle, arch, output)),
  ];
  const electron = await findBinary({ say: console.log });
  for (const { name, target, on } of INSTALLERS) {
    if (electron.kind === 'absent') outcomes.push({ name, why: electron.reason });
    else if (!on.some((system) => system === process.platform))
      outcomes.push({ name, why: `it can be made on ${on.join(', ')} only` });
    else {
      // The binary that is here fits this system only; electron-builder downloads the others.
      const here = target[0] === OWN[process.platform] ? [`-c.electronDist=${dirname(electron.program)}`] : [];
      outcomes.push(await attempt(name, () => electronBuilder([...target, ...here])));
    }
  }
  const asFolder = 'folder for the browser';
  outcomes.push(
    await attempt(asFolder, () =>
      buildBrowserFolder(project, bundle, join(output, `ringmaster-browser-${process.platform}-${arch}`)),
    ),
  );

  for (const { name, why } of outcomes) console.log(why === null ? `made      ${name}` : `not made  ${name}: ${why}`);
  console.log(`\nIn ${output}:`);
  for (const file of await readdir(output)) console.log(`  ${file}`);
}

async function attempt(name: string, work: () => Promise<unknown>): Promise<Outcome> {
  try {
    await work();
    return { name, why: null };
  } catch (error) {
    return { name, why: messageOf(error) };
  }
}

function electronBuilder(target: readonly string[]): Promise<void> {
  const program = join(project, 'node_modules', 'electron-builder', 'cli.js');
  const args = [program, '--config', 'build/electron-builder.yml', `-c.directories.output=${output}`, ...target];
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, args, { cwd: project, stdio: ['ignore', 'pipe', 'pipe'] });
    let words = '';
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (words += text));
    const timer = setTimeout(() => child.kill(), INSTALLER_DEADLINE_MS);
    child.on('error', reject);
    child.on('close', (code) => {
      clearTimeout(timer);
      const reason =
        /(?:⨯|Error:)\s*(.+?)(?:\s+(?:failedTask|stackTrace)=.*)?$/m.exec(words)?.[1] ??
        `electron-builder ended with ${code ?? 'a signal'}`;
      if (code === 0) resolve();
      else reject(new Error(reason.trim()));
    });
  });
}

await main();
