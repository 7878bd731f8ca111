/** Lists the files that a person has named, and those in the named directories. */
import { readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, join, resolve, sep } from 'node:path';
import { MAX_FILES } from '../core/intake/packing.ts';

export interface ListedFile {
  readonly path: string;
  /** With forward slashes, from the directory that was named. */
  readonly name: string;
  readonly writtenMs: number;
  readonly bytes: number;
}

/** `notes`: a sentence on what was skipped, if anything was. Throws for a path that does not exist, and for too many files. */
export function listFiles(paths: readonly string[]): { files: ListedFile[]; notes: string[] } {
  const files = new Map<string, ListedFile>();
  const passed: string[] = [];
  const addFile = (path: string, name: string, writtenMs: number, bytes: number): void => {
    if (files.size >= MAX_FILES)
      throw new Error(`there are more than ${MAX_FILES} files: specify only the relevant logs`);
    files.set(resolve(path), { path, name, writtenMs, bytes });
  };
  const addFolder = (top: string, below: string, shown: string): void => {
    for (const entry of readdirSync(join(top, below), { withFileTypes: true })) {
      const path = below + entry.name;
      const name = shown + below + entry.name;
      try {
        const place = entry.isSymbolicLink() ? realpathSync(join(top, path)) : join(top, path);
        const found = statSync(place);
        if (entry.isDirectory()) addFolder(top, `${path}/`, shown);
        // Symbolic links inside a folder are skipped: in an unpacked sos report, they point to files of this computer.
        else if (found.isFile() && (below === '' || !entry.isSymbolicLink()))
          addFile(place, name, found.mtimeMs, found.size);
        else if (!entry.isSymbolicLink() || !place.startsWith(top + sep)) passed.push(name);
      } catch (error) {
        if (files.size >= MAX_FILES) throw error;
        passed.push(name);
      }
    }
  };
  for (const path of paths) {
    const found = statSync(path, { throwIfNoEntry: false });
    if (found === undefined) throw new Error(`${path} does not exist`);
    const shown = paths.length > 1 ? path.replaceAll(sep, '/').replace(/\/$/, '') : null;
    if (found.isDirectory()) addFolder(realpathSync(path), '', shown === null ? '' : `${shown}/`);
    else addFile(path, shown ?? basename(path), found.isFile() ? found.mtimeMs : Date.now(), found.size);
  }
  const more = passed.length > 3 ? ` and ${passed.length - 3} more` : '';
  const skipped = `Skipped symbolic links, special files and unreadable directories: ${passed.slice(0, 3).join(', ')}${more}.`;
  return { files: [...files.values()], notes: passed.length === 0 ? [] : [skipped] };
}
