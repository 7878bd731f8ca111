/** The difference of two files in the format of `diff -u`. */
import { lineChanges, type LineChange } from '../line-changes.ts';

/** Returns the hunks, without the `---` and `+++` lines. `filter` runs after the comparison, so a changed key still shows as a change. */
export function unifiedDiff(before: string, after: string, filter: (line: string) => string, context = 3): string[] {
  const [oldText = '', newText = ''] = [before, after].map((text) => text.replace(/\r?\n$/, ''));
  const oldLines = oldText.split(/\r?\n/);
  const endOf = ({ before: removed, oldLine }: LineChange): number => oldLine - 1 + removed.length;
  const hunks: LineChange[][] = [];
  for (const change of lineChanges(oldText, newText)) {
    const hunk = hunks.at(-1);
    const previous = hunk?.at(-1);
    if (hunk !== undefined && previous !== undefined && change.oldLine - 1 - endOf(previous) <= 2 * context)
      hunk.push(change);
    else hunks.push([change]);
  }
  const marked = (mark: string, lines: readonly string[]): string[] => lines.map((line) => mark + filter(line));
  return hunks.flatMap((hunk) => {
    const { line = 1, oldLine = 1 } = hunk[0] ?? {};
    const start = Math.max(0, oldLine - 1 - context);
    const lines = hunk.flatMap((change, index) => {
      const end = endOf(change);
      const next = hunk[index + 1];
      return [
        ...marked(' ', index === 0 ? oldLines.slice(start, oldLine - 1) : []),
        ...marked('-', change.before),
        ...marked('+', change.after),
        ...marked(' ', oldLines.slice(end, next === undefined ? end + context : next.oldLine - 1)),
      ];
    });
    const countWithout = (mark: string): number => lines.filter((text) => !text.startsWith(mark)).length;
    return [`@@ -${start + 1},${countWithout('+')} +${start + 1 + line - oldLine},${countWithout('-')} @@`, ...lines];
  });
}
