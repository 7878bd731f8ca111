/** Builds the page into dist/renderer when it is missing or one of its sources has changed. */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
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

/** Resolves to the directory. Rejects with the output of vite. */
export async function buildPage(project: string): Promise<string> {
  const directory = join(project, 'dist', 'renderer');
  const build = describeBuild(project);
  if (!isCheckout || isBuildCurrent(build)) return directory;
  const vite = join(project, 'node_modules', 'vite', 'bin', 'vite.js');
  if (!existsSync(vite)) throw new Error('vite is not installed: run npm install');
  const startedMs = Date.now();
  await new Promise<void>((resolve, reject) => {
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
      if (code === 0) resolve();
      else reject(new Error(`the page could not be built:\n${words.trim()}`));
    });
  });
  // The list has absolute paths, which must not reach a package.
  const list = join(directory, 'sources.json');
  const modules = JSON.parse(readFileSync(list, 'utf8')) as string[];
  rmSync(list);
  recordBuild(
    build,
    modules.map((file) => relative(project, file).replaceAll('\\', '/')),
    startedMs,
  );
  return directory;
}
