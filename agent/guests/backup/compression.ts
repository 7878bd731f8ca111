/**
 * Compresses and unpacks archives: with Node where it knows the format, and with the programs of the system where it does not.
 */
import { createReadStream, openSync, readSync, closeSync } from 'node:fs';
import type { Duplex, Readable } from 'node:stream';
import { constants, createGunzip, createGzip, createZstdCompress, createZstdDecompress } from 'node:zlib';
import { DISK_JOB_MS, startProgram } from '../../os/run-program.ts';

export const COMPRESSIONS = ['none', 'gzip', 'zstd'] as const;
export type Compression = (typeof COMPRESSIONS)[number];

/** Null for none. */
export function compressor(kind: Compression): Duplex | null {
  if (kind === 'none') return null;
  return kind === 'gzip'
    ? createGzip({ level: 1 })
    : createZstdCompress({ params: { [constants.ZSTD_c_checksumFlag]: 1 } });
}

/** The first bytes of a file, and the program that unpacks it. */
const PROGRAMS: readonly (readonly [magic: string, program: string])[] = [
  ['fd377a585a00', 'xz'],
  ['425a68', 'bzip2'],
  ['894c5a4f', 'lzop'],
];

/** The contents of an archive. Errors of the file end the stream. */
export function decompressed(path: string): Readable {
  const magic = firstBytes(path);
  const file = (): Readable => createReadStream(path, { highWaterMark: 1024 * 1024 });
  const through = (unpack: Duplex): Readable => {
    const source = file();
    source.once('error', (error) => unpack.destroy(error));
    return source.pipe(unpack);
  };
  if (magic.startsWith('1f8b')) return through(createGunzip());
  if (magic.startsWith('28b52ffd')) return through(createZstdDecompress());
  const program = PROGRAMS.find(([start]) => magic.startsWith(start))?.[1];
  return program === undefined ? file() : unpackedBy(program, path);
}

function unpackedBy(program: string, path: string): Readable {
  const { child, ended } = startProgram(program, ['-dc', path], { input: '', timeoutMs: DISK_JOB_MS });
  const output = child.stdout;
  child.stderr.on('data', (text: string) => process.stderr.write(text));
  ended.catch((error: Error) => output.destroy(error));
  child.once('error', () => output.destroy(new Error(`${path} needs the program ${program}, which is not installed`)));
  child.once('exit', (code) => {
    if (code !== 0 && code !== null) output.destroy(new Error(`${program} could not unpack ${path}`));
  });
  return output;
}

function firstBytes(path: string): string {
  const file = openSync(path, 'r');
  try {
    const bytes = Buffer.alloc(6);
    return bytes.subarray(0, readSync(file, bytes, 0, 6, 0)).toString('hex');
  } finally {
    closeSync(file);
  }
}
