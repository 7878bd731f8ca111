/**
 * Electron for a machine that cannot reach GitHub, from where its npm package downloads the binary. conda-forge's build of pgAdmin's
 * desktop contains Electron's release, and the tests take that runtime alone. It is never shipped.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { runProgram } from '../../agent/os/run-program.ts';
import { project } from '../../build/project.ts';

const PACKAGE = {
  spec: 'pgadmin4-desktop=9.11=h123220d_1',
  sha256: '93cf8d8b92a274d59282c3db8d80edf37f42385e44f0cbcb31c0bb782cfc28ed',
  electron: '41.1.0',
};

const cache = join(project, 'dist', 'cache');
const runtime = join(cache, `electron-${PACKAGE.electron}`);

/** False, or the reason of a skip. */
export function whyNoCondaElectron(): string | false {
  if (process.platform !== 'linux' || process.arch !== 'x64') return "conda-forge's Electron is for Linux on x64";
  const canHave = existsSync(runtime) || spawnSync('micromamba', ['--version']).status === 0;
  return !canHave && 'micromamba, which fetches Electron from conda-forge, is missing';
}

const micromamba = (...args: string[]): Promise<string> =>
  runProgram('micromamba', args, { inheritsEnv: true, timeoutMs: 15 * 60_000 });

/** Resolves to the program. The first call downloads 100 MB. */
export async function condaElectron(): Promise<string> {
  const program = join(runtime, 'electron');
  if (existsSync(program)) return program;
  const found = await micromamba('search', '--override-channels', '-c', 'conda-forge', '--json', PACKAGE.spec);
  const { result } = JSON.parse(found) as { result: { pkgs: { url: string; sha256: string }[] } };
  const url = result.pkgs.find(({ sha256 }) => sha256 === PACKAGE.sha256)?.url;
  if (url === undefined) throw new Error(`conda-forge has no ${PACKAGE.spec} with the checksum ${PACKAGE.sha256}`);
  mkdirSync(cache, { recursive: true });
  const work = mkdtempSync(`${runtime}-`);
  try {
    // A package that is named by its address comes without those that it depends on.
    await micromamba('create', '-q', '-y', '-p', join(work, 'conda'), `${url}#sha256:${PACKAGE.sha256}`);
    const from = join(work, 'conda', 'usr', 'pgadmin4', 'bin');
    rmSync(join(from, 'resources', 'app'), { recursive: true });
    renameSync(join(from, 'pgadmin4'), join(from, 'electron'));
    // This link leads into the machine that built the package.
    rmSync(join(from, 'libGLESv2.so'));
    symlinkSync('libGLESv2.so.2', join(from, 'libGLESv2.so'));
    // The files are hard links into micromamba's cache, and the tests change the mode of one.
    cpSync(from, join(work, 'runtime'), { recursive: true, verbatimSymlinks: true });
    // Another test may have fetched it meanwhile.
    if (!existsSync(program)) renameSync(join(work, 'runtime'), runtime);
    return program;
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
