/** Puts scripts together as a node gets them: with the libraries that their senders add, and with the files that they read with ".". */
import { posix } from 'node:path';
import ts from 'typescript';
import { SENTENCE, type Found } from './find-scripts.ts';
import { PROGRAMS } from './node-programs.ts';
import type { References } from './references.ts';
import { NODE_SCRIPTS, renderings, type Surroundings } from './render.ts';
import { scriptOf, scriptsOfFile, withNewParts, type Part, type Script } from './script.ts';

type Field = ts.PropertyAssignment | ts.ShorthandPropertyAssignment;

const isField = (node: ts.Node): node is Field =>
  ts.isPropertyAssignment(node) || ts.isShorthandPropertyAssignment(node);

const nameOf = ({ name }: Field): string => name.getText().replaceAll("'", '');

/** A name with an underscore counts as a function. */
function beginsWithCommand(text: string): boolean {
  const [name = ''] = text.split(/\s/, 1);
  return /^[a-z]+_\w+$/.test(name) || PROGRAMS.has(name);
}

export class Composition {
  /** The expressions that write the files which scripts have read. */
  readonly writers = new Set<ts.Node>();
  readonly #references: References;
  readonly #around: Surroundings;
  readonly #files = new Map<ts.Node | string, readonly Script[]>();
  readonly #fields = new Map<string, readonly Field[]>();

  /** `parameters`: those that pass a part of a script on. */
  constructor(references: References, files: ReadonlyMap<string, string>, parameters: ReadonlySet<ts.Node>) {
    this.#references = references;
    this.#around = {
      files,
      usesFor: (parameter) =>
        parameters.has(parameter) ? references.aliasesOf(parameter.parent).filter((use) => use !== null) : [],
    };
  }

  /** Runs all that is sent, and then whatever has been no part of that. `run` returns the parts that the script has read. */
  forEachWhole(
    { builders, guessed, sent }: Found,
    files: readonly Script[],
    run: (script: Script, prelude: readonly Script[]) => readonly Part[],
  ): void {
    const covered = new Set<Part>();
    const texts = new Set<string>();
    const runOnce = (script: Script, prelude: readonly Script[] = []): void => {
      if (texts.has(`${script.built.file} ${script.text}`)) return;
      texts.add(`${script.built.file} ${script.text}`);
      for (const part of [...script.parts, ...run(script, prelude)]) covered.add(part);
    };
    // What a method of ours adds to a script is followed to the call that finally sends it.
    const last = sent.filter((argument) => !this.#isPassedOn(argument));
    for (const script of last.flatMap((argument) => this.#render(argument)))
      if (!SENTENCE.test(script.text)) runOnce(script);
    const isMessage = ({ parts, text }: Script): boolean =>
      SENTENCE.test(text) || (parts.every((part) => guessed.has(part)) && !beginsWithCommand(text));
    const built = builders.flatMap((builder) => this.#render(builder)).filter((script) => !isMessage(script));
    const rest = [...built, ...files];
    // A script that reads others comes before them, although it may be shorter.
    const reads = ({ text }: Script): boolean => /^\s*\. /m.test(text);
    for (const group of [rest.filter(reads), rest])
      for (const script of withNewParts(group, new Set(covered)))
        if (script.parts.some((part) => !covered.has(part))) runOnce(script, this.#preludeOf(script));
  }

  /**
   * The texts that a file of this name may have on a node. It is a node script, or a field of the object that lists the files of a job.
   * The files of the rollback timer come from several objects, none of which has a script, so each of these counts.
   */
  read(path: string, reader: Script): readonly Script[] {
    const name = posix.basename(path);
    const file = `${NODE_SCRIPTS}/${name}`;
    const text = this.#around.files.get(file);
    if (text !== undefined) return this.#remember(file, () => scriptsOfFile(file, text));
    if (!/^\$\{?\w+\}?\/[\w.-]+$/.test(path)) return [];
    const fields = this.#fieldsNamed(name);
    const own = fields.filter(({ parent }) => parent === reader.built.node?.parent.parent);
    const hasScript = ({ parent }: Field): boolean =>
      parent.properties.some((other) => isField(other) && nameOf(other).endsWith('.sh'));
    return (own.length > 0 ? own : fields.filter((field) => !hasScript(field))).flatMap((field) => {
      const writer = ts.isPropertyAssignment(field) ? field.initializer : field.name;
      const scripts = this.#remember(writer, () => this.#render(writer).filter((script) => /^\w+=/.test(script.text)));
      if (scripts.length > 0) this.writers.add(writer);
      return scripts;
    });
  }

  /** Where the way of a driver's script to the node is lost, it is taken to get node.sh, which all their senders add. A file gets nothing. */
  #preludeOf(script: Script): readonly Script[] {
    const { file, node } = script.built;
    const isFile = node === null || (isField(node.parent) && nameOf(node.parent).endsWith('.sh'));
    return !isFile && file.startsWith('electron/host/drivers/') ? this.read('node.sh', script) : [];
  }

  #isPassedOn({ parent }: ts.Expression): boolean {
    return ts.isCallExpression(parent) && !/\b(?:exec|write)$/.test(parent.expression.getText());
  }

  #render(expression: ts.Expression): Script[] {
    return renderings(this.#references.sources, expression, this.#around).map((pieces) => scriptOf(expression, pieces));
  }

  #remember(key: ts.Node | string, compute: () => readonly Script[]): readonly Script[] {
    const scripts = this.#files.get(key) ?? compute();
    this.#files.set(key, scripts);
    return scripts;
  }

  #fieldsNamed(name: string): readonly Field[] {
    const known = this.#fields.get(name);
    if (known !== undefined) return known;
    const fields: Field[] = [];
    const visit = (node: ts.Node): void => {
      if (isField(node) && nameOf(node) === name) fields.push(node);
      ts.forEachChild(node, visit);
    };
    for (const source of this.#references.sources.values()) if (source.text.includes(name)) visit(source);
    this.#fields.set(name, fields);
    return fields;
  }
}
