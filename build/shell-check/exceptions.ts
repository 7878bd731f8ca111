/** The exceptions for commands in TypeScript, which build/README.md describes. An exception needs a reason, and must meet a finding. */
import ts from 'typescript';

/** Our own checks have no exception without names, which would hide the next mistake too. */
const ALLOW = /\/\/ shellcheck allow (SC\d{4}|syntax|(?:undefined|unquoted)(?= ))((?: \w+)*): \S+ \S/;
const SKIP = /\/\/ shellcheck skip: \S+ \S/;

export interface Finding {
  readonly file: string;
  readonly line: number;
  /** The string that it is in; null in a file that is not TypeScript. */
  readonly literal: ts.Node | null;
  readonly code: string;
  /** The variables, commands or values that it is about. */
  readonly names: readonly string[];
  readonly message: string;
}

/** The ranges of the comments in front of the node, and in front of all that encloses it. */
const commentsAround = (node: ts.Node): (readonly [from: number, to: number])[] =>
  ts.isSourceFile(node) ? [] : [[node.getFullStart(), node.getStart()], ...commentsAround(node.parent)];

export const isSkipped = (node: ts.Node): boolean =>
  commentsAround(node).some(([from, to]) => SKIP.test(node.getSourceFile().text.slice(from, to)));

/** Removes the findings that a comment allows, and adds one for each comment that is wrong or allows nothing. */
export function applyExceptions(findings: readonly Finding[], sources: readonly ts.SourceFile[]): Finding[] {
  const left = new Set(findings);
  for (const source of sources)
    for (const { 0: comment, index } of source.text.matchAll(/(?<=^|\s)\/\/ shellcheck .*/g)) {
      if (SKIP.test(comment)) continue;
      const [, code, list = ''] = ALLOW.exec(comment) ?? [];
      const allowed = findings.filter(
        (finding) =>
          finding.code === code &&
          finding.literal?.getSourceFile() === source &&
          (list === '' || finding.names.some((name) => list.split(' ').includes(name))) &&
          commentsAround(finding.literal).some(([from, to]) => from <= index && index < to),
      );
      for (const finding of allowed) left.delete(finding);
      if (allowed.length > 0) continue;
      const line = source.getLineAndCharacterOfPosition(index).line + 1;
      const message =
        code === undefined
          ? 'Write "shellcheck allow CODE NAMES: reason" or "shellcheck skip: reason".'
          : `The check finds no ${code} here. Remove the exception.`;
      left.add({ file: source.fileName, line, literal: null, code: 'exception', names: [], message });
    }
  return [...left];
}
