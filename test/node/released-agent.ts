/** The agent of a release, built from this repository's history. */
import { spawnSync } from 'node:child_process';
import { cpSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { RELEASES } from '../../build/releases.ts';
import { installReleasedPackages } from '../../build/test-run/released-packages.ts';
import { must } from '../../electron/lab/run.ts';
import { madeOnce } from './made-once.ts';

const [FIRST_RELEASE] = RELEASES;
export const LAST_RELEASE = RELEASES.at(-1) ?? FIRST_RELEASE;
const project = join(import.meta.dirname, '../..');

/** The reason to skip the tests when the release cannot be built here; false when it can. */
export const whyNoRelease =
  spawnSync('git', ['cat-file', '-e', `${FIRST_RELEASE}^{commit}`], { cwd: project }).status === 0
    ? false
    : `the history of this repository is shallow or missing: it lacks the first release, ${FIRST_RELEASE.slice(0, 7)}`;

/** Resolves to a checkout of the release, whose node_modules has the old dependencies from released-packages.ts. */
export const releasedSources = (commit: string): Promise<string> =>
  madeOnce(`released-sources-${commit}`, async (folder) => {
    await must('sh', ['-c', 'git archive "$1" | tar -x -C "$2"', 'sh', commit, folder], { cwd: project });
    symlinkSync(await installReleasedPackages(commit), join(folder, 'node_modules'));
  });

/** Resolves to a folder like dist/agent. */
export const releasedAgent = (commit: string): Promise<string> =>
  madeOnce(`released-agent-${commit}`, async (folder) => {
    const sources = await releasedSources(commit);
    const arch = process.arch === 'arm64' ? 'arm64' : 'x64';
    await must(process.execPath, [join(sources, 'build/agent-bundle.ts'), arch], { cwd: sources });
    cpSync(join(sources, 'dist/agent'), folder, { recursive: true });
  });
