/**
 * Walks through a script as a shell would, but takes every branch and runs nothing. It enters each function with the words of its call,
 * so it sees which of them become commands. It notes what the script sets, and what it uses.
 */
import { forEachChild, parse, type Command, type ParsedScript, type SyntaxNode, type Word } from 'unbash';
import { BUILTINS, PROGRAMS, SYSTEM_FILES, WRAPPERS } from './node-programs.ts';
import { STAND_IN } from './render.ts';
import { innerScript, type Part, type Script } from './script.ts';

/** A name at its place. */
export interface Mention {
  readonly name: string;
  readonly script: Script;
  readonly offset: number;
}

export interface Use extends Mention {
  /** `program`: the name of a function, at a place where only a program can run. */
  readonly kind: 'variable' | 'command' | 'program';
  /** The function that it stands in. */
  readonly within: string;
  readonly isDefined: boolean;
  /** False in a function that this script never calls, and for a variable with a default. Another script may define these. */
  readonly isNeeded: boolean;
}

export interface Outcome {
  readonly uses: Use[];
  /** The expansions without quotes in the scripts that stand in a word, where ShellCheck does not look. */
  readonly unquoted: Mention[];
  readonly read: Part[];
}

export type ReadFile = (path: string, reader: Script) => readonly Script[];

/** A word, with all texts that it is known to have. */
interface Argument {
  readonly written: string;
  readonly values: readonly Mention[];
}

interface Definition {
  readonly name: string;
  readonly body: SyntaxNode;
  readonly script: Script;
}

interface Frame {
  readonly script: Script;
  readonly within: string;
  readonly values: Map<string, readonly Mention[]>;
  readonly isInWord: boolean;
  args: readonly Argument[];
}

/** A function may call itself with ever more words. */
const DEEPEST = 30;
const NAME = /^[A-Za-z_]\w*$/;
const EXPANSION = /^"?\$\{?(\w+|@)\}?"?$/;
const trees = new WeakMap<Script, ParsedScript>();

export function treeOf(script: Script): ParsedScript {
  const tree = trees.get(script) ?? parse(script.text);
  trees.set(script, tree);
  return tree;
}

export function runScript(script: Script, prelude: readonly Script[], readFile: ReadFile): Outcome {
  const outcome = { uses: [], unquoted: [], read: [] };
  const shell = new ShellRun(script, readFile, outcome, new Set());
  for (const library of prelude) shell.load(library);
  shell.run([]);
  return outcome;
}

class ShellRun {
  readonly #script: Script;
  readonly #readFile: ReadFile;
  readonly #outcome: Outcome;
  readonly #variables: Set<string>;
  readonly #exported: Set<string>;
  readonly #globals: Frame['values'] = new Map();
  readonly #functions = new Map<string, Definition>();
  /** Also those that a later one has replaced. */
  readonly #definitions = new Set<Definition>();
  readonly #called = new Map<SyntaxNode, Set<string>>();
  /** What can be decided only at the end: a trap runs then, and a variable may be set after the function that reads it. */
  readonly #later: (() => void)[] = [];
  #isReached = true;
  #depth = 0;

  constructor(script: Script, readFile: ReadFile, outcome: Outcome, environment: ReadonlySet<string>) {
    this.#script = script;
    this.#readFile = readFile;
    this.#outcome = outcome;
    this.#variables = new Set(environment);
    this.#exported = new Set(environment);
  }

  load(script: Script): void {
    this.#walk(treeOf(script), { script, within: '', values: this.#globals, isInWord: false, args: [] });
  }

  run(args: readonly Argument[], isInWord = false, isReached = true): void {
    const finish = (): void => {
      for (let next = this.#later.shift(); next !== undefined; next = this.#later.shift()) next();
    };
    this.#isReached = isReached;
    this.#walk(treeOf(this.#script), { script: this.#script, within: '', values: this.#globals, isInWord, args });
    finish();
    this.#isReached = false;
    for (const definition of this.#definitions) if (!this.#called.has(definition.body)) this.#call(definition, []);
    finish();
  }

  #walk(node: SyntaxNode, frame: Frame): void {
    const children = (): void => forEachChild(node, (child) => this.#walk(child, frame));
    switch (node.type) {
      case 'Function': {
        const definition = { name: node.name.value, body: node.body, script: frame.script };
        this.#functions.set(definition.name, definition);
        return void this.#definitions.add(definition);
      }
      case 'Command':
        children();
        return this.#command(node, frame);
      case 'Assignment':
        this.#assign(node.name, node.value.type === 'Word' ? this.#expand(node.value, frame).slice(0, 1) : [], frame);
        return children();
      case 'For':
        this.#assign(node.name.value, node.wordlist?.flatMap((word) => this.#expand(word, frame)) ?? frame.args, frame);
        return children();
      case 'SimpleExpansion':
        return this.#read(node.text.slice(1), node.pos, frame, true);
      case 'ParameterExpansion': {
        const operator = node.operation?.type === 'Default' ? node.operation.operator : '?';
        this.#read(node.parameter, node.pos, frame, operator.endsWith('?'));
        if (operator.endsWith('=')) this.#variables.add(node.parameter);
        return children();
      }
      case 'ArithmeticWord':
        this.#read(node.parts === undefined ? node.value.replace(/^\$/, '') : '', node.pos, frame, true);
        return children();
      case 'ArithmeticBinary':
        if (node.operator === '=' && node.left.type === 'ArithmeticWord') this.#variables.add(node.left.value);
        return children();
      case 'While':
        // Nobody knows how often a loop shifts.
        if (/\bshift\b/.test(frame.script.text.slice(node.pos, node.end))) frame.args = [];
        return children();
      case 'CaseItem':
      case 'Subshell':
      case 'CommandExpansion':
        return this.#apart(frame, children);
      case 'If': {
        const [last] = node.then.commands.slice(-1);
        const exits = last?.command.type === 'Command' && last.command.name?.text === 'exit';
        const functions = exits ? [...this.#functions] : [];
        this.#apart(frame, children);
        // What a branch replaces before it exits is not replaced for the rest of the script.
        for (const [name, defined] of functions) this.#functions.set(name, defined);
        return;
      }
      default:
        return children();
    }
  }

  /** A `shift` in one branch does not count for the next. */
  #apart(frame: Frame, walk: () => void): void {
    const { args } = frame;
    walk();
    frame.args = args;
  }

  #assign(name: string, words: readonly Argument[], { values }: Frame): void {
    this.#variables.add(name);
    values.set(name, [...(values.get(name) ?? []), ...words.flatMap((word) => word.values)]);
  }

  #read(name: string, offset: number, { script, within }: Frame, hasNoDefault: boolean): void {
    if (!NAME.test(name) || isStandIn({ name, script, offset: script.text.indexOf(name, offset) })) return;
    const isNeeded = this.#isReached && hasNoDefault;
    const note = (): void => {
      const isDefined = this.#variables.has(name);
      this.#outcome.uses.push({ name, script, offset, kind: 'variable', within, isDefined, isNeeded });
    };
    // The traps that are still to come may set it.
    this.#later.push(() => this.#later.push(note));
  }

  #expand(word: Word, frame: Frame): readonly Argument[] {
    const written = word.text;
    const [, name] = EXPANSION.exec(written) ?? [];
    if (name === '@') return frame.args;
    if (name !== undefined) {
      const values = frame.args[Number(name) - 1]?.values ?? frame.values.get(name) ?? this.#globals.get(name) ?? [];
      return [{ written, values }];
    }
    const mention = { name: word.value, script: frame.script, offset: word.pos + (/^['"]/.test(written) ? 1 : 0) };
    const isKnown = !hasExpansion(word) && !isStandIn({ ...mention, name: written, offset: word.pos });
    return [{ written, values: isKnown ? [mention] : [] }];
  }

  #command({ args, name, prefix, redirects }: Command, frame: Frame): void {
    if (name === undefined) return;
    const targets = redirects.flatMap((redirect) => (redirect.type === 'Redirect' ? (redirect.target ?? []) : []));
    const words = [name, ...args].flatMap((word) => (word.type === 'Word' ? word : []));
    const assigned = [...prefix, ...(name.value === 'export' ? args : [])];
    for (const word of assigned) if (word.type === 'Assignment') this.#exported.add(word.name);
    if (frame.isInWord)
      for (const part of [...words, ...targets].flatMap(({ parts }) => parts ?? []))
        if (/^(?:Simple|Parameter|Command)Expansion$/.test(part.type) && !/^\$[$?#!]$/.test(part.text))
          this.#outcome.unquoted.push({ name: part.text, script: frame.script, offset: part.pos });
    this.#execute(
      words.flatMap((word) => this.#expand(word, frame)),
      frame,
      'command',
    );
  }

  #execute([first, ...args]: readonly Argument[], frame: Frame, runs: 'command' | 'program'): void {
    if (first === undefined) return;
    if (WRAPPERS.has(first.written) && first.written.startsWith('$')) return this.#wrapper(first.written, args, frame);
    for (const value of first.values) {
      // A variable without quotes may hold a command with its options.
      const name = first.written.startsWith('$') ? (value.name.split(' ')[0] ?? '') : value.name;
      const definition = this.#functions.get(name);
      const isFunction = runs === 'command' && definition !== undefined;
      const isDefined = isFunction || name === '' || name.includes('/') || BUILTINS.has(name) || PROGRAMS.has(name);
      const kind = definition !== undefined && !isFunction ? 'program' : 'command';
      this.#outcome.uses.push({ ...value, name, kind, within: frame.within, isDefined, isNeeded: this.#isReached });
      if (isFunction) this.#call(definition, args);
      else this.#program(name.replace(/^(?:\/usr)?\/s?bin\//, ''), args, frame);
    }
  }

  #call({ body, name, script }: Definition, args: readonly Argument[]): void {
    const calls = this.#called.get(body) ?? new Set();
    const key = args.map(({ values }) => values.map((value) => `${value.offset} ${value.name}`).join()).join('\n');
    if (calls.has(key) || this.#depth > DEEPEST) return;
    this.#called.set(body, calls.add(key));
    this.#depth++;
    this.#walk(body, { script, within: name, values: new Map(), isInWord: false, args });
    this.#depth--;
  }

  /** The builtins and programs that set a variable or run something. */
  #program(name: string, args: readonly Argument[], frame: Frame): void {
    const texts = args.map(({ values, written }) => values[0]?.name ?? written);
    const [first] = args;
    if (name === 'shift') frame.args = frame.args.slice(Number(texts[0] ?? 1) || Infinity);
    else if (name === 'set' && texts.includes('--')) frame.args = args.slice(texts.indexOf('--') + 1);
    else if (name === 'read' || name === 'local') for (const text of texts) this.#variables.add(text);
    else if (name === 'getopts') for (const text of [texts[1] ?? '', 'OPTARG', 'OPTIND']) this.#variables.add(text);
    else if (name === 'export') for (const text of texts) this.#exported.add(text);
    else if (name === 'eval' && args.length === 1) this.#evaluate(first, frame);
    else if (name === 'trap' && texts[0] !== '-') this.#later.push(() => this.#evaluate(first, frame));
    else if (name === '.' && first !== undefined) this.#source(first, frame);
    else if (name === 'sh' || name === 'bash') this.#startShell(args, texts);
    else if (name === 'find' && texts.includes('-exec'))
      this.#execute(args.slice(texts.indexOf('-exec') + 1), frame, 'program');
    else if (WRAPPERS.has(name)) this.#wrapper(name, args, frame);
  }

  #wrapper(name: string, args: readonly Argument[], frame: Frame): void {
    const { operands = 0, options } = WRAPPERS.get(name) ?? {};
    let at = 0;
    for (let word = args[at]?.written; word !== undefined && /^-|^\w+=/.test(word); word = args[at]?.written) {
      if (/^\w+=/.test(word)) this.#exported.add(word.slice(0, word.indexOf('=')));
      at += options?.test(word) ? 2 : 1;
    }
    this.#execute(args.slice(at + operands), frame, 'program');
  }

  #evaluate(word: Argument | undefined, frame: Frame): void {
    for (const script of innerScripts(word)) this.#walk(treeOf(script), { ...frame, script, isInWord: true });
  }

  #source({ values, written }: Argument, frame: Frame): void {
    const path = values[0]?.name ?? written.replaceAll('"', '');
    const [, folder, variable = ''] = /^(.*\/)\$(\w+)$/.exec(path) ?? [];
    const paths = frame.values.get(variable)?.map(({ name }) => `${folder}${name}`) ?? [path];
    frame.values.delete(variable);
    for (const name of SYSTEM_FILES.get(path) ?? []) this.#variables.add(name);
    for (const script of paths.flatMap((each) => this.#readFile(each, this.#script))) {
      this.#outcome.read.push(...script.parts);
      this.#walk(treeOf(script), { ...frame, script });
    }
  }

  /** Another shell has none of the functions, and only the exported variables. */
  #startShell(args: readonly Argument[], texts: readonly string[]): void {
    const isInWord = /^-\w*c$/.test(texts[0] ?? '');
    const isFile = /\.sh"?$/.test(texts[0] ?? '');
    const files = isFile ? this.#readFile(texts[0]?.replaceAll('"', '') ?? '', this.#script) : [];
    const isReached = this.#isReached;
    for (const script of isInWord ? innerScripts(args[1]) : files.filter(isRunAsItIs)) {
      this.#outcome.read.push(...script.parts);
      const run = (): void =>
        new ShellRun(script, this.#readFile, this.#outcome, this.#exported).run(
          args.slice(isInWord ? 3 : 1),
          isInWord,
          isReached,
        );
      this.#later.push(run);
    }
  }
}

/** A script that loads no libraries itself has got them in front of it. */
const isRunAsItIs = ({ text }: Script): boolean => /\bnode\.sh .*; do$/m.test(text);

/** A script from quote() is checked where it is written. */
const innerScripts = (word: Argument | undefined): Script[] =>
  (word?.values ?? []).flatMap(({ name, offset, script }) =>
    script.placeOf(offset).kind === 'written' ? innerScript(script, offset, name) : [],
  );

const hasExpansion = (node: SyntaxNode): boolean => {
  let found = node.type.endsWith('Expansion');
  if (!found) forEachChild(node, (child) => void (found ||= hasExpansion(child)));
  return found;
};

const isStandIn = ({ name, offset, script }: Mention): boolean =>
  [...name.matchAll(new RegExp(STAND_IN, 'g'))].some(({ index }) => script.placeOf(offset + index).kind === 'stand-in');
