/**
 * Lists a directory in parts. The thread that answers also passes on the ring's token, which must not wait until 100 000 entries are
 * listed.
 */
import type { ListedPart, TreeEntry } from '../core/pmxcfs/control.ts';

/** Listing and writing so many entries takes about a millisecond. */
const ENTRIES = 500;
/** Lists that one client has begun and not read to the end; the oldest is dropped first. */
const MAX_OPEN = 16;

/** Lets everything else that waits have its turn. */
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** An entry that is replaced meanwhile comes up a second time, and is left out then. */
function* partsOf(entries: Iterable<TreeEntry>): Generator<TreeEntry[], void> {
  const names = new Set<string>();
  let part: TreeEntry[] = [];
  for (const entry of entries) {
    if (names.has(entry.name)) continue;
    names.add(entry.name);
    part.push(entry);
    if (part.length < ENTRIES) continue;
    yield part;
    part = [];
  }
  yield part;
}

export async function wholeList(entries: Iterable<TreeEntry>): Promise<TreeEntry[]> {
  const all: TreeEntry[] = [];
  for (const part of partsOf(entries)) {
    for (const entry of part) all.push(entry);
    if (part.length === ENTRIES) await turn();
  }
  return all;
}

/** The same as JSON. */
export async function listAsJson(entries: Iterable<TreeEntry>): Promise<string> {
  const texts: string[] = [];
  for (const part of partsOf(entries)) {
    if (part.length > 0) texts.push(JSON.stringify(part).slice(1, -1));
    if (part.length === ENTRIES) await turn();
  }
  return `[${texts.join(',')}]`;
}

/** The lists that one client reads part by part. */
export class OpenLists {
  readonly #open = new Map<number, Generator<TreeEntry[], void>>();
  #last = 0;

  begin(entries: Iterable<TreeEntry>): ListedPart {
    this.#last += 1;
    this.#open.set(this.#last, partsOf(entries));
    const [oldest] = this.#open.keys();
    if (this.#open.size > MAX_OPEN && oldest !== undefined) this.#open.delete(oldest);
    return this.next(this.#last);
  }

  next(list: number): ListedPart {
    const open = this.#open.get(list);
    if (open === undefined) throw new Error('ESTALE: this directory listing has expired; list the directory again');
    const entries = open.next().value ?? [];
    if (entries.length === ENTRIES) return { entries, next: list };
    this.#open.delete(list);
    return { entries, next: null };
  }
}
