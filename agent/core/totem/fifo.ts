/** A queue that removes its first item in constant time. */
export class Fifo<T> {
  private items: (T | undefined)[] = [];
  private first = 0;

  get length(): number {
    return this.items.length - this.first;
  }

  push(item: T): void {
    this.items.push(item);
  }

  peek(): T | undefined {
    return this.items[this.first];
  }

  shift(): T | undefined {
    const item = this.items[this.first];
    if (item === undefined) return undefined;
    // The item may be a large message.
    this.items[this.first] = undefined;
    this.first += 1;
    // Drop the removed items when they are half of the array: each item is moved at most once on average.
    if (this.first >= 1024 && this.first * 2 >= this.items.length) {
      this.items = this.items.slice(this.first);
      this.first = 0;
    }
    return item;
  }

  /** Removes and returns all items, in order. */
  take(): T[] {
    const all = this.items.filter((item) => item !== undefined);
    this.items = [];
    this.first = 0;
    return all;
  }
}
