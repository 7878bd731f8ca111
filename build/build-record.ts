/** Records the files that a build has read and written, so that the next start knows whether its output is current. */
import type * as DurableFile from '../agent/os/durable-file.ts';

// Every command of a checkout waits for this file. An import would load the parts of these modules that it does not need.
const { globSync, readFileSync, statSync } = process.getBuiltinModule('node:fs');
const { createRequire } = process.getBuiltinModule('node:module');
const { join } = process.getBuiltinModule('node:path');

/** These two stand for all libraries: the wanted versions, and the installed ones. */
const LOCK_FILES = ['package-lock.json', 'node_modules/.package-lock.json'];

/** The hash of a folder, a virtual module or a missing file. */
const NO_FILE = 'no file';

/** A file system may give two writes within this time the same ctime. */
const CTIME_PRECISION_MS = 2000;

/** All paths are relative to `root`. */
export interface Build {
  readonly root: string;
  readonly recordFile: string;
  readonly outputs: readonly string[];
  /** Paths, or glob patterns with `*` or `{`, of inputs that the bundler's module graph does not show. */
  readonly extraInputs: readonly string[];
}

/** False when an input or output was changed, added or removed since `recordBuild`, or when no record exists. */
export function isBuildCurrent(build: Build): boolean {
  const recorded = readRecord(join(build.root, build.recordFile));
  if (recorded === null) return false;
  const files = new Set([...recorded.keys(), ...build.outputs, ...listExtraInputs(build)]);
  let hasNewTimes = false;
  for (const file of files) {
    const entry = recorded.get(file);
    if (!Array.isArray(entry)) return false;
    const path = `${build.root}/${file}`;
    const ctimeMs = statFile(path)?.ctimeMs;
    if (entry[1] === ctimeMs) continue;
    if (entry[0] !== hashFile(path)) return false;
    if (entry[0] === NO_FILE || !isSettled(ctimeMs)) continue;
    recorded.set(file, [entry[0], ctimeMs]);
    hasNewTimes = true;
  }
  try {
    // The output is always too young for its ctime when it is recorded, and would be read at every start.
    if (hasNewTimes) writeRecord(build, Object.fromEntries(recorded));
  } catch {
    // This user cannot write to the checkout.
  }
  return true;
}

const isSettled = (ctimeMs = Infinity): boolean => ctimeMs < Date.now() - CTIME_PRECISION_MS;

/** `modules` is the bundler's module graph. A file that was saved after `startedMs` may have been read before that, so it counts as changed. */
export function recordBuild(build: Build, modules: readonly string[], startedMs: number): void {
  const inputs = [...modules.filter((file) => !file.includes('node_modules/')), ...listExtraInputs(build)];
  const record: Record<string, [hash: string, ctimeMs: number | null]> = {};
  for (const file of [...inputs, ...build.outputs]) {
    const path = join(build.root, file);
    const contents = hashFile(path);
    const { mtimeMs = 0, ctimeMs = Infinity } = (contents === NO_FILE ? undefined : statFile(path)) ?? {};
    // A file from a machine whose clock is ahead must not cause a build at every start.
    const isChanged = !build.outputs.includes(file) && mtimeMs >= startedMs && mtimeMs <= Date.now() + 1000;
    // No program can set a ctime back, so the next check need not read a file that has kept its ctime.
    record[file] = isChanged ? ['changed', null] : [contents, isSettled(ctimeMs) ? ctimeMs : null];
  }
  writeRecord(build, record);
}

function writeRecord(build: Build, record: object): void {
  const { replaceFile } = createRequire(import.meta.url)('../agent/os/durable-file.ts') as typeof DurableFile;
  replaceFile(join(build.root, build.recordFile), JSON.stringify(record));
}

const listExtraInputs = ({ extraInputs, root }: Build): string[] => [
  ...LOCK_FILES,
  ...extraInputs.flatMap((pattern) =>
    /[*{]/.test(pattern) ? globSync(pattern, { cwd: root }).map((file) => file.replaceAll('\\', '/')) : pattern,
  ),
];

const statFile = (path: string) => statSync(path, { throwIfNoEntry: false });

/** Compares contents, because `mv`, `cp -p` and archives give a changed file an old time. */
function hashFile(path: string): string {
  try {
    return process.getBuiltinModule('node:crypto').hash('sha256', readFileSync(path), 'base64');
  } catch {
    return NO_FILE;
  }
}

function readRecord(path: string): Map<string, unknown> | null {
  try {
    const record: unknown = JSON.parse(readFileSync(path, 'utf8'));
    return typeof record === 'object' && record !== null ? new Map(Object.entries(record)) : null;
  } catch {
    return null;
  }
}
