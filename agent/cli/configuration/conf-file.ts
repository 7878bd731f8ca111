/** Reads a corosync.conf that a person names. */
import { closeSync, openSync, readSync } from 'node:fs';
import { confTextOf, MAX_CONF_BYTES } from '../../core/conf/index.ts';
import { decodeText } from '../../core/text-encoding.ts';
import { whyNotConf } from '../../core/intake/recognize.ts';
import { err, type Result } from '../../core/result.ts';

export const STDIN = '-';

export const displayName = (file: string): string => (file === STDIN ? '<stdin>' : file);

/** Standard input may be a non-blocking pipe or terminal that has no data yet. */
function readWhenReady(descriptor: number, bytes: Uint8Array, offset: number): number {
  for (;;) {
    try {
      return readSync(descriptor, bytes, offset, bytes.length - offset, null);
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && error.code === 'EAGAIN')) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    }
  }
}

/** Stops one byte beyond the largest file, because the name may be that of a huge log or an endless pipe. */
export function firstBytesOf(file: string): Uint8Array {
  const bytes = new Uint8Array(MAX_CONF_BYTES + 1);
  const descriptor = file === STDIN ? 0 : openSync(file, 'r');
  try {
    let length = 0;
    for (let read = 1; read > 0 && length < bytes.length; length += read)
      read = readWhenReady(descriptor, bytes, length);
    return bytes.subarray(0, length);
  } finally {
    if (file !== STDIN) closeSync(descriptor);
  }
}

/** The error completes a sentence that begins with the name of the file. */
export function readConfText(bytes: Uint8Array): Result<string, { readonly rule: string; readonly clause: string }> {
  const other = whyNotConf(decodeText(bytes));
  if (other !== null) return err({ rule: 'not-corosync-conf', clause: other });
  const text = confTextOf(bytes);
  return text.ok
    ? text
    : err({ rule: bytes.length > MAX_CONF_BYTES ? 'file-too-large' : 'not-text', clause: text.error });
}

/** Throws a sentence when the file cannot be read, or is something else. */
export function readConfFile(file: string): string {
  const text = readConfText(firstBytesOf(file));
  if (!text.ok) throw new Error(`${displayName(file)} ${text.error.clause}`);
  return text.value;
}
