/**
 * A Map for entries that come and go with each write, and that is often empty.
 *
 * V8 gives a Map a new table whenever it has become empty. Once the Map is old, each such table is made in the old generation, and keeps
 * its entries alive until the next major collection. Ten such Maps caused one every two seconds (measured). This one begins anew instead.
 */
export class BriefMap<Key, Value> {
  private entries = new Map<Key, Value>();

  /** For reading. A loop over it may delete the present entry, and must change nothing else. */
  get all(): ReadonlyMap<Key, Value> {
    return this.entries;
  }
  get size(): number {
    return this.entries.size;
  }
  get(key: Key): Value | undefined {
    return this.entries.get(key);
  }
  has(key: Key): boolean {
    return this.entries.has(key);
  }
  set(key: Key, value: Value): void {
    this.entries.set(key, value);
  }
  /** Returns false when there is no such entry. */
  delete(key: Key): boolean {
    if (this.entries.size !== 1) return this.entries.size > 0 && this.entries.delete(key);
    if (!this.entries.has(key)) return false;
    this.entries = new Map();
    return true;
  }
}
