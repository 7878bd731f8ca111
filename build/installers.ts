/** The packages of the desktop app, and the settings with which electron-builder makes each. Pure. */
import { posix, win32 } from 'node:path';
import type { Configuration } from 'electron-builder';
import type { Arch } from './agent-runtime.ts';

export interface Installer {
  /** Its name on the command line of `npm run dist`. */
  readonly id: string;
  readonly name: string;
  readonly system: 'linux' | 'darwin' | 'win32';
  readonly target: string;
  /** Without it, the processor of the machine that builds. */
  readonly arch?: Arch;
  /** The systems that can make it. */
  readonly on: readonly NodeJS.Platform[];
}

export const INSTALLERS: readonly Installer[] = [
  { id: 'folder', name: 'folder with its own window', system: 'linux', target: 'dir', on: ['linux'] },
  { id: 'appimage', name: 'AppImage', system: 'linux', target: 'AppImage', on: ['linux'] },
  // app-package.ts packs this folder.
  { id: 'deb', name: 'Debian package', system: 'linux', target: 'dir', on: ['linux', 'darwin'] },
  {
    id: 'dmg',
    name: 'disk image for macOS on Apple silicon',
    system: 'darwin',
    target: 'dmg',
    arch: 'arm64',
    on: ['darwin'],
  },
  { id: 'dmg', name: 'disk image for macOS on Intel', system: 'darwin', target: 'dmg', arch: 'x64', on: ['darwin'] },
  // Windows on ARM runs this one too.
  {
    id: 'nsis',
    name: 'installer for Windows',
    system: 'win32',
    target: 'nsis',
    arch: 'x64',
    on: ['linux', 'darwin', 'win32'],
  },
];

export interface BuildMachine {
  readonly platform: NodeJS.Platform;
  /** The processor of the Electron that is here. */
  readonly arch: string;
  /** The program of that Electron. */
  readonly electron: string;
  readonly env: NodeJS.ProcessEnv;
}

export interface BuilderRun {
  readonly args: readonly string[];
  /** Added to electron-builder.yml. */
  readonly config: Configuration;
  readonly env: NodeJS.ProcessEnv;
  /** Completes "made ...", for a system that asks for signatures. */
  readonly signature: string | null;
}

/** The name of the folder that the target `dir` makes for Linux. */
export const linuxFolder = (arch: string): string => (arch === 'x64' ? 'linux-unpacked' : `linux-${arch}-unpacked`);

const FLAGS = { linux: '--linux', darwin: '--mac', win32: '--win' } as const;

export function builderRun(installer: Installer, machine: BuildMachine, output: string): BuilderRun {
  const { system, target, arch = machine.arch } = installer;
  // GitHub passes a secret that is not set as an empty text, and electron-builder takes that for the path of a certificate.
  const env = Object.fromEntries(
    Object.entries(machine.env).filter(([name, value]) => value !== '' || !/^((WIN_)?CSC|APPLE)_/.test(name)),
  );
  // The Electron that is here fits this system and processor only; electron-builder downloads the others.
  const electronDist = system === machine.platform && arch === machine.arch ? electronFolder(machine) : null;
  const isSigned = KEYS[system].some((name) => env[name] !== undefined);
  return {
    // Without "never" electron-builder publishes by itself when a tag is built.
    args: [FLAGS[system], target, `--${arch}`, '--publish', 'never'],
    config: {
      extends: 'file:build/electron-builder.yml',
      directories: { output },
      // With a key, a package that could not be signed is a failure.
      forceCodeSigning: isSigned,
      ...(electronDist !== null && { electronDist }),
      ...(system === 'darwin' && macSettings(isSigned, electronDist)),
    },
    env,
    signature: system === 'linux' ? null : isSigned ? 'signed' : system === 'darwin' ? 'signed ad hoc' : 'unsigned',
  };
}

/** The variables in which electron-builder looks for a certificate. */
const KEYS = { linux: [], darwin: ['CSC_LINK', 'CSC_NAME'], win32: ['WIN_CSC_LINK', 'CSC_LINK'] } as const;

/** On macOS electron-builder wants the folder that holds Electron.app (getElectronSrcDir in its macPackager.js). */
function electronFolder({ platform, electron }: BuildMachine): string {
  const path = platform === 'win32' ? win32 : posix;
  return path.join(electron, platform === 'darwin' ? '../../../..' : '..');
}

function macSettings(isSigned: boolean, electronDist: string | null): Configuration {
  return {
    mac: {
      // Flipping the fuses breaks Electron's signature, and Apple silicon starts no program without one. "-" signs ad hoc.
      ...(!isSigned && { identity: '-', notarize: false }),
      // Of an unpacked Electron it copies Electron.app only, and the licences lie beside that.
      ...(electronDist !== null && {
        extraResources: [
          { from: posix.join(electronDist, 'LICENSE'), to: 'LICENSE.electron.txt' },
          { from: posix.join(electronDist, 'LICENSES.chromium.html'), to: 'LICENSES.chromium.html' },
        ],
      }),
    },
    // electron-builder does not sign at all in the build of a pull request.
    electronFuses: { resetAdHocDarwinSignature: true },
  };
}
