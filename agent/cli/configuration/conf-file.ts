/** Reads a corosync.conf that a person names. */
import { closeSync, openSync, readSync } from 'node:fs';
import { confTextOf, MAX_CONF_BYTES } from '../../conf/index.ts';

/** Stops one byte beyond the largest file, because the name may be that of a huge log or an endless pipe. */
export function firstBytesOf(file: string): Uint8Array {
  const bytes = new Uint8Array(MAX_CONF_BYTES + 1);
  const descriptor = openSync(file, 'r');
  try {
    let length = 0;
    for (let read = 1; read > 0 && length < bytes.length; length += read)
      read = readSync(descriptor, bytes, length, bytes.length - length, null);
    return bytes.subarray(0, length);
  } finally {
    closeSync(descriptor);
  }
}

/** Throws a sentence when the file cannot be read, or holds no text. */
export function readConfFile(file: string): string {
  const text = confTextOf(firstBytesOf(file));
  if (!text.ok) throw new Error(`${file} ${text.error}`);
  return text.value;
}
