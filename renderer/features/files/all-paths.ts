/** The paths of people's files in /etc/pve, for the palette. Read once from a host, then kept current by its changes. */
import { shallowReactive } from 'vue';
import { backend } from '../../shared/connection/backend.ts';
import { onTreeChanged } from '../../shared/stores/fleet.ts';

interface Tree {
  /** The files in each directory; '' is the root. */
  readonly folders: Map<string, readonly string[]>;
  readonly paths: readonly string[];
  /** Something has changed since it was read. */
  isStale: boolean;
}

/** This list has only the first files of a larger folder. The page Files finds the others. */
const MAX_IN_FOLDER = 5_000;
/** Calls at the same time, which leaves the connection free for others. */
const AT_ONCE = 6;

/** The agents keep their own records in these: tasks, rollouts, keys. The page Files still shows them. */
const INTERNAL = ['ringmaster', 'priv/ringmaster'];

const trees = shallowReactive(new Map<string, Tree>());
onTreeChanged((clusterId, path) => {
  const tree = trees.get(clusterId);
  if (tree === undefined || INTERNAL.some((folder) => path.startsWith(`${folder}/`))) return;
  if (path === '') tree.folders.clear();
  const parent = path.split('/').slice(0, -1).join('/');
  tree.folders.delete(parent);
  tree.folders.delete(path);
  tree.isStale = true;
});

/** The known paths; none before the first `readPaths` has ended. */
export const pathsOf = (clusterId: string): readonly string[] => trees.get(clusterId)?.paths ?? [];

/** Reads the directories that are new or have changed. Directories that cannot be read are left out. */
export async function readPaths(clusterId: string, hostId: string): Promise<void> {
  const known = trees.get(clusterId);
  if (known?.isStale === false) return;
  const before = known?.folders ?? new Map<string, readonly string[]>();
  const folders = new Map<string, readonly string[]>();
  const tree: Tree = { folders, paths: known?.paths ?? [], isStale: false };
  trees.set(clusterId, tree);
  const waiting = [''];
  const read = async (folder: string): Promise<void> => {
    if (INTERNAL.includes(folder)) return;
    // A directory ends in a slash.
    const names = before.get(folder) ?? (await namesIn(hostId, folder));
    if (names === null) return;
    folders.set(folder, names);
    for (const name of names)
      if (name.endsWith('/')) waiting.push(`${folder}${folder === '' ? '' : '/'}${name.slice(0, -1)}`);
  };
  while (waiting.length > 0) await Promise.all(waiting.splice(0, AT_ONCE).map(read));
  const paths = [...folders].flatMap(([folder, names]) =>
    names.filter((name) => !name.endsWith('/')).map((name) => (folder === '' ? name : `${folder}/${name}`)),
  );
  trees.set(clusterId, { folders, paths, isStale: tree.isStale || !folders.has('') });
}

async function namesIn(hostId: string, folder: string): Promise<readonly string[] | null> {
  try {
    const { entries } = await backend.listPage(hostId, folder, { from: 0, most: MAX_IN_FOLDER });
    // The links in /etc/pve lead to directories that are listed anyway.
    return entries
      .filter(({ kind }) => kind !== 'link')
      .map(({ name, kind }) => (kind === 'directory' ? `${name}/` : name));
  } catch {
    return null;
  }
}
