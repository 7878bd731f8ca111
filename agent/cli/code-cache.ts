/**
 * Keeps the code that V8 has compiled while a command ran, so that later commands start faster. Node's own cache is written before
 * the program runs, and so lacks every function that V8 compiles at its first call.
 */
import type * as vm from 'node:vm';

// An import would also load the parts that these modules load on demand, such as the streams of files.
const { readFileSync, rmSync, writeFileSync } = process.getBuiltinModule('node:fs');
const { createRequire, getCompileCacheDir } = process.getBuiltinModule('node:module');
const path = process.getBuiltinModule('node:path');
const { Script } = process.getBuiltinModule('node:vm');
const { crc32 } = process.getBuiltinModule('node:zlib');

/** A daemon does not exit, so it saves the cache after this delay, when it has loaded its modules. */
const SAVE_AFTER_MS = 3000;

/** The length of the header is a multiple of 8, because V8 reads aligned code faster. */
const HEADER_BYTES = 32;

interface CompiledBundle {
  readonly script: vm.Script;
  /** Writes the cache, unless it is up to date. The code of a complete run replaces that of a smaller one. Never throws. */
  readonly save: (isComplete: boolean) => void;
}

interface Cache {
  readonly code: Buffer;
  readonly isComplete: boolean;
}

/** The header has checksums of the bundle and of the compiled code. V8 checks only the length of the bundle, and not the code. */
const formatHeader = (sourceSum: number, { code, isComplete }: Cache): string =>
  `${sourceSum} ${crc32(code)} ${isComplete ? 'complete' : 'partial'}`.padEnd(HEADER_BYTES);

function readCache(cacheFile: string, sourceSum: number): Cache | null {
  try {
    const bytes = readFileSync(cacheFile);
    const header = bytes.toString('latin1', 0, HEADER_BYTES);
    const cache = { code: bytes.subarray(HEADER_BYTES), isComplete: header.includes('complete') };
    return header === formatHeader(sourceSum, cache) ? cache : null;
  } catch {
    return null;
  }
}

/** Writes the file in place. If the write is interrupted, the checksum does not match, and the next command ignores the file. */
function writeCache(cacheFile: string, sourceSum: number, cache: Cache): void {
  try {
    writeFileSync(cacheFile, Buffer.concat([Buffer.from(formatHeader(sourceSum, cache)), cache.code]), { mode: 0o600 });
  } catch {
    try {
      // The disk may be full, and a part of the file is useless.
      rmSync(cacheFile, { force: true });
    } catch {
      // The folder is read-only.
    }
  }
}

/** Compiles the bundle in `file`, which must contain only ASCII. Without a `folder`, nothing is cached. */
export function compileBundle(file: string, folder: string | undefined, name = path.parse(file).name): CompiledBundle {
  const source = readFileSync(file);
  const sourceSum = crc32(source);
  const cacheFile = folder === undefined ? null : path.join(folder, `${name}.bin`);
  const cache = cacheFile === null ? null : readCache(cacheFile, sourceSum);
  const script = new Script(source.toString('latin1'), { filename: file, cachedData: cache?.code });
  let wasComplete = script.cachedDataRejected === false ? cache?.isComplete : undefined;
  return {
    script,
    save(isComplete) {
      if (cacheFile === null || wasComplete === true || wasComplete === isComplete) return;
      writeCache(cacheFile, sourceSum, { code: script.createCachedData(), isComplete });
      wasComplete = isComplete;
    },
  };
}

/**
 * Runs a bundle whose text is the function of a CommonJS module, and returns its exports. The cache is in Node's folder for compiled
 * code, which has a subfolder for each version, set of options and user. `isComplete` gets no exit code while the process runs.
 */
export function loadBundle(file: string, isComplete: (exitCode?: number) => boolean, name?: string): unknown {
  const { save, script } = compileBundle(file, getCompileCacheDir(), name);
  process.once('exit', (exitCode) => save(isComplete(exitCode)));
  setTimeout(() => save(isComplete()), SAVE_AFTER_MS).unref();
  const bundle = { exports: {} };
  (script.runInThisContext() as (...args: unknown[]) => void)(bundle, createRequire(file), file, path.dirname(file));
  return bundle.exports;
}
