/** A finding in a firewall file, in the form that the editor shows. */
import type { Diagnostic } from '../../conf/rules/report.ts';
import type { Range } from '../../conf/syntax.ts';

export const finding = (
  severity: Diagnostic['severity'],
  rule: string,
  { line, column, endLine, endColumn }: Range,
  message: string,
  why: string,
): Diagnostic => ({
  severity,
  rule,
  line,
  column,
  endLine,
  endColumn,
  message,
  why,
  key: null,
  fix: null,
  timeBomb: false,
});
