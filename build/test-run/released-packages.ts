/** Installs the dependencies of an earlier release, so that the upgrade tests run old agents with their old libraries and Node. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { project } from '../project.ts';

/** The last release that used Node 24. All earlier releases also build with its package-lock.json. */
const RELEASE = 'abdae310275eacf5070dc76e189a24c744776db1';

const run = promisify(execFile);

/**
 * Resolves to the path of the installed node_modules. The test runner calls this in advance, because the tests in test/node run
 * without network access.
 */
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
