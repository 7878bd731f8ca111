/** Recognises compressed files and archives. QEMU takes them for raw images, and the disk would not boot. */
import { firstBytes } from '../storages/storage-files.ts';

/** The first bytes of each format, from its specification. An OVA file is a tar archive. */
const SIGNATURES: readonly { readonly name: string; readonly at: number; readonly hex: string }[] = [
  { name: 'gzip', at: 0, hex: '1f8b08' },
  { name: 'xz', at: 0, hex: 'fd377a585a00' },
  { name: 'zstd', at: 0, hex: '28b52ffd' },
  { name: 'bzip2', at: 4, hex: '314159265359' },
  { name: 'zip', at: 0, hex: '504b0304' },
  { name: 'tar', at: 257, hex: '7573746172' },
];

/** The name of the program that has packed the file, or null. */
export async function packerOf(path: string): Promise<string | null> {
  const buffer = await firstBytes(path, 512);
  return SIGNATURES.find(({ at, hex }) => buffer.toString('hex', at, at + hex.length / 2) === hex)?.name ?? null;
}
