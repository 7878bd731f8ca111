/**
 * A block of lines that the agent keeps in a file of somebody else. Taking it out again leaves every other byte of the file
 * as it was. Pure.
 */

/** How the file was before; it is part of the mark, so that the rollback is known. */
const BEFORE = ['', ' (The line above had no end.)', ' (There was no such file.)'] as const;

const beginOf = (source: string): string => `# Copied by Ringmaster from ${source}. Change it there.`;
const endOf = (source: string): string => `# End of the copy from ${source}.`;

/** Puts a block at the end of the file, in place of the one that it has. No lines: no block. Null stands for no file. */
export function withCopy(file: string | null, source: string, lines: readonly string[]): string | null {
  const own = withoutCopy(file, source);
  // A copied mark would end the block too early.
  const copied = lines.filter((line) => line !== '' && !line.startsWith(beginOf(source)) && line !== endOf(source));
  if (copied.length === 0) return own;
  const before = own === null ? 2 : own === '' || own.endsWith('\n') ? 0 : 1;
  const gap = before === 1 ? '\n' : '';
  return `${own ?? ''}${gap}${[beginOf(source) + BEFORE[before], ...copied, endOf(source)].join('\n')}\n`;
}

/** The file without the block; null when there was no file before. */
export function withoutCopy(file: string | null, source: string): string | null {
  if (file === null) return null;
  const lines = file.split('\n');
  const begin = lines.findIndex((line) => line.startsWith(beginOf(source)));
  if (begin < 0) return file;
  const end = lines.indexOf(endOf(source), begin);
  const before = BEFORE.indexOf((lines[begin] ?? '').slice(beginOf(source).length) as (typeof BEFORE)[number]);
  // Somebody has cut the end off: nobody knows which of the lines are copies.
  const [head, tail] = [lines.slice(0, begin), lines.slice(end < 0 ? begin + 1 : end + 1)];
  const rest = tail.join('\n');
  if (before === 2 && head.length === 0 && rest === '') return null;
  if (before === 1 && rest === '') return head.join('\n');
  return withoutCopy([...head, rest].join('\n'), source);
}
