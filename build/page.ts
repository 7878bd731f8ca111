/** Builds the page into dist/renderer when it is missing or one of its sources has changed. */
import { spawn } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readFileOrNull } from '../agent/os/durable-file.ts';
import { isBuildCurrent, recordBuild, type Build } from './build-record.ts';
import { isCheckout } from './project.ts';

const describeBuild = (root: string): Build => ({
  root,
  recordFile: 'dist/renderer-record.json',
  outputs: ['dist/renderer/index.html'],
  extraInputs: [
    // import.meta.glob() finds new files here, and plugins read some without importing them.
    '{renderer,agent/manual}/**/*',
    // Vue compiles the types of props into code.
    'electron/host/api.ts',
    'electron/host/api/**/*',
    'tsconfig*.json',
  ],
});

const MAX_TRIES = 60;

/**
 * Resolves to the directory of the built page. If another process is building the page, this waits and tries again.
 * Rejects with Vite's output when the build fails.
 */
export async function buildPage(project: string): Promise<string> {
  const directory = join(project, 'dist', 'renderer');
  for (let tries = 0; tries < MAX_TRIES; tries += 1) {
    if (!isCheckout || isBuildCurrent(describeBuild(project)) || (await runVite(project, directory))) return directory;
    // The delay is random, so that two processes whose builds were both refused do not retry at the same moment.
    await sleep(1000 + Math.random() * 2000);
  }
  throw new Error('the page could not be built, because another build of it does not end');
}

/** Returns false if Vite refused to run beside another build, or if that build removed this one's list of sources. */
async function runVite(project: string, directory: string): Promise<boolean> {
  const vite = join(project, 'node_modules', 'vite', 'bin', 'vite.js');
  if (!existsSync(vite)) throw new Error('vite is not installed: run npm install');
  const startedMs = Date.now();
  const hasBuilt = await new Promise<boolean>((resolve, reject) => {
    const child = spawn(process.execPath, [vite, 'build', 'renderer', '--logLevel', 'warn'], {
      cwd: project,
      env: { ...process.env, RINGMASTER_LIST_SOURCES: '1' },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let words = '';
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (words += text));
    child.on('error', reject);
    child.on('close', (code) => {
      if (code === 0 || words.includes('Found another Vite build process')) resolve(code === 0);
      else reject(new Error(`the page could not be built:\n${words.trim()}`));
    });
  });
  // The list has absolute paths, which must not reach a package.
  const list = join(directory, 'sources.json');
  const listed = hasBuilt ? readFileOrNull(list) : null;
  if (listed === null) return false;
  rmSync(list, { force: true });
  const modules = JSON.parse(listed.toString()) as string[];
  recordBuild(
    describeBuild(project),
    modules.map((file) => relative(project, file).replaceAll('\\', '/')),
    startedMs,
  );
  return true;
}
