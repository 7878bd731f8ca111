/** The npm packages with which the tests build and run earlier releases, including the Node that those agents shipped with. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { project } from '../project.ts';

/** The last release on Node 24. Its packages also suit all releases before it. */
const RELEASE = 'abdae310275eacf5070dc76e189a24c744776db1';

const run = promisify(execFile);

/** Resolves to their node_modules. A test of nodes has no network, and finds what the run has installed before. */
export async function installReleasedPackages(): Promise<string> {
  const folder = join(project, 'node_modules', '.cache', `packages-${RELEASE}`);
  const modules = join(folder, 'node_modules');
  if (existsSync(modules)) return modules;
  await mkdir(dirname(folder), { recursive: true });
  const cwd = await mkdtemp(`${folder}-`);
  try {
    for (const file of ['package.json', 'package-lock.json'])
      await writeFile(join(cwd, file), (await run('git', ['show', `${RELEASE}:${file}`], { cwd: project })).stdout);
    await run('npm', ['ci', '--prefix', cwd, '--ignore-scripts', '--prefer-offline', '--no-audit'], { cwd });
    await rename(cwd, folder);
  } catch (error) {
    // Another run may have finished first.
    if (!existsSync(modules)) throw error;
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
  return modules;
}
