/** Recognizes the template of a configuration tool, whose other findings would only describe its placeholders. */
import { lineRange, type ConfDocument, type Line } from '../syntax.ts';
import type { Diagnostic } from './report.ts';

const MARKS = [
  ['a Go template', /\{\{-?\s*(?:[.$]|range |end\b)/],
  ['a Jinja template', /\{[{%#]/],
  ['an EPP template', /<%[-=]?\s*[$|]/],
  ['an ERB template', /<%/],
  ['a template', /\[%.*%\]|[$#%]\{\S|^\s*% ?(?:for|if) .*:\s*$/],
  // A whole value: $NAME, $(command), @NAME@, %NAME%, %(name)s or <name>.
  ['a template', /:\s*(?:\$\w+|\$\(.*\)|@\w+@|%+\w+%+|%\(\w+\)[sd]|<[\w .-]+>)\s*$/],
] as const;

/** Corosync never reads a comment, and the command of a heuristic may have the syntax of a shell. */
function findKind({ kind, text }: Line): string | undefined {
  if (kind === 'comment' || kind === 'blank') return undefined;
  const marks = /^\s*exec_/.test(text) ? MARKS.slice(0, -2) : MARKS;
  return marks.find(([, pattern]) => pattern.test(text.slice(0, 512)))?.[0];
}

/** Leaves one error for a template. Where Corosync would take every placeholder as a value, it adds a warning instead. */
export function explainByTemplate(document: ConfDocument, found: Diagnostic[]): Diagnostic[] {
  const marked = document.lines.filter((line) => findKind(line) !== undefined);
  const [first] = marked;
  if (first === undefined) return found;
  const lines = new Set(marked.map(({ line }) => line));
  const isUnusable =
    marked.some(({ kind }) => kind !== 'key') ||
    found.some(({ line, rejectedBy, severity }) => lines.has(line) && severity === 'error' && rejectedBy === undefined);
  const finding: Diagnostic = {
    ...lineRange(document, first.line),
    rule: 'template',
    severity: isUnusable ? 'error' : 'warning',
    key: null,
    message: `This file is ${findKind(first)}: ${marked.length === 1 ? 'this line has a placeholder' : `${marked.length} lines have placeholders`}.`,
    why: isUnusable
      ? 'Corosync cannot read it. Fill in the values, or render the template and check the result.'
      : 'Corosync takes a placeholder as the value. Fill in the values, or render the template and check the result.',
    fix: null,
    timeBomb: false,
  };
  if (isUnusable) return [finding];
  return [finding, ...found.filter(({ line, severity }) => severity === 'error' || !lines.has(line))];
}
