/** Gives copied text the changes that the editor shows as notes, such as the next config_version. Pure. */
import { applyEdits, type TextEdit } from '../../../agent/core/conf/edits.ts';
import { editsBetween } from '../../../agent/core/conf/line-changes.ts';

/** Offsets into the text. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** Returns the selected part of `text` as it is in `announced`. A change counts only if the selection contains it. */
export function copiedText(text: string, announced: string, { from, to }: Span): string {
  const offsetOf = (line: number, column: number): number =>
    applyEdits(text, [{ line, column, endLine: line, endColumn: column, text: '\0' }]).indexOf('\0');
  const isSelected = ({ column, endColumn, endLine, line }: TextEdit): boolean => {
    const start = offsetOf(line, column);
    const end = offsetOf(endLine, endColumn);
    // An inserted line belongs to the selection only if there is selected text on both sides.
    const isNewLine = start === end && announced.split('\n').length !== text.split('\n').length;
    return isNewLine ? from < start && end < to : from <= start && end <= to && from < to;
  };
  const changed = applyEdits(text, editsBetween(text, announced).filter(isSelected));
  return changed.slice(from, to + changed.length - text.length);
}
