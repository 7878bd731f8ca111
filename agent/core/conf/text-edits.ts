/** Replacements of ranges in a text. */

/** 1-based; the end is exclusive. An edit of no width inserts. */
export interface TextEdit {
  readonly line: number;
  readonly column: number;
  readonly endLine: number;
  readonly endColumn: number;
  readonly text: string;
}

/** Applies edits that do not overlap, given in any order. Positions outside the text count as its end. */
export function applyEdits(text: string, edits: readonly TextEdit[]): string {
  const starts = [0];
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) starts.push(at + 1);
  const offset = (line: number, column: number): number => {
    const start = starts[line - 1] ?? text.length;
    const end = starts[line] === undefined ? text.length : (starts[line] ?? 1) - 1;
    return Math.min(start + column - 1, Math.max(start, end));
  };
  const placed = edits.map((edit) => ({
    from: offset(edit.line, edit.column),
    to: edit.endLine > starts.length ? text.length : offset(edit.endLine, edit.endColumn),
    text: edit.text,
  }));
  placed.sort((a, b) => b.from - a.from || b.to - a.to);
  return placed.reduce((before, { from, to, text: insert }) => before.slice(0, from) + insert + before.slice(to), text);
}
