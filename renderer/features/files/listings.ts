/** The opened folders of /etc/pve, read from one host and kept current: only the pages that are on the screen. */
import { computed, ref, shallowRef, watch, type ComputedRef, type Ref } from 'vue';
import type { HostView, PageQuery, TreeEntry } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { asError } from '../../shared/connection/call.ts';
import { entryIn, PAGE, parentOf, Rows, type PagedFolder, type Row } from './rows.ts';

export interface FileNode {
  /** Relative to /etc/pve. */
  readonly path: string;
  readonly entry: TreeEntry;
}

export interface Listings {
  readonly rows: ComputedRef<Rows>;
  readonly expanded: Ref<string[]>;
  /** Only files with this text in their names are shown. */
  readonly filter: Ref<string>;
  readonly loading: ComputedRef<boolean>;
  /** Why the root could not be read; null when it could. */
  readonly failure: ComputedRef<string | null>;
  find(path: string): FileNode | null;
  /** The kind of the entry, read if needed; null when there is none. */
  lookUp(path: string): Promise<TreeEntry['kind'] | null>;
  /** Opens every folder on the way to a path, and keeps its entry current. */
  reveal(path: string): void;
  /** These rows are on the screen. */
  show(rows: readonly Row[]): void;
  /** A path changed on some node; '' stands for all. */
  changed(path: string): void;
  reload(): void;
  /** Reads the open folders again, and the one that a path is in. */
  look(path: string | null): Promise<void>;
}

/** Changes within this time cause a single reload, in milliseconds. */
const GATHER_MS = 150;
/** Pages that a quick scroll only passes are not read. */
const REST_MS = 60;

/** The entry at a path, without the rest of its folder; null when there is none. */
export async function entryAt(hostId: string, path: string): Promise<TreeEntry | null> {
  const name = path.slice(path.lastIndexOf('/') + 1);
  const { entries } = await backend.listPage(hostId, parentOf(path), { from: 0, most: 1, around: name });
  return entries.find((entry) => entry.name === name) ?? null;
}

export function useListings(hostId: Readonly<Ref<string | null>>): Listings {
  const folders = shallowRef<ReadonlyMap<string, PagedFolder>>(new Map());
  const rootFailure = ref<string | null>(null);
  const expanded = ref<string[]>([]);
  const filter = ref('');
  /** The pages on the screen, by folder. */
  let shown = new Map<string, Set<number>>();
  /** The entry of the open file, which may be in no page that was read. */
  const revealed = shallowRef<FileNode | null>(null);
  let revealedPath = '';
  const pending = new Set<string>();
  let timer: ReturnType<typeof setTimeout> | undefined;
  let resting: ReturnType<typeof setTimeout> | undefined;

  const put = (path: string, folder: PagedFolder): void => {
    folders.value = new Map(folders.value).set(path, folder);
  };
  const queryOf = (page: number): PageQuery => ({
    from: page * PAGE,
    most: PAGE,
    ...(filter.value !== '' && { filter: filter.value }),
  });

  /** Pages that must stay: those on the screen, and those with an opened folder. */
  function neededPages(path: string): number[] {
    const needed = new Set(shown.get(path));
    const folder = folders.value.get(path);
    for (const one of expanded.value) {
      const found = folder && parentOf(one) === path ? entryIn(folder, one.slice(one.lastIndexOf('/') + 1)) : null;
      if (found) needed.add(Math.floor(found.position / PAGE));
    }
    return needed.size === 0 ? [0] : [...needed];
  }

  /** Reads these pages. With `keeps`, the others that were read stay. */
  async function read(path: string, numbers: readonly number[], keeps: boolean): Promise<void> {
    const from = hostId.value;
    const text = filter.value;
    if (from === null) return;
    const isCurrent = (): boolean => hostId.value === from && filter.value === text;
    try {
      const pages = await Promise.all(numbers.map((page) => backend.listPage(from, path, queryOf(page))));
      if (!isCurrent()) return;
      const known = keeps ? (folders.value.get(path)?.pages ?? []) : [];
      const fresh = pages.map(({ entries }, index) => [numbers[index] ?? 0, entries] as const);
      put(path, { total: pages.at(-1)?.total ?? 0, pages: new Map([...known, ...fresh]) });
      if (path === '') rootFailure.value = null;
    } catch (error) {
      if (!isCurrent()) return;
      put(path, { total: 0, pages: new Map() });
      if (path === '') rootFailure.value = asError(error).message;
    }
  }

  async function load(path: string): Promise<void> {
    await read(path, neededPages(path), false);
    const isRevealedHere = revealedPath !== '' && parentOf(revealedPath) === path;
    if (isRevealedHere && nodeIn(revealedPath) === null) await readRevealed();
  }

  async function readRevealed(): Promise<void> {
    const from = hostId.value;
    const path = revealedPath;
    if (from === null || path.endsWith('/')) return;
    const entry = await entryAt(from, path).catch(() => null);
    if (hostId.value === from && revealedPath === path) revealed.value = entry && { path, entry };
  }

  function loadAll(): void {
    for (const path of new Set(['', ...expanded.value])) void load(path);
  }
  watch(
    hostId,
    () => {
      folders.value = new Map();
      revealed.value = null;
      loadAll();
    },
    { immediate: true },
  );
  watch(expanded, (paths) => {
    for (const path of paths) if (!folders.value.has(path)) void load(path);
  });
  watch(filter, () => {
    shown = new Map();
    loadAll();
  });

  /** Among the pages that were read. */
  function nodeIn(path: string): FileNode | null {
    const folder = folders.value.get(parentOf(path));
    const entry = folder && entryIn(folder, path.slice(path.lastIndexOf('/') + 1))?.entry;
    return entry ? { path, entry } : null;
  }
  const find = (path: string): FileNode | null =>
    nodeIn(path) ?? (revealed.value?.path === path ? revealed.value : null);

  async function lookUp(path: string): Promise<TreeEntry['kind'] | null> {
    if (hostId.value === null || path === '') return null;
    return (await entryAt(hostId.value, path).catch(() => null))?.kind ?? null;
  }

  function reveal(path: string): void {
    const parts = path.split('/').slice(0, -1);
    const above = parts.map((_, index) => parts.slice(0, index + 1).join('/'));
    const missing = above.filter((one) => !expanded.value.includes(one));
    if (missing.length > 0) expanded.value = [...expanded.value, ...missing];
    revealedPath = path;
    void readRevealed();
  }

  function show(rows: readonly Row[]): void {
    shown = new Map();
    for (const { folder, position } of rows) {
      const pages = shown.get(folder) ?? new Set();
      shown.set(folder, pages.add(Math.floor(position / PAGE)));
    }
    clearTimeout(resting);
    resting = setTimeout(() => {
      for (const [path, pages] of shown) {
        const missing = [...pages].filter((page) => folders.value.get(path)?.pages.has(page) === false);
        if (missing.length > 0) void read(path, missing, true);
      }
    }, REST_MS);
  }

  function changed(path: string): void {
    if (path === '') return reload();
    for (const one of [parentOf(path), path]) if (folders.value.has(one)) pending.add(one);
    timer ??= setTimeout(() => void follow(), GATHER_MS);
  }

  /** While files are written all the time, the host gets four times as long to rest as it takes to answer. */
  async function follow(): Promise<void> {
    const begun = performance.now();
    const paths = [...pending];
    pending.clear();
    await Promise.all(paths.map(load));
    const pause = Math.max(GATHER_MS, 4 * (performance.now() - begun));
    timer = paths.length === 0 ? undefined : setTimeout(() => void follow(), pause);
  }

  function reload(): void {
    for (const path of new Set(['', ...folders.value.keys()])) void load(path);
  }

  async function look(path: string | null): Promise<void> {
    const open = new Set(['', ...expanded.value, ...(path === null ? [] : [parentOf(path)])]);
    await Promise.all([...open].filter((one) => folders.value.has(one)).map(load));
  }

  return {
    rows: computed(() => new Rows(folders.value, expanded.value)),
    expanded,
    filter,
    loading: computed(() => !folders.value.has('')),
    failure: computed(() => rootFailure.value),
    find,
    lookUp,
    reveal,
    show,
    changed,
    reload,
    look,
  };
}

/** Is the host connected, and does its /etc/pve work? */
export function servesFiles(host: HostView): boolean {
  if (host.connection.kind !== 'connected') return false;
  if (host.filesOverSsh === true) return host.report?.trouble?.part !== 'files';
  return host.agent.kind === 'running' && (host.report?.fileSystem ?? null) !== null;
}
