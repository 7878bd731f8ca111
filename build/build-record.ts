/** Records the files that a build has read and written, so that the next start knows whether its output is current. */
import { hash } from 'node:crypto';
import { globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { readFileOrNull, replaceFile } from '../agent/os/durable-file.ts';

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
  /** Glob patterns for inputs that the bundler's module graph does not show. */
  readonly extraInputs: readonly string[];
}

/** False when an input or output was changed, added or removed since `recordBuild`, or when no record exists. */
export function isBuildCurrent(build: Build): boolean {
  const recorded = readRecord(join(build.root, build.recordFile));
  if (recorded === null) return false;
  const files = new Set([...recorded.keys(), ...build.outputs, ...listExtraInputs(build)]);
  return [...files].every((file) => {
    const entry = recorded.get(file);
    const path = join(build.root, file);
    return Array.isArray(entry) && (entry[1] === statFile(path)?.ctimeMs || entry[0] === hashFile(path));
  });
}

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
    record[file] = isChanged
      ? ['changed', null]
      : [contents, ctimeMs < Date.now() - CTIME_PRECISION_MS ? ctimeMs : null];
  }
  replaceFile(join(build.root, build.recordFile), JSON.stringify(record));
}

const listExtraInputs = ({ extraInputs, root }: Build): string[] => [
  ...LOCK_FILES,
  ...globSync([...extraInputs], { cwd: root }).map((file) => file.replaceAll('\\', '/')),
];

const statFile = (path: string) => statSync(path, { throwIfNoEntry: false });

/** Compares contents, because `mv`, `cp -p` and archives give a changed file an old time. */
function hashFile(path: string): string {
  try {
    return hash('sha256', readFileSync(path), 'base64');
  } catch {
    return NO_FILE;
  }
}

function readRecord(path: string): Map<string, unknown> | null {
  try {
    const record: unknown = JSON.parse(readFileOrNull(path)?.toString() ?? 'null');
    return typeof record === 'object' && record !== null ? new Map(Object.entries(record)) : null;
  } catch {
    return null;
  }
}
