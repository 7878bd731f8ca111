/** Finds the variables that nothing sets and the commands that nothing defines, and the quotes that only a whole script shows to be wrong. */
import { forEachChild, type SyntaxNode } from 'unbash';
import type { Finding } from './exceptions.ts';
import { ENVIRONMENT } from './node-programs.ts';
import type { Part, Script } from './script.ts';
import { runScript, treeOf, type Mention, type ReadFile, type Use } from './shell-run.ts';

function describe({ kind, name }: Use): string {
  if (kind === 'variable') return `The variable ${name} is never set.`;
  if (kind === 'program') return `The function ${name} is passed to a program, which cannot run it.`;
  return `The function ${name} is not defined. If it is a program, add it to build/shell-check/node-programs.ts.`;
}

const findingAt = ({ name, offset, script }: Mention, code: string, message: string): Finding => ({
  place: script.placeOf(offset),
  built: script.built,
  code,
  names: [name],
  message,
  line: script.text.slice(script.text.lastIndexOf('\n', offset) + 1).split('\n', 1)[0] ?? '',
});

const toFinding = (use: Use): Finding => findingAt(use, 'undefined', describe(use));

/** Whether the character at this offset is inside quotes that began before it. */
function isInQuotes(node: SyntaxNode, offset: number): boolean {
  let isInside = false;
  const visit = (inner: SyntaxNode): void => {
    const hasOffset = inner.pos <= offset && offset < inner.end;
    if (hasOffset && /^(?:Single|Double)Quoted$/.test(inner.type)) isInside = inner.pos < offset;
    if (hasOffset && inner.type === 'CommandExpansion') isInside = false;
    if (hasOffset) forEachChild(inner, visit);
  };
  visit(node);
  return isInside;
}

export class UndefinedNames {
  readonly #readFile: ReadFile;
  readonly #findings: Finding[] = [];
  /** By their function and name. A missing one is a finding unless another script has defined the name for the same file. */
  readonly #others = new Map<string, { readonly defined: Use[]; readonly missing: Use[] }>();

  constructor(readFile: ReadFile) {
    this.#readFile = readFile;
  }

  /** Returns the parts of the files that the script reads. */
  check(script: Script, prelude: readonly Script[]): readonly Part[] {
    const { read, unquoted, uses } = runScript(script, prelude, this.#readFile);
    for (const use of uses) {
      const isDefined = use.isDefined || (use.kind === 'variable' && ENVIRONMENT.has(use.name));
      const key = `${use.within} ${use.kind} ${use.name}`;
      const same = this.#others.get(key) ?? { defined: [], missing: [] };
      if (!isDefined && use.isNeeded) this.#findings.push(toFinding(use));
      else (isDefined ? same.defined : same.missing).push(use);
      this.#others.set(key, same);
    }
    for (const found of unquoted) this.#findings.push(findingAt(found, 'SC2086', `${found.name} needs double quotes.`));
    for (const offset of script.quoted.filter((start) => isInQuotes(treeOf(script), start))) {
      const message = 'quote() has no effect inside other quotes. Close them before it, or quote the whole word.';
      this.#findings.push(findingAt({ name: 'quote', offset, script }, 'unquoted', message));
    }
    return read;
  }

  get findings(): Finding[] {
    const fileOf = ({ offset, script }: Use): string => script.placeOf(offset).file;
    const nowhere = [...this.#others.values()].flatMap(({ defined, missing }) =>
      [...Map.groupBy(missing, fileOf)].flatMap(([file, uses]) =>
        defined.some((use) => fileOf(use) === file) ? [] : uses,
      ),
    );
    return [...this.#findings, ...nowhere.map(toFinding)];
  }
}
