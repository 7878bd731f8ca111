/** The files among the arguments of `ringmaster FILE`. */
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LINK_SCHEME } from './links.ts';

/** Returns absolute paths. Desktops pass a file as a `file:` URL. Every argument after `--` is a file. */
export function filesAmong(args: readonly string[], directory: string): string[] {
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  return args
    .filter((arg, index) => index > end || !arg.startsWith('-'))
    .filter((arg) => arg !== '' && !arg.startsWith(`${LINK_SCHEME}:`))
    .map((arg) => resolve(directory, pathOf(arg)));
}

function pathOf(arg: string): string {
  try {
    return arg.startsWith('file://') ? fileURLToPath(arg) : arg;
  } catch {
    // A URL of another host names no local file, and the editor reports the missing directory.
    return arg;
  }
}
