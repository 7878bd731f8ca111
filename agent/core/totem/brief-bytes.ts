/**
 * Memory for packets and messages, which are soon dropped. A write needs ten of them on its way. For each new Uint8Array V8 calls
 * malloc(3) and frees it later in another thread, which took a tenth of a write's processor time (measured).
 *
 * These arrays share their memory with others, as Node's small Buffers do. So one that is kept for long, or that goes to another thread,
 * must be copied first: it would keep the whole block alive.
 */

const BLOCK_BYTES = 32 * 1024;
/** A larger array gets memory of its own. */
const MAX_SIZE = 2 * 1024;

let block = new ArrayBuffer(BLOCK_BYTES);
let used = 0;

/** Returns an array of `length` zeros. Later calls never reuse its memory. */
export function briefBytes(length: number): Uint8Array {
  if (length > MAX_SIZE) return new Uint8Array(length);
  if (used + length > BLOCK_BYTES) {
    block = new ArrayBuffer(BLOCK_BYTES);
    used = 0;
  }
  const bytes = new Uint8Array(block, used, length);
  used += length;
  return bytes;
}

export function briefCopy(bytes: Uint8Array): Uint8Array {
  const copy = briefBytes(bytes.length);
  copy.set(bytes);
  return copy;
}
