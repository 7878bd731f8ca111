/** Appends to the contents of a file without copying a large file each time. */

/** A smaller file is copied and stored whole after an append, which is just as fast. */
export const LARGE_FILE_BYTES = 16 * 1024;
/** The size of a new buffer, relative to its contents. */
const GROWTH = 1.25;

/** The bytes in use in each buffer that has spare room. Those bytes never change, so earlier versions of the file can share them. */
const usedBytes = new WeakMap<ArrayBufferLike, number>();

/** Returns `before` followed by `added`. Both stay as they are. */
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
