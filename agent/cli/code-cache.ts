/**
 * Keeps the code that V8 has compiled while a command ran, so that later commands start faster. Node's own cache is written before
 * the program runs, and so lacks every function that V8 compiles at its first call.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

/** The length of the header is a multiple of 8, because V8 reads aligned code faster. */
const HEADER_BYTES = 32;

export interface CompiledBundle {
  readonly script: Script;
  /** Writes the cache, unless it is up to date. Never throws. */
  readonly save: () => void;
}

interface Cache {
  readonly code: Buffer;
  readonly isComplete: boolean;
}

/** The header has checksums of the bundle and of the compiled code. V8 checks only the length of the bundle, and not the code. */
const formatHeader = (sourceSum: number, { code, isComplete }: Cache): string =>
  `${sourceSum} ${crc32(code)} ${isComplete ? 'complete' : 'partial'}`.padEnd(HEADER_BYTES);

function readCache(path: string, sourceSum: number): Cache | null {
  try {
    const bytes = readFileSync(path);
    const header = bytes.toString('latin1', 0, HEADER_BYTES);
    const cache = { code: bytes.subarray(HEADER_BYTES), isComplete: header.includes('complete') };
    return header === formatHeader(sourceSum, cache) ? cache : null;
  } catch {
    return null;
  }
}

/** Writes the file in place. If the write is interrupted, the checksum does not match, and the next command ignores the file. */
function writeCache(path: string, sourceSum: number, cache: Cache): void {
  try {
    writeFileSync(path, Buffer.concat([Buffer.from(formatHeader(sourceSum, cache)), cache.code]), { mode: 0o600 });
  } catch {
    try {
      // The disk may be full, and a part of the file is useless.
      rmSync(path, { force: true });
    } catch {
      // The folder is read-only.
    }
  }
}

/**
 * Compiles the bundle in `file`, which must contain only ASCII. Without a `folder`, nothing is cached. Set `isComplete` for a command
 * that loads most modules of the bundle. Its compiled code then replaces a cache that a smaller command has written.
 */
export function compileBundle(file: string, folder: string | undefined, isComplete: boolean): CompiledBundle {
  const source = readFileSync(file);
  const sourceSum = crc32(source);
  const path = folder === undefined ? null : join(folder, 'commands.bin');
  const cache = path === null ? null : readCache(path, sourceSum);
  const script = new Script(source.toString('latin1'), { filename: file, cachedData: cache?.code });
  let isCurrent = cache !== null && script.cachedDataRejected !== true && (cache.isComplete || !isComplete);
  return {
    script,
    save() {
      if (path !== null && !isCurrent) writeCache(path, sourceSum, { code: script.createCachedData(), isComplete });
      isCurrent = true;
    },
  };
}
