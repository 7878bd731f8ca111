/** Writes the archives of the agent, and checks that they are whole. */
import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { rename, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { packTar } from 'modern-tar';

export interface TarEntry {
  /** The path, with forward slashes. */
  readonly name: string;
  readonly mode: number;
  readonly data: Buffer;
}

/** The bytes of an archive depend on its entries only. The date is not 1970, because GNU tar warns about that. */
const SAME_FOR_ALL = { mtime: new Date('2020-01-01T00:00:00Z'), uid: 0, gid: 0, uname: 'root', gname: 'root' };

export const tarOf = (entries: readonly TarEntry[]): Promise<Uint8Array> =>
  packTar(
    entries.map(({ name, mode, data }) => ({ header: { ...SAME_FOR_ALL, name, mode, size: data.length }, body: data })),
  );

export interface Archive {
  readonly file: string;
  readonly sha256: string;
  readonly bytes: number;
}

export async function writeArchive(folder: string, name: string, entries: readonly TarEntry[]): Promise<Archive> {
  const file = join(folder, name);
  const partial = `${file}.${process.pid}`;
  // The first start waits for it. Level 6 takes three times as long for a tenth less.
  // With large chunks the compression rarely waits for the main thread.
  const gzip = createGzip({ level: 1, chunkSize: 16 * 1024 * 1024 });
  await pipeline(Readable.from([await tarOf(entries)]), gzip, createWriteStream(partial));
  await rename(partial, file);
  return { file: name, sha256: await hashOf(file, 'sha256', 'hex'), bytes: (await stat(file)).size };
}

export async function isIntact(folder: string, archive: Archive): Promise<boolean> {
  const file = join(folder, basename(archive.file));
  const found = await stat(file).catch(() => null);
  return found?.size === archive.bytes && (await hashOf(file, 'sha256', 'hex')) === archive.sha256;
}

export async function hashOf(file: string, algorithm: string, encoding: 'hex' | 'base64'): Promise<string> {
  const hash = createHash(algorithm);
  await pipeline(createReadStream(file, { highWaterMark: 1 << 20 }), hash);
  return hash.digest(encoding);
}
