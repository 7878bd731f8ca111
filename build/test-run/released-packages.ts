/** Installs the dependencies of an earlier release, so that the upgrade tests run old agents with their old libraries and Node. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { project } from '../project.ts';
import { RELEASES } from '../releases.ts';

/** 0.4.0, the last release on Node 24. All earlier releases also build with its package-lock.json. */
const SHARED_LOCK = 8;

const run = promisify(execFile);

/** The test runner calls this in advance, because the tests in test/node run without network access. */
export async function installAllReleasedPackages(): Promise<void> {
  for (const commit of RELEASES.slice(SHARED_LOCK)) await installReleasedPackages(commit);
}

/** Resolves to the path of the installed node_modules. */
export async function installReleasedPackages(commit: string): Promise<string> {
  const index = RELEASES.findIndex((known) => known.startsWith(commit));
  const release = RELEASES[Math.max(index, SHARED_LOCK)] ?? commit;
  const folder = join(project, 'node_modules', '.cache', `packages-${release}`);
  const modules = join(folder, 'node_modules');
  if (existsSync(modules)) return modules;
  await mkdir(dirname(folder), { recursive: true });
  const cwd = await mkdtemp(`${folder}-`);
  try {
    for (const file of ['package.json', 'package-lock.json'])
      await writeFile(join(cwd, file), (await run('git', ['show', `${release}:${file}`], { cwd: project })).stdout);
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
