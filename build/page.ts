/** Builds the page into dist/renderer when it is missing or older than its sources. */
import { spawn } from 'node:child_process';
import { existsSync, globSync, statSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { isCheckout } from './project.ts';

const SOURCES = [
  'renderer/**/*',
  'agent/{ceph,conf,firewall,health,incidents,manual,may-stop,quorum,rolling,support-report,updates}/**/*',
  'electron/host/api.ts',
  'package-lock.json',
];

/** Resolves to the directory. Rejects with the output of vite. */
export async function buildPage(project: string): Promise<string> {
  const directory = join(project, 'dist', 'renderer');
  if (!isCheckout) return directory;
  const built = statSync(join(directory, 'index.html'), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const changed = globSync(SOURCES, { cwd: project }).some((file) => statSync(join(project, file)).mtimeMs > built);
  if (!changed && built > 0) return directory;
  const vite = join(project, 'node_modules', 'vite', 'bin', 'vite.js');
  if (!existsSync(vite)) throw new Error('vite is not installed: run npm install');
  const begun = new Date();
  await new Promise<void>((resolve, reject) => {
    const child = spawn(process.execPath, [vite, 'build', 'renderer', '--logLevel', 'warn'], {
      cwd: project,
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
  // A source that was saved during the build must count as newer than the page.
  utimesSync(join(directory, 'index.html'), begun, begun);
  return directory;
}
