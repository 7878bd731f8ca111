/**
 * Compresses and unpacks archives: with Node where it knows the format, and with the programs of the system where it does not.
 */
import { pipeline, type Duplex, type Readable } from 'node:stream';
import { constants, createGunzip, createGzip, createZstdCompress, createZstdDecompress } from 'node:zlib';
import { DISK_JOB_MS, startProgram } from '../../os/run-program.ts';
import { firstBytes, readStream } from '../storages/storage-files.ts';

export type Compression = 'none' | 'gzip' | 'zstd';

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
export async function decompressed(path: string): Promise<Readable> {
  const magic = (await firstBytes(path, 6)).toString('hex');
  // The reader gets each error from the last stream.
  const through = (unpack: Duplex): Readable => pipeline(readStream(path), unpack, () => undefined);
  if (magic.startsWith('1f8b')) return through(createGunzip());
  if (magic.startsWith('28b52ffd')) return through(createZstdDecompress());
  const program = PROGRAMS.find(([start]) => magic.startsWith(start))?.[1];
  return program === undefined ? readStream(path) : unpackedBy(program, path);
}

function unpackedBy(program: string, path: string): Readable {
  const { child, ended } = startProgram(program, ['-dc', path], { input: '', timeoutMs: DISK_JOB_MS });
  const output = child.stdout;
  child.stderr.on('data', (text: string) => process.stderr.write(text));
  ended.catch((error: Error) => output.destroy(error));
  child.once('error', () =>
    output.destroy(new Error(`unpacking ${path} requires ${program}, but that program is not installed`)),
  );
  child.once('exit', (code) => {
    if (code !== 0 && code !== null) output.destroy(new Error(`${program} could not unpack ${path}`));
  });
  return output;
}
