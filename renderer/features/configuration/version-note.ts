/** Shows on the line of config_version which number the next apply or save gives the file. Pure. */
import { configVersionOf, parse, setConfigVersion } from '../../../agent/core/conf/index.ts';
import { entryAt, lineRange, sectionsAt, valueRange } from '../../../agent/core/conf/syntax.ts';
import type { LineNote } from '../../shared/editor/line-note.ts';

export interface VersionStep {
  /** Null when the running file has no number. */
  readonly from: number | null;
  readonly to: number;
  /** Why a number is skipped; null when none is. */
  readonly why: string | null;
}

export function versionNotes(text: string, { from, to, why }: VersionStep): LineNote[] {
  const document = parse(text);
  const entry = entryAt(document, 'totem', 'config_version');
  const line = entry?.line ?? sectionsAt(document, 'totem')[0]?.line;
  if (line === undefined) return [];
  const end = { line, column: lineRange(document, line).endColumn };
  const reason = why === null ? [] : [{ ...end, text: `  ${why}`, isMuted: true }];
  if (entry === null || configVersionOf(text) !== to) {
    const note = entry === null ? `  + config_version: ${to}` : ` → ${to}`;
    return [{ ...end, text: note, announced: setConfigVersion(text, to) }, ...reason];
  }
  // The text has the new number already, so the old one goes in front.
  return from === null || from === to
    ? []
    : [{ line, column: valueRange(entry).column, text: `${from} → ` }, ...reason];
}
