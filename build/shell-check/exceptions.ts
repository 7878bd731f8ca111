/**
 * The exceptions of `npm run check:shell`; build/README.md describes them. They are comments of TypeScript, so that they add nothing
 * to what a node gets. An exception needs a reason, and must meet a finding.
 */
import ts from 'typescript';
import type { ScriptLocation } from './script.ts';
import type { Sources } from './sources.ts';

/** These checks are off everywhere. */
export const EXCLUDED: Readonly<Record<string, string>> = {
  SC1090: 'The files that a script reads with "." exist only on a node.',
  SC1091: 'The same.',
  SC2002: 'cat can hide the error of a missing file. ShellCheck 0.11 has turned this off too.',
  SC2016: 'Single quotes carry programs for awk, dpkg-query and sh -c.',
  SC2154: 'undefined-names.ts finds these variables, in the script as it is sent.',
  SC2317: 'Scripts share sets of functions, and each calls only some of them.',
  SC2329: 'The same, since ShellCheck 0.11.',
  SC3013: 'POSIX has test -nt since 2024, and dash and BusyBox had it before.',
};

/** Our own checks have no exception without names, which would hide the next mistake too. */
const ALLOW = /\/\/ shellcheck allow (SC\d{4}|(?:undefined|unquoted)(?= ))((?: \w+)*): \S+ \S/;
const SKIP = /\/\/ shellcheck skip: \S+ \S/;

export interface Finding {
  readonly place: ScriptLocation;
  /** The script that it was found in. */
  readonly built: ScriptLocation;
  readonly code: string;
  /** The variables, commands or values that it is about. */
  readonly names: readonly string[];
  readonly message: string;
  readonly line: string;
}

export interface Exception {
  readonly file: string;
  readonly line: number;
  readonly position: number;
  /** Null for a comment that cannot be read, or has no reason. */
  readonly code: string | null;
  /** The names that it is limited to; empty for no limit. */
  readonly names: readonly string[];
}

export const exceptionsIn = (sources: Sources): Exception[] =>
  [...sources].flatMap(([file, source]) =>
    [...source.text.matchAll(/(?<=^|\s)\/\/ shellcheck .*/g)].flatMap(({ 0: comment, index: position }) => {
      if (SKIP.test(comment)) return [];
      const [, code = null, names = ''] = ALLOW.exec(comment) ?? [];
      const line = source.getLineAndCharacterOfPosition(position).line + 1;
      return [{ file, line, position, code, names: names.split(' ').filter(Boolean) }];
    }),
  );

/** The ranges of the comments in front of the node, and in front of all that encloses it. */
function commentsAround(node: ts.Node): { readonly from: number; readonly to: number }[] {
  if (ts.isSourceFile(node)) return [];
  return [{ from: node.getFullStart(), to: node.getStart() }, ...commentsAround(node.parent)];
}

export const isSkipped = (node: ts.Node): boolean =>
  commentsAround(node).some(({ from, to }) => SKIP.test(node.getSourceFile().text.slice(from, to)));

/** `names`: those that the finding is about. */
export const allows = (exception: Exception, node: ts.Node, code: string, names: readonly string[]): boolean =>
  exception.code === code &&
  exception.file === node.getSourceFile().fileName &&
  (exception.names.length === 0 || exception.names.some((name) => names.includes(name))) &&
  commentsAround(node).some(({ from, to }) => from <= exception.position && exception.position < to);
