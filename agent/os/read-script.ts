/**
 * Imports the text of a script file, which Node.js 26 does only behind a flag. A module calls it once, while it loads. Bundles have the
 * text in place of the call (build/script-files.ts), so the pure code may use it too.
 */
import { readFileSync } from 'node:fs';

export const readScript = (name: string, moduleUrl: string): string =>
  trimScript(readFileSync(new URL(name, moduleUrl), 'utf8'));

/**
 * A file that begins with `# shellcheck shell=` is a part of a command. It loses its first comment, the directives for ShellCheck and
 * its last line end. Any other file stays whole. A copy of the sources on Windows may have CRLF, which sh takes for a part of the line.
 */
export function trimScript(saved: string): string {
  const text = saved.replaceAll('\r\n', '\n');
  if (!text.startsWith('# shellcheck shell=')) return text;
  return text.replace(/^(?:#.*\n)+\n?|\n$/g, '').replace(/^ *# shellcheck .*\n/gm, '');
}
