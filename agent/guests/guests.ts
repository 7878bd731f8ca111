/** The guests (virtual machines and containers) whose definitions lie in the tree. */
import type { ArchivedGuests } from '../core/health/observation/observation.ts';
import type { TreeAccess } from '../node/node.ts';
import { fromBase64, namesIn } from '../node/tree/tree-files.ts';
import { ARCHIVE, removedNodes } from '../rollout/news/removed-nodes.ts';

/** Folders of a node's guests. */
const GUEST_FOLDERS = ['qemu-server', 'lxc', 'openvz'] as const;

/** Is the path below a folder of guests? */
export function isOfGuests(path: string): boolean {
  const folder = /^nodes\/[^/]+\/([^/]+)/.exec(path)?.[1];
  return GUEST_FOLDERS.some((one) => one === folder);
}

export interface Guest {
  /** Its number, which is unique in a cluster. */
  readonly vmid: number;
  readonly node: string;
  readonly type: (typeof GUEST_FOLDERS)[number];
}

/** Sorted by number. `above`: the folder that has those of the nodes. */
export async function guestsOf(tree: TreeAccess, node: string, above = 'nodes'): Promise<Guest[]> {
  const found: Guest[] = [];
  for (const type of GUEST_FOLDERS) {
    for (const name of await namesIn(tree, `${above}/${node}/${type}`)) {
      if (/^[1-9][0-9]*\.conf$/.test(name)) found.push({ vmid: Number.parseInt(name, 10), node, type });
    }
  }
  return found.sort((a, b) => a.vmid - b.vmid);
}

export async function allGuests(tree: TreeAccess, above = 'nodes'): Promise<Guest[]> {
  const lists = await Promise.all((await namesIn(tree, above)).map((node) => guestsOf(tree, node, above)));
  return lists.flat().sort((a, b) => a.vmid - b.vmid);
}

export interface NodeGuests {
  readonly node: string;
  readonly guests: number;
}

/** A node that was online at its removal has kept its guests, so their archived files are only copies. */
async function listArchivedGuests(tree: TreeAccess): Promise<ArchivedGuests[]> {
  const archived = await allGuests(tree, ARCHIVE);
  if (archived.length === 0) return [];
  // The node may have joined again with its guests.
  const owners = await guestOwners(tree);
  const guests = archived.filter(({ vmid }) => !owners.has(vmid));
  const records = (await removedNodes(tree)).sort((a, b) => b.atMs - a.atMs);
  return [...Map.groupBy(guests, ({ node }) => node)].flatMap(([node, own]) => {
    const record = records.find(({ name }) => name === node);
    const ids = own.map(({ type, vmid }) => `${type === 'qemu-server' ? 'vm' : 'ct'}:${vmid}`);
    return record?.wasOffline === true ? { node, ids, removedMs: record.atMs } : [];
  });
}

const COUNT_EVERY_MS = 5_000;

/** Counts the guests of all nodes in the background, and only after changes, so that no caller waits. */
export class GuestCounter {
  /** As of the last count. */
  archived: readonly ArchivedGuests[] = [];
  readonly #tree: TreeAccess;
  readonly #changed: () => void;
  #counts: readonly NodeGuests[] | null = null;
  #isStale = true;
  #countedMs = -Infinity;

  /** `changed` is called after each new count. */
  constructor(tree: TreeAccess, changed: () => void) {
    this.#tree = tree;
    this.#changed = changed;
  }

  /** '' stands for all paths. */
  noteChange(path: string): void {
    this.#isStale ||= path === '' || isOfGuests(path) || path.startsWith(ARCHIVE);
  }

  /** The number of guests of each node that has some; null before the first count. */
  counts(nowMs: number): readonly NodeGuests[] | null {
    if (this.#isStale && nowMs - this.#countedMs >= COUNT_EVERY_MS) {
      this.#isStale = false;
      this.#countedMs = nowMs;
      void this.#count();
    }
    return this.#counts;
  }

  async #count(): Promise<void> {
    try {
      this.#counts = countGuests(fromBase64(await this.#tree.read('.vmlist')));
      this.archived = await listArchivedGuests(this.#tree);
      this.#changed();
    } catch {
      // pmxcfs does not run yet, or has stopped.
      this.#isStale = true;
    }
  }
}

/** `vmlist`: the text of the file `.vmlist`. */
export function countGuests(vmlist: string): NodeGuests[] {
  const counts = new Map<string, number>();
  for (const node of ownersIn(vmlist).values()) counts.set(node, (counts.get(node) ?? 0) + 1);
  return [...counts].map(([node, guests]) => ({ node, guests }));
}

function ownersIn(vmlist: string): Map<number, string> {
  const { ids = {} } = JSON.parse(vmlist) as { readonly ids?: Readonly<Record<string, { readonly node: string }>> };
  return new Map(Object.entries(ids).map(([vmid, { node }]) => [Number(vmid), node]));
}

/** Reads which node has the file of each guest, with one read for all. */
export const guestOwners = async (tree: Pick<TreeAccess, 'read'>): Promise<ReadonlyMap<number, string>> =>
  ownersIn(fromBase64(await tree.read('.vmlist')));
