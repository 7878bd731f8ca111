/** The agent of a release, built from this repository's history. */
import { spawnSync } from 'node:child_process';
import { cpSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { must } from '../../electron/lab/run.ts';
import { madeOnce } from './made-once.ts';

/** The commits of all releases, oldest first. Add each new release at the end. */
export const RELEASES = [
  '8b31de84c469612c2d7bae63ada6e74e6402716d',
  '4ab355c8803fa6d205d98a86f464510b2f40736c',
  '38f581743dbb9ed1f50704f6666277000fb0aa67',
  '527a71db3dcfca95d7f6932b00aa43c740d6d1ca',
  '655565af5b3d429b3d3da2392d10b4b83524e3b6',
  'd93dd647d713e82a45e819a422b4decedc57f39e',
  '50290cc0cf8d43c9f60799ccb6529fb838de9174',
  'ca6ff8d6a530e506c0d3cea56d52b93d9f280daf',
] as const;
export const [FIRST_RELEASE] = RELEASES;
const project = join(import.meta.dirname, '../..');

/** The reason to skip the tests when the release cannot be built here; false when it can. */
export const whyNoRelease =
  spawnSync('git', ['cat-file', '-e', `${FIRST_RELEASE}^{commit}`], { cwd: project }).status === 0
    ? false
    : `the history of this repository is shallow or missing: it lacks the first release, ${FIRST_RELEASE.slice(0, 7)}`;

/** Resolves to a checkout of the release, which uses the packages of this one. */
export const releasedSources = (commit: string): Promise<string> =>
  madeOnce(`released-sources-${commit}`, async (folder) => {
    await must('sh', ['-c', 'git archive "$1" | tar -x -C "$2"', 'sh', commit, folder], { cwd: project });
    symlinkSync(join(project, 'node_modules'), join(folder, 'node_modules'));
  });

/** Resolves to a folder like dist/agent. */
export const releasedAgent = (commit: string): Promise<string> =>
  madeOnce(`released-agent-${commit}`, async (folder) => {
    const sources = await releasedSources(commit);
    const arch = process.arch === 'arm64' ? 'arm64' : 'x64';
    await must(process.execPath, [join(sources, 'build/agent-bundle.ts'), arch], { cwd: sources });
    cpSync(join(sources, 'dist/agent'), folder, { recursive: true });
  });
