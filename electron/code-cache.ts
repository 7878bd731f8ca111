/**
 * Runs the app's large bundles with V8's compiled code, which build/code-cache.ts has saved in a package. Compiling them takes longer
 * than opening the window. Without a matching file, as in a checkout, V8 compiles them as usual.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

/** The folder of the compiled code, beside the folders of the bundles. */
export const CODE_CACHE = 'code-cache';

export interface Bundle {
  /** Its text, which is ASCII (build/ascii.ts). */
  readonly source: Buffer<ArrayBuffer>;
  readonly cachedData: Buffer<ArrayBuffer> | undefined;
}

export interface LoadedBundle {
  readonly exports: unknown;
  readonly script: Script;
}

/** V8 rejects code that was compiled with other flags, so the app and the writer of the cache both call this first. */
export function tuneV8(): void {
  // Most code of the start is warm only once. With V8's defaults, optimizing it took 0.3 s of processor time and saved none.
  setFlagsFromString('--invocation-count-for-maglev=8000');
  setFlagsFromString('--invocation-count-for-turbofan=40000');
  // This applies to the demo's thread, whose heap would otherwise be collected three times while it grows. Megabytes.
  setFlagsFromString('--initial-old-space-size=64');
}

export const cacheFileOf = (file: string): string => join(dirname(file), '..', CODE_CACHE, `${basename(file)}.bin`);

/** V8 compares only the length of the text, so it would run the code of another build. It reads the rest fastest at a multiple of 8 bytes. */
export const cacheHeaderOf = (source: Buffer): Buffer =>
  Buffer.from(`${crc32(source)} ${process.platform} ${process.arch}`.padEnd(32));

export function readBundle(file: string): Bundle {
  const source = readFileSync(file);
  try {
    const cache = readFileSync(cacheFileOf(file));
    const header = cacheHeaderOf(source);
    const isOfSource = cache.subarray(0, header.length).equals(header);
    return { source, cachedData: isOfSource ? cache.subarray(header.length) : undefined };
  } catch {
    return { source, cachedData: undefined };
  }
}

/** Does what `require` does with a bundle of build/electron-shell.ts, whose text is the function of a CommonJS module. */
export function loadBundle(file: string): LoadedBundle {
  const { source, cachedData } = readBundle(file);
  const script = new Script(source.toString('latin1'), { filename: file, cachedData });
  const module = { exports: {} };
  const run = script.runInThisContext() as (...args: unknown[]) => void;
  run(module, createRequire(file), file, dirname(file));
  return { exports: module.exports, script };
}
