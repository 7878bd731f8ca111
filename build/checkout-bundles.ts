/** The bundles from which a checkout runs its commands. From the sources they would take several times as long to start. */
import { isBuildCurrent, type Build } from './build-record.ts';

const root = `${import.meta.dirname}/..`;

export type BundleName = 'command' | 'pvecm-conf-check';

export const describeBuild = (name: BundleName): Build => ({
  root,
  recordFile: `dist/command/${name}-record.json`,
  outputs: [`dist/command/${name}.cjs`],
  extraInputs: ['agent-program', 'ascii', 'command-bundle', 'loads-when-used', 'script-files'].map(
    (file) => `build/${file}.ts`,
  ),
});

/** Builds the bundle if a source has changed, and returns its path. Null in a checkout that this user cannot write to. */
export function ensureBundle(name: BundleName): string | null {
  const build = describeBuild(name);
  const runBuilder = (): number | null =>
    process
      .getBuiltinModule('node:child_process')
      .spawnSync(process.execPath, [`${root}/build/command-bundle.ts`, name], { stdio: 'ignore' }).status;
  return isBuildCurrent(build) || runBuilder() === 0 ? `${root}/${build.outputs[0]}` : null;
}
