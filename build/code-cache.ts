/** Saves V8's compiled code of the back end and the demo in dist/code-cache, so that a package starts faster (electron/code-cache.ts). */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { CODE_CACHE } from '../electron/code-cache.ts';
import { project } from './project.ts';
import { runInGroup } from './test-run/process-group.ts';

const DEADLINE_MS = 5 * 60_000;

export const removeCodeCache = (dist: string): Promise<void> =>
  rm(join(dist, CODE_CACHE), { recursive: true, force: true });

/** The code fits only the Electron that has compiled it, so `electron` must be the program of the package. Rejects when it cannot run. */
export async function writeCodeCache(electron: string, dist: string): Promise<void> {
  await removeCodeCache(dist);
  await mkdir(join(dist, CODE_CACHE));
  const folder = await mkdtemp(join(tmpdir(), 'ringmaster-code-cache-'));
  try {
    await build({
      entryPoints: [join(project, 'electron', 'code-cache-writer.ts')],
      outfile: join(folder, 'main.cjs'),
      bundle: true,
      platform: 'node',
      external: ['electron'],
      logLevel: 'warning',
    });
    await writeFile(join(folder, 'package.json'), JSON.stringify({ name: 'code-cache', main: 'main.cjs' }));
    // It opens no page, so it needs neither a display nor the sandbox, which Chromium refuses to root.
    const options = ['--no-sandbox', '--disable-gpu', '--ozone-platform=headless', `--user-data-dir=${folder}`];
    const command = [electron, ...options, folder, `--dist=${dist}`];
    const env = { ELECTRON_RUN_AS_NODE: undefined };
    const { status, output } = await runInGroup(command, { deadlineMs: DEADLINE_MS, env });
    if (status !== 0) throw new Error(`Electron ended with ${status ?? 'a signal'}: ${output.trim()}`);
  } finally {
    await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
