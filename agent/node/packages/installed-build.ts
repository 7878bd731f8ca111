/** Finds the build of Corosync that reads corosync.conf on this machine. */
import { statSync } from 'node:fs';
import { isAtLeast, readBuild, type Builds } from '../../core/conf/builds.ts';
import { dialectOfEngine, type EngineKind } from '../../core/conf/engines.ts';
import type { Dialect } from '../../core/conf/index.ts';
import { runProgramSync } from '../../os/run-program.ts';
import { programPath } from './node-packages.ts';

const ANSWER_MS = 2_000;

let known: { readonly stamp: string; readonly builds: Builds } | null = null;

/**
 * Empty without Corosync 3, and when it does not answer. pmxcfs asks while a write waits, so the program runs only once after each
 * update.
 */
export function listInstalledBuilds(program = programPath('corosync')): Builds {
  if (program === null) return [];
  try {
    const { ctimeMs, ino } = statSync(program);
    const stamp = `${ino} ${ctimeMs}`;
    if (known?.stamp !== stamp) {
      const build = readBuild(runProgramSync(program, ['-v'], { timeoutMs: ANSWER_MS }));
      known = { stamp, builds: build !== null && isAtLeast(build.version, '3') ? [build] : [] };
    }
    return known.builds;
  } catch {
    return [];
  }
}

/** The options that validate a file for this engine as it is installed here. */
export const installedReader = (engine: EngineKind): { readonly dialect: Dialect; readonly builds: Builds } => ({
  dialect: dialectOfEngine(engine),
  builds: engine === 'corosync' ? listInstalledBuilds() : [],
});
