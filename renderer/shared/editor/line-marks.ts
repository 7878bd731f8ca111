/** The marks beside and inside the lines of an edited text. */
import { lineChanges, type ChangeMark } from '../../../agent/core/conf/line-changes.ts';
import type { LineNote } from './line-note.ts';
import { monaco } from './monaco.ts';

type Decoration = monaco.editor.IModelDeltaDecoration;

/** Monaco paints its scrollbar on a canvas, which takes no CSS variable. These show on both themes. */
const IN_SCROLLBAR: Readonly<Record<ChangeMark, string>> = { added: '#5b7bff', changed: '#b264c4', removed: '#b264c4' };
const MAX_QUOTED_LINES = 16;

const isBlank = (lines: readonly string[]): boolean => lines.every((line) => line.trim() === '');

/** Marks the lines that differ from `origin`. The tooltip of a mark quotes the old lines. */
export function changeMarks(origin: string, text: string): Decoration[] {
  return lineChanges(origin, text).map(({ mark: found, line, before, after }) => {
    // An empty line that is left of a deleted block, or that one types into, is no change of its own.
    const mark =
      found !== 'changed' || isBlank(before) === isBlank(after) ? found : isBlank(after) ? 'removed' : 'added';
    // A removal hangs below the line before the gap.
    const from = mark === 'removed' ? Math.max(1, line - 1) : line;
    const quoted = [...before.slice(0, MAX_QUOTED_LINES), ...(before.length > MAX_QUOTED_LINES ? ['…'] : [])].join(
      '\n',
    );
    return {
      range: new monaco.Range(from, 1, mark === 'removed' ? from : from + after.length - 1, 1),
      options: {
        isWholeLine: true,
        linesDecorationsClassName: `gutter-mark gutter-${mark}`,
        linesDecorationsTooltip: { added: 'Added', changed: `Was:\n${quoted}`, removed: `Removed:\n${quoted}` }[mark],
        overviewRuler: { color: IN_SCROLLBAR[mark], position: monaco.editor.OverviewRulerLane.Left },
      },
    };
  });
}

export const noteMarks = (notes: readonly LineNote[]): Decoration[] =>
  notes.map(({ line, column, text, isMuted = false }) => ({
    range: new monaco.Range(line, column, line, column),
    options: {
      showIfCollapsed: true,
      after: {
        content: text,
        inlineClassName: isMuted ? 'line-note muted-note' : 'line-note',
        cursorStops: monaco.editor.InjectedTextCursorStops.Left,
      },
    },
  }));

export const litMarks = (blocks: readonly { readonly from: number; readonly to: number }[]): Decoration[] =>
  blocks.map(({ from, to }) => ({
    range: new monaco.Range(from, 1, to, 1),
    options: { isWholeLine: true, className: 'lit-line' },
  }));
