/** Tells archives from texts by their first bytes. It loads no library. Pure. */

/** A million lines have about 120 MB. A sosreport has tens of thousands of files. */
export const MAX_FILES = 200_000;

/** Nine of ten files of a sosreport are these. */
export const KERNEL_TABLES =
  /(?:^|\/)(?:proc\/(?:\d+|sys|irq|bus|fs|net)|sys\/(?:block|bus|class|devices|firmware|fs|kernel|module|power))\//;

export const HEAD_BYTES = 1024;

const MAGIC = [
  ['gzip', '\x1f\x8b'],
  ['xz', '\xfd7zXZ\0'],
  ['zstd', '\x28\xb5\x2f\xfd'],
  // pzstd begins with a frame that is skipped.
  ['zstd', '\x50\x2a\x4d\x18'],
  ['zip', 'PK\x03\x04'],
  ['journal', 'LPKSHHRH'],
  ['7z', '7z\xbc\xaf'],
  ['RAR', 'Rar!\x1a'],
  ['LZ4', '\x04\x22\x4d\x18'],
] as const;

export function kindOf(head: Uint8Array): (typeof MAGIC)[number][0] | 'bzip2' | 'tar' | 'binary' | 'text' {
  const text = String.fromCharCode(...head);
  const known = MAGIC.find(([, magic]) => text.startsWith(magic))?.[0];
  if (known !== undefined) return known;
  if (/^BZh[1-9](?:1AY&SY|.rE8P)/s.test(text)) return 'bzip2';
  if (text.startsWith('ustar', 257)) return 'tar';
  // NUL is no sign: UTF-16 has it, and so has a log after a reset. Cyrillic in UTF-16 has the byte 4.
  const odd = head.filter((byte) => byte > 0 && byte < 27 && byte !== 4 && (byte < 7 || byte > 13)).length;
  return odd * 40 > head.length ? 'binary' : 'text';
}
