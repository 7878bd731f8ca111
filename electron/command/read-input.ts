/** Reads a file that the command line names. */
import { createReadStream } from 'node:fs';
import { reasonOf } from '../host/saving.ts';

/** `-` is standard input. The size is counted while it is read, because a pipe has none. */
export async function readInput(path: string, maxBytes: number): Promise<Buffer> {
  const parts: Buffer[] = [];
  let size = 0;
  try {
    for await (const part of (path === '-' ? process.stdin : createReadStream(path)) as AsyncIterable<Buffer>) {
      size += part.length;
      if (size > maxBytes) throw new Error(`it is larger than ${Math.round(maxBytes / 2 ** 20)} MiB`);
      parts.push(part);
    }
  } catch (error) {
    throw new Error(`${path} cannot be read: ${reasonOf(error)}.`, { cause: error });
  }
  return Buffer.concat(parts);
}
