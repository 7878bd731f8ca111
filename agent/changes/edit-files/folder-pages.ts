/**
 * The folders that a desktop has open, read once and kept current by the changes that pmxcfs tells. Sorting 100 000 names takes up to a
 * second, so this belongs into the process that serves the desktop, and not into the one of the ring.
 */
import type { TreeEntry } from '../../core/pmxcfs/control.ts';
import { errnoOf } from '../../core/tree/file-calls.ts';
import { inOrder, pageOf, placeOf, type Page, type PageQuery } from '../../core/tree/folder-order.ts';
import { LINKS } from '../../core/tree/presentation.ts';
import type { TreeAccess } from '../../node/node.ts';

/** Folders that are kept; the oldest is dropped first. */
const MAX_FOLDERS = 32;
/** After more changes than this, reading the whole folder again is quicker. */
const MAX_CHANGED = 1_000;

interface Folder {
  /** In order. */
  entries: readonly TreeEntry[];
  /** Names of entries that have changed since. */
  readonly changed: Set<string>;
  isWhole: boolean;
  /** Resolves when `entries` are as the last caller needs them. */
  ready: Promise<void>;
}

export class FolderPages {
  readonly #tree: Pick<TreeAccess, 'list' | 'stat'>;
  readonly #folders = new Map<string, Folder>();

  constructor(tree: Pick<TreeAccess, 'list' | 'stat'>) {
    this.#tree = tree;
  }

  /** `isWatched`: `changed` is called for all changes from now on. */
  async page(path: string, query: PageQuery, isWatched: boolean): Promise<Page<TreeEntry>> {
    // pmxcfs reports changes under the real path only, so a folder behind a link cannot be kept current.
    const isKept = isWatched && !LINKS.has(path.split('/')[0] ?? '');
    const folder = (isKept ? this.#folders.get(path) : undefined) ?? this.#open(path, isKept);
    folder.ready = folder.ready.then(() => this.#renew(path, folder));
    try {
      await folder.ready;
    } catch (error) {
      if (this.#folders.get(path) === folder) this.#folders.delete(path);
      throw error;
    }
    return pageOf(folder.entries, query);
  }

  /** '' stands for all paths. */
  changed(path: string): void {
    const end = path.lastIndexOf('/');
    this.#folders.get(path.slice(0, Math.max(0, end)))?.changed.add(path.slice(end + 1));
    // Also forget the folders below a folder that was removed or renamed.
    for (const known of this.#folders.keys())
      if (path === '' || known === path || known.startsWith(`${path}/`)) this.#folders.delete(known);
  }

  #open(path: string, isKept: boolean): Folder {
    const folder: Folder = { entries: [], changed: new Set(), isWhole: false, ready: Promise.resolve() };
    if (isKept) this.#folders.set(path, folder);
    const [oldest] = this.#folders.keys();
    if (this.#folders.size > MAX_FOLDERS && oldest !== undefined) this.#folders.delete(oldest);
    return folder;
  }

  async #renew(path: string, folder: Folder): Promise<void> {
    const names = new Set(folder.changed);
    folder.changed.clear();
    if (!folder.isWhole || names.size > MAX_CHANGED) {
      folder.entries = (await this.#tree.list(path)).sort(inOrder);
      folder.isWhole = true;
      return;
    }
    if (names.size === 0) return;
    const present = await Promise.all([...names].map((name) => this.#entryAt(path === '' ? name : `${path}/${name}`)));
    const entries = folder.entries.filter(({ name }) => !names.has(name));
    for (const entry of present) if (entry !== null) entries.splice(placeOf(entries, entry), 0, entry);
    folder.entries = entries;
  }

  async #entryAt(path: string): Promise<TreeEntry | null> {
    try {
      return await this.#tree.stat(path);
    } catch (error) {
      if (errnoOf(error) === 'ENOENT' || errnoOf(error) === 'ENOTDIR') return null;
      throw error;
    }
  }
}
