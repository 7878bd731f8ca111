/** Appends to the contents of a file without copying a large file each time. */

/** From this size on, an append copies and stores only the new bytes. Smaller files are cheap enough to write whole. */
export const LARGE_FILE_BYTES = 16 * 1024;
/** A new buffer for a large file is this many times the size of the file, so that later appends fit into it. */
const GROWTH = 1.25;

/** How many bytes of each buffer are filled. An append writes only after them, so earlier versions of the file can share the buffer. */
const usedBytes = new WeakMap<ArrayBufferLike, number>();

/** Returns `before` followed by `added`. Neither argument is changed. */
export function extendBytes(before: Uint8Array, added: Uint8Array): Uint8Array {
  const length = before.length + added.length;
  const isLatest = before.byteOffset === 0 && usedBytes.get(before.buffer) === before.length;
  const hasRoom = isLatest && length <= before.buffer.byteLength;
  const isLarge = length >= LARGE_FILE_BYTES;
  const buffer = hasRoom ? before.buffer : new ArrayBuffer(isLarge ? Math.ceil(length * GROWTH) : length);
  const bytes = new Uint8Array(buffer, 0, length);
  if (!hasRoom) bytes.set(before);
  bytes.set(added, before.length);
  if (isLarge) usedBytes.set(buffer, length);
  return bytes;
}
