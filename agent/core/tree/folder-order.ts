/** A folder's entries in the order in which people read them, one page at a time. Pure. */

export interface Listed {
  readonly name: string;
  readonly kind: 'file' | 'directory' | 'link';
}

export interface PageQuery {
  /** The position of the first entry. */
  readonly from: number;
  readonly most: number;
  /** The page that has this name, instead of the one at `from`. */
  readonly around?: string;
  /** Only files whose names contain this text, in capital or small letters. Folders stay. */
  readonly filter?: string;
}

export interface Page<Entry> {
  /** All entries of the folder that the filter leaves. */
  readonly total: number;
  readonly from: number;
  readonly entries: readonly Entry[];
}

/** It takes milliseconds to create, and most commands sort no folder. */
let collator: Intl.Collator | undefined;

/** Hidden entries come last. */
const rankOf = ({ kind, name }: Listed): number => (kind === 'directory' ? 0 : 1) + (name.startsWith('.') ? 2 : 0);

/** Directories first, then by name. Names that only look the same have an order too. */
export function inOrder(left: Listed, right: Listed): number {
  collator ??= new Intl.Collator('en', { numeric: true });
  const byName = collator.compare(left.name, right.name);
  return rankOf(left) - rankOf(right) || (byName !== 0 ? byName : left.name < right.name ? -1 : 1);
}

/** `entries`: in order. */
export function pageOf<Entry extends Listed>(entries: readonly Entry[], query: PageQuery): Page<Entry> {
  const { around, most } = query;
  const wanted = query.filter?.toLowerCase() ?? '';
  const shown =
    wanted === ''
      ? entries
      : entries.filter(({ kind, name }) => kind === 'directory' || name.toLowerCase().includes(wanted));
  const place = around === undefined ? -1 : shown.findIndex(({ name }) => name === around);
  const from = place < 0 ? query.from : place - (place % most);
  return { total: shown.length, from, entries: shown.slice(from, from + most) };
}

/** The place of an entry in a list in order, or where it belongs. */
export function placeOf(entries: readonly Listed[], entry: Listed): number {
  let low = 0;
  let high = entries.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const found = entries[middle];
    if (found !== undefined && inOrder(found, entry) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
