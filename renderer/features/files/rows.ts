/** The lines of the file tree: any one can be found without making the others, of which there may be 100 000. Pure. */
import type { TreeEntry } from '../../../electron/host/api.ts';

/** Entries that are read at once. */
export const PAGE = 200;

/** A folder of which some pages were read. */
export interface PagedFolder {
  readonly total: number;
  readonly pages: ReadonlyMap<number, readonly TreeEntry[]>;
}

export interface Row {
  readonly folder: string;
  /** In the folder. */
  readonly position: number;
  /** Entries of the folder. */
  readonly total: number;
  /** 1 for the entries of /etc/pve itself. */
  readonly level: number;
  /** Null until its page is read; then so is `path`. */
  readonly entry: TreeEntry | null;
  readonly path: string | null;
}

/** Neighbouring entries of one folder, with no opened folder in between. */
interface Run {
  /** The line of the first entry. */
  readonly start: number;
  readonly folder: string;
  readonly level: number;
  /** The position of the first entry in the folder. */
  readonly from: number;
  readonly count: number;
  /** The line of the folder itself; -1 for /etc/pve. */
  readonly parent: number;
}

export const parentOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf('/')));
const pathIn = (folder: string, name: string): string => (folder === '' ? name : `${folder}/${name}`);

export function entryIn({ pages }: PagedFolder, name: string): { entry: TreeEntry; position: number } | null {
  for (const [page, entries] of pages) {
    const index = entries.findIndex((one) => one.name === name);
    const entry = entries[index];
    if (entry !== undefined) return { entry, position: page * PAGE + index };
  }
  return null;
}

export class Rows {
  readonly length: number;
  readonly #folders: ReadonlyMap<string, PagedFolder>;
  readonly #runs: readonly Run[];

  /** `expanded`: the paths of the opened folders. */
  constructor(folders: ReadonlyMap<string, PagedFolder>, expanded: readonly string[]) {
    const runs: Run[] = [];
    let length = 0;
    const add = (folder: string, level: number, parent: number): void => {
      const own = folders.get(folder);
      if (own === undefined) return;
      const opened = expanded
        .filter((path) => path !== '' && parentOf(path) === folder)
        .flatMap((path) => {
          const found = entryIn(own, path.slice(path.lastIndexOf('/') + 1));
          return found?.entry.kind === 'directory' ? [{ path, position: found.position }] : [];
        })
        .sort((left, right) => left.position - right.position);
      let from = 0;
      const addRun = (end: number): void => {
        if (end > from) runs.push({ start: length, folder, level, from, count: end - from, parent });
        length += Math.max(0, end - from);
        from = end;
      };
      for (const { path, position } of opened) {
        addRun(position + 1);
        add(path, level + 1, length - 1);
      }
      addRun(own.total);
    };
    add('', 1, -1);
    this.length = length;
    this.#folders = folders;
    this.#runs = runs;
  }

  at(line: number): Row | null {
    const run = this.#runAt(line);
    if (run === undefined) return null;
    const { folder, level } = run;
    const own = this.#folders.get(folder);
    const position = run.from + line - run.start;
    const entry = own?.pages.get(Math.floor(position / PAGE))?.[position % PAGE] ?? null;
    const path = entry === null ? null : pathIn(folder, entry.name);
    return { folder, position, total: own?.total ?? 0, level, entry, path };
  }

  /** The line of a path; -1 when it is not shown, or its page was not read. */
  lineOf(path: string): number {
    const folder = parentOf(path);
    const own = this.#folders.get(folder);
    const position = own && entryIn(own, path.slice(path.lastIndexOf('/') + 1))?.position;
    if (position === undefined) return -1;
    const run = this.#runs.find(
      (one) => one.folder === folder && position >= one.from && position < one.from + one.count,
    );
    return run === undefined ? -1 : run.start + position - run.from;
  }

  /** The line of the folder that has this one; -1 for /etc/pve. */
  parentOf(line: number): number {
    return this.#runAt(line)?.parent ?? -1;
  }

  #runAt(line: number): Run | undefined {
    let low = 0;
    let high = this.#runs.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#runs[middle]?.start ?? 0) <= line) low = middle + 1;
      else high = middle;
    }
    const run = this.#runs[low - 1];
    return run !== undefined && line >= 0 && line < run.start + run.count ? run : undefined;
  }
}
