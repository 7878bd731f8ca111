/**
 * Open directories. The kernel caches the listing of a directory and uses only the cache as long as each open says that
 * it is still valid. It fills the cache with whatever replies arrive. So the cache must never be filled from two
 * versions, nor with a reply that was on its way while the directory changed: one handle at a time may fill and use it,
 * and after a change the next handle starts it anew once that one is closed. All other handles get their listing from
 * here.
 */
import { FOPEN, listingOf, type DirectoryItem, type DirectoryItems, type Listing } from './protocol.ts';

/** Encoded listings that are kept; the oldest is dropped first. */
const MAX_LISTINGS = 64;

interface OpenDirectory {
  readonly inode: number;
  /** The version that its reader has begun to read. */
  listing: Listing | null;
}

/** The kernel's cache of one directory. */
interface KernelCache {
  /** The open handle that may fill and use it, or null. */
  user: number | null;
  /** Nothing has changed since it was started. */
  valid: boolean;
}

interface HandedDirectory {
  readonly inode: number;
  /** The version that its reader has begun to read. */
  readonly items: readonly (DirectoryItem | undefined)[] | null;
  /** It may fill and use the kernel's cache. */
  readonly usesCache: boolean;
}
export interface HandedDirectories {
  readonly last: number;
  readonly open: ReadonlyMap<number, HandedDirectory>;
}

export class OpenDirectories {
  readonly #items: (inode: number) => DirectoryItems;
  readonly #open = new Map<number, OpenDirectory>();
  readonly #caches = new Map<number, KernelCache>();
  /** Present listings; each is made when a reader needs it. */
  readonly #listings = new Map<number, Listing>();
  #last = 0;

  constructor(items: (inode: number) => DirectoryItems) {
    this.#items = items;
  }

  /** Returns a handle, and what the kernel may do with it (FOPEN_*). */
  open(inode: number): { readonly handle: number; readonly flags: number } {
    this.#last += 1;
    const handle = this.#last;
    const cache = this.#caches.getOrInsert(inode, { user: null, valid: false });
    // Without keepCache the kernel would drop the cache that the other handle uses.
    if (cache.user !== null) {
      this.#open.set(handle, { inode, listing: null });
      return { handle, flags: FOPEN.keepCache };
    }
    const keeps = cache.valid && this.#listings.has(inode);
    // If the kernel drops its cache half way through, the rest must come from the same version.
    this.#open.set(handle, { inode, listing: keeps ? (this.#listings.get(inode) ?? null) : null });
    cache.user = handle;
    cache.valid = true;
    return { handle, flags: FOPEN.cacheDir | (keeps ? FOPEN.keepCache : 0) };
  }

  /** The items from `offset` on that fit into `size` bytes; null for a handle that is not open. */
  read(handle: number, offset: number, size: number): Uint8Array | null {
    const open = this.#open.get(handle);
    if (open === undefined) return null;
    // One pass sees one version; rewinddir(3) starts a new pass.
    if (offset === 0 || open.listing === null) open.listing = this.#present(open.inode);
    return open.listing.page(offset, size);
  }

  close(handle: number): void {
    const open = this.#open.get(handle);
    if (open === undefined) return;
    this.#open.delete(handle);
    const cache = this.#caches.get(open.inode);
    if (cache?.user === handle) cache.user = null;
  }

  handOver(): HandedDirectories {
    const open = new Map<number, HandedDirectory>();
    for (const [handle, { inode, listing }] of this.#open) {
      const items = listing && Array.from({ length: listing.items.length }, (_, index) => listing.items.at(index));
      open.set(handle, { inode, items, usesCache: this.#caches.get(inode)?.user === handle });
    }
    return { last: this.#last, open };
  }
  takeOver({ last, open }: HandedDirectories): void {
    this.#last = last;
    for (const [handle, { inode, items, usesCache }] of open) {
      this.#open.set(handle, { inode, listing: items && listingOf(items) });
      if (usesCache) this.#caches.set(inode, { user: handle, valid: false });
    }
  }

  /** Items were added to this directory, or removed. */
  changed(inode: number): void {
    this.#listings.delete(inode);
    const cache = this.#caches.get(inode);
    if (cache === undefined) return;
    if (cache.user === null) this.#caches.delete(inode);
    else cache.valid = false;
  }
  allChanged(): void {
    for (const inode of [...this.#caches.keys()]) this.changed(inode);
    this.#listings.clear();
  }

  #present(inode: number): Listing {
    const known = this.#listings.get(inode);
    if (known !== undefined) return known;
    const made = listingOf(this.#items(inode));
    this.#listings.set(inode, made);
    if (this.#listings.size > MAX_LISTINGS) {
      const [oldest] = this.#listings.keys();
      if (oldest !== undefined) this.#listings.delete(oldest);
    }
    return made;
  }
}
