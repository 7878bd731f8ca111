/** Folders that the first test file of a run makes, and the others use. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RUN_FOLDER } from '../../build/test-run/environment.ts';

let ownFolder: string | null = null;

/** A file that runs without `npm test` shares nothing. */
function runFolder(): string {
  const shared = process.env[RUN_FOLDER];
  if (shared !== undefined) return shared;
  if (ownFolder === null) {
    const made = mkdtempSync(join(tmpdir(), 'ringmaster-run-'));
    process.once('exit', () => rmSync(made, { recursive: true, force: true }));
    ownFolder = made;
  }
  return ownFolder;
}

/** Resolves to the folder of this name, which callers must not change. `make` fills an empty folder, unless another file has. */
export async function madeOnce(name: string, make: (folder: string) => Promise<void>): Promise<string> {
  const folder = join(runFolder(), name);
  // flock(1), because the lock of the lab does not reach into other network namespaces. It ends with its standard input.
  const holder = spawn('flock', [`${folder}.lock`, 'sh', '-c', 'echo; cat'], { stdio: ['pipe', 'pipe', 'inherit'] });
  try {
    await once(holder.stdout, 'data');
    if (existsSync(folder)) return folder;
    const partial = `${folder}.new`;
    rmSync(partial, { recursive: true, force: true });
    mkdirSync(partial);
    await make(partial);
    renameSync(partial, folder);
    return folder;
  } finally {
    holder.stdin.end();
  }
}
