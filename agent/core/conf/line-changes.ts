/** The lines in which two texts differ: for the marks in the editor's gutter, and to turn any change of a text into small edits. */
import { diffIndices } from 'node-diff3';
import type { TextEdit } from './edits.ts';

export type ChangeMark = 'added' | 'changed' | 'removed';

export interface LineChange {
  readonly mark: ChangeMark;
  /** The first line in the old text, and in the new one; 1-based. For a text that has none of the lines, it is the line after the gap. */
  readonly oldLine: number;
  readonly line: number;
  readonly before: readonly string[];
  readonly after: readonly string[];
}

/** The comparison takes time by the square of the lines that repeat. A longer stretch of differences counts as one change. */
const MAX_COMPARED_LINES = 1500;

const linesOf = (text: string): string[] => text.split(/\r?\n/);

/** Ignores the kind of line ends. */
export function lineChanges(oldText: string, newText: string): LineChange[] {
  const olds = linesOf(oldText);
  const news = linesOf(newText);
  const shorter = Math.min(olds.length, news.length);
  let head = 0;
  while (head < shorter && olds[head] === news[head]) head += 1;
  let tail = 0;
  while (tail < shorter - head && olds.at(-1 - tail) === news.at(-1 - tail)) tail += 1;
  const before = olds.slice(head, olds.length - tail);
  const after = news.slice(head, news.length - tail);
  if (before.length + after.length === 0) return [];
  const stretches =
    Math.max(before.length, after.length) > MAX_COMPARED_LINES
      ? [{ buffer1: [0, before.length], buffer2: [0, after.length] }]
      : diffIndices(before, after);
  let freeLine = 0;
  return stretches.map(({ buffer1: [oldAt = 0, oldCount = 0], buffer2: [newAt = 0, newCount = 0] }, index) => {
    const mark = oldCount === 0 ? 'added' : newCount === 0 ? 'removed' : 'changed';
    const next = stretches[index + 1]?.buffer2[0] ?? Infinity;
    // One common line stays between two changes.
    const room = { up: head + newAt - freeLine, down: next - newAt - newCount - 1 };
    const shift =
      mark === 'changed'
        ? 0
        : mark === 'added'
          ? shiftToSection(news, head + newAt, newCount, room)
          : shiftToSection(olds, head + oldAt, oldCount, room);
    const oldFrom = head + oldAt + shift;
    const from = head + newAt + shift;
    freeLine = from + newCount + 1;
    return {
      mark,
      oldLine: oldFrom + 1,
      line: from + 1,
      before: olds.slice(oldFrom, oldFrom + oldCount),
      after: news.slice(from, from + newCount),
    };
  });
}

/**
 * Sections begin and end alike, so a section that was added or removed may be found a line too early or too late. Returns by how many
 * lines the same change can move to begin with its section; 0 when it cannot.
 */
function shiftToSection(
  lines: readonly string[],
  from: number,
  count: number,
  room: { up: number; down: number },
): number {
  const opens = (at: number): boolean => lines[at]?.includes('{') === true;
  const repeats = (at: number): boolean => lines[at] !== undefined && lines[at] === lines[at + count];
  if (opens(from)) return 0;
  for (let by = 1; by <= room.up && repeats(from - by); by += 1) if (opens(from - by)) return -by;
  for (let by = 1; by <= room.down && repeats(from + by - 1); by += 1) if (opens(from + by)) return by;
  return 0;
}

/** The smallest edits that make the new text from the old one. They keep the line ends of the old text. */
export function editsBetween(oldText: string, newText: string): TextEdit[] {
  const olds = linesOf(oldText);
  const end = oldText.includes('\r\n') ? '\r\n' : '\n';
  const endOfLine = (line: number): number => (olds[line - 1]?.length ?? 0) + 1;
  const edits = lineChanges(oldText, newText).map(({ oldLine: line, before, after }): TextEdit => {
    const last = line + before.length - 1;
    if (before.length > 0 && after.length > 0) return replacement(line, before, after, end);
    if (last < olds.length)
      return { line, column: 1, endLine: last + 1, endColumn: 1, text: after.map((one) => one + end).join('') };
    // The last line has no line end of its own, so the edit takes or gives the one before it.
    const text = after.map((one) => end + one).join('');
    return { line: line - 1, column: endOfLine(line - 1), endLine: last, endColumn: endOfLine(last), text };
  });
  // Two edits meet in an empty last line. Two insertions at one place would have no order.
  const [one, other] = edits.slice(-2);
  if (other === undefined || one?.endLine !== other.line || one.endColumn !== other.column) return edits;
  return [...edits.slice(0, -2), { ...other, line: one.line, column: one.column, text: one.text + other.text }];
}

/** Leaves out what the first lines have in common at their beginning, so that a cursor there stays. */
function replacement(line: number, before: readonly string[], after: readonly string[], end: string): TextEdit {
  const first = before[0] ?? '';
  const kept = /^[^:]*:[ \t]*/.exec(first)?.[0] ?? '';
  const same = after[0]?.startsWith(kept) === true ? kept.length : 0;
  return {
    line,
    column: same + 1,
    endLine: line + before.length - 1,
    endColumn: (before.at(-1)?.length ?? 0) + 1,
    text: after.join(end).slice(same),
  };
}
