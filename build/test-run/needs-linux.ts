/** The rule by which a run on macOS or Windows skips a test file. */
import { reachedFrom, type Source } from './imports.ts';

/** The programs, sockets and native calls of the agent are those of Linux. */
const MODULES: Readonly<Record<string, string>> = {
  'node:child_process': 'starts programs',
  'node:net': 'opens sockets',
  'node:dgram': 'opens sockets',
};

/**
 * A test file needs Linux when it, or any file that it imports, starts programs, opens sockets, calls native code, reads /proc,
 * or makes a folder to work in. Returns the reason, or null when it runs everywhere. `file` has forward slashes.
 */
export function whyNeedsLinux(file: string): string | null {
  for (const source of reachedFrom(file, 'when it runs')) {
    const [use] = usesOf(source);
    if (use !== undefined) return `needs Linux: ${source.file === file ? 'it' : source.file} ${use}`;
  }
  return null;
}

const usesOf = ({ text, imports }: Source): string[] => [
  ...imports.flatMap(({ name, isType }) => (isType ? [] : (MODULES[name] ?? []))),
  ...(text.includes("('koffi')") ? ['calls native code'] : []),
  ...(/['`]\/proc\//.test(text) ? ['reads /proc'] : []),
  ...(/\bmkdtemp(Sync)?\(/.test(text) ? ['makes a folder to work in'] : []),
];
