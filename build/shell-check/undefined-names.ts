/**
 * Finds the variables that nothing sets, and the commands that nothing defines. A script sees the names of its own module,
 * and of every script that TypeScript joins it with.
 */
import { posix } from 'node:path';
import ts from 'typescript';
import { forEachChild, parse, type SyntaxNode } from 'unbash';
import type { Finding } from './exceptions.ts';
import { findLine, type Script } from './find-scripts.ts';
import { BUILTINS, ENVIRONMENT, PROGRAMS } from './node-programs.ts';
import { findDeclaration, lineOf, listNodes } from './sources.ts';

/** These files load each other on the node, and read the settings that the drivers write. */
const LIBRARIES = 'electron/host/node-scripts/';
const FUNCTION = /(?<![\w$])([a-z_]\w*)\(\) [{(]/g;
const SETS = /\b(\w+)(?::?=| \+= )|\b(?:for|getopts \S+) (\w+)|\b(?:read|local|apt-config shell)((?: [\w:/-]+)+)/g;
/** A function that runs its arguments, or a variable. */
const WRAPPER = /(\w+)\(\) \{(?=(?:.*|\n(?: .*\n)*? .*)(?:"\$@"|(?:[;&|!] | {2})"\$\w+"(?:[;\n]| [&|}])))/g;
const FUNCTION_NAME = /^[a-z]+(?:_[a-z\d]+)+$/;

/** A variable has a $ before its name. */
const listDefinitions = (text: string): string[] => [
  ...text.matchAll(FUNCTION).map(([, name = '']) => name),
  ...text.matchAll(SETS).flatMap(
    ([, ...names]) =>
      names
        .join(' ')
        .match(/\w+/g)
        ?.map((name) => `$${name}`) ?? [],
  ),
];

interface Use {
  readonly name: string;
  readonly offset: number;
  /** Our function that gets this word, and may call it. */
  readonly passedTo?: string;
}

function listUses(node: SyntaxNode, uses: Use[] = []): Use[] {
  const variable = (name: string): void => {
    if (/^[A-Za-z]\w*$/.test(name)) uses.push({ name: `$${name}`, offset: node.pos });
  };
  if (node.type === 'SimpleExpansion') variable(node.text.slice(1));
  if (node.type === 'ParameterExpansion') variable(node.parameter);
  if (node.type === 'ArithmeticWord') variable(node.value.replace(/^\$/, ''));
  if (node.type === 'Command' && node.name !== undefined && /^[\w-]+$/.test(node.name.text)) {
    const command = node.name.text;
    uses.push({ name: command, offset: node.name.pos });
    // The words behind a program are its own.
    const end = node.args.findIndex(({ text }) => PROGRAMS.has(text));
    for (const { pos: offset, text } of node.args.slice(0, end < 0 ? undefined : end))
      if (FUNCTION_NAME.test(text)) uses.push({ name: text, offset, passedTo: command });
    const [action] = node.args;
    if (command === 'trap' && action?.type === 'Word' && /^['\w]/.test(action.text))
      uses.push(...listUses(parse(action.value)).map((use) => ({ ...use, offset: action.pos })));
  }
  forEachChild(node, (child) => void listUses(child, uses));
  return uses;
}

/** A statement at the top of a module that has shell. */
interface Owner {
  readonly scripts: Script[];
  readonly names: Set<string>;
}

/** Such a module collects the variables of a job in several objects. */
const writesSettings = ({ text }: ts.SourceFile): boolean => /\basVariables\(|\bwithValues\('',/.test(text);

function findOwners(
  scripts: readonly Script[],
  sources: readonly ts.SourceFile[],
  checker: ts.TypeChecker,
): Map<ts.Node, Owner> {
  const byPlace = new Map(scripts.map((script) => [script.literal ?? script.file, script]));
  const owners = new Map<ts.Node, Owner>();
  for (const statement of sources.flatMap(({ statements }) => [...statements])) {
    const owner: Owner = { scripts: [], names: new Set() };
    for (const node of listNodes(statement)) {
      if (!ts.isStringLiteralLike(node) && !ts.isTemplateExpression(node) && !ts.isObjectLiteralExpression(node))
        continue;
      const callee = ts.isCallExpression(node.parent) ? node.parent.expression.getText() : '';
      if (ts.isObjectLiteralExpression(node)) {
        const isPassed =
          callee === 'withValues' || callee === 'defineFunctions' || writesSettings(statement.getSourceFile());
        for (const { name } of isPassed ? checker.getTypeAtLocation(node).getProperties() : [])
          owner.names.add(`${callee === 'defineFunctions' ? '' : '$'}${name}`);
        continue;
      }
      const text = node.getText().slice(1, -1);
      const script = byPlace.get(
        callee === 'readScript' ? posix.join(node.getSourceFile().fileName, '..', text) : node,
      );
      if (script !== undefined) owner.scripts.push(script);
      // An assignment alone is not recognized as a command.
      if (script !== undefined || /^\w+=/m.test(text))
        for (const name of listDefinitions(script?.text ?? text.replaceAll('\\n', '\n'))) owner.names.add(name);
    }
    if (owner.scripts.length + owner.names.size > 0) owners.set(statement, owner);
  }
  return owners;
}

const isLibrary = (node: ts.Node): boolean => node.getSourceFile().fileName.startsWith(LIBRARIES);
const isTopLevel = (node: ts.Node): boolean => !ts.isSourceFile(node) && ts.isSourceFile(node.parent);

/** The sets of names that each script can rely on. */
function findScopes(owners: ReadonlyMap<ts.Node, Owner>, checker: ts.TypeChecker): Map<Script, ReadonlySet<string>[]> {
  const mentions = new Map<ts.Node, ts.Node[]>();
  const listMentioned = (statement: ts.Node): ts.Node[] =>
    listNodes(statement)
      .filter(
        (node) => ts.isIdentifier(node) && !(ts.isPropertyAccessExpression(node.parent) && node.parent.name === node),
      )
      .flatMap((name) => ts.findAncestor(findDeclaration(checker, name), isTopLevel) ?? [])
      .filter((found) => owners.has(found));
  const listJoined = (statements: readonly ts.Node[]): ts.Node[] => {
    // The iteration of a set also visits the statements that it adds.
    const joined = new Set(statements);
    for (const statement of joined)
      for (const other of mentions.getOrInsertComputed(statement, listMentioned)) joined.add(other);
    return [...joined];
  };
  const scopes = new Map<Script, ReadonlySet<string>[]>();
  const share = (statements: readonly ts.Node[]): void => {
    const parts = statements.flatMap((statement) => owners.get(statement) ?? []);
    const names = new Set(parts.flatMap((part) => [...part.names]));
    for (const script of parts.flatMap((part) => part.scripts)) scopes.getOrInsert(script, []).push(names);
  };
  const senders = [...owners.keys()].filter((statement) => !isLibrary(statement));
  // A module shares its names, but each statement must add the libraries that it needs.
  for (const statements of Map.groupBy(senders, (statement) => statement.getSourceFile()).values())
    share(listJoined(statements).filter((statement) => !isLibrary(statement)));
  for (const statement of senders) share(listJoined([statement]));
  return scopes;
}

export function findUndefinedNames(
  scripts: readonly Script[],
  sources: readonly ts.SourceFile[],
  checker: ts.TypeChecker,
): Finding[] {
  const owners = findOwners(scripts, sources, checker);
  const scopes = findScopes(owners, checker);
  const ofHost = [...owners].filter(([statement]) => statement.getSourceFile().fileName.startsWith('electron/host/'));
  const hostNames = new Set(ofHost.flatMap(([, { names }]) => [...names]));
  // Every sender of the app adds node.sh.
  const nodeNames = new Set(listDefinitions(scripts.find(({ file }) => file === `${LIBRARIES}node.sh`)?.text ?? ''));
  const wrappers = new Set(scripts.flatMap(({ text }) => [...text.matchAll(WRAPPER)].map(([, name]) => name)));
  return scripts.flatMap((script) => {
    const { file, text } = script;
    const sets = [new Set(listDefinitions(text)), ...(scopes.get(script) ?? [])];
    if (file.startsWith('electron/host/')) sets.push(file.startsWith(LIBRARIES) ? hostNames : nodeNames);
    const has = (name: string): boolean => sets.some((names) => names.has(name));
    return listUses(parse(text)).flatMap(({ name, offset, passedTo }) => {
      const isVariable = name.startsWith('$');
      const bare = name.replace('$', '');
      if (has(name) || (isVariable ? ENVIRONMENT.has(bare) : BUILTINS.has(name) || PROGRAMS.has(name))) return [];
      if (passedTo !== undefined && (!wrappers.has(passedTo) || has(`$${name}`))) return [];
      // A string that begins with another word may be a message or a part of a command.
      if (script.literal !== null && !isVariable && offset === 0 && !FUNCTION_NAME.test(name)) return [];
      const message = isVariable
        ? `The variable ${bare} is never set.`
        : `The function ${name} is not defined. If it is a program, add it to build/shell-check/node-programs.ts.`;
      const line = findLine(script, text.slice(0, offset).split('\n').length - 1);
      return { ...script, line, code: 'undefined', names: [bare], message };
    });
  });
}

/** TypeScript passes some functions as a single word. If one call passes a function there, all calls of that module must. */
export function findUndefinedWords(scripts: readonly Script[], sources: readonly ts.SourceFile[]): Finding[] {
  const functions = new Set(scripts.flatMap(({ text }) => listDefinitions(text)));
  const placeOf = (word: ts.StringLiteral): string =>
    ts.isCallExpression(word.parent)
      ? `${word.parent.expression.getText()} ${word.parent.arguments.indexOf(word)}`
      : `${word.pos}`;
  return sources.flatMap((source) => {
    const words = listNodes(source)
      .filter(ts.isStringLiteral)
      .filter(({ text }) => FUNCTION_NAME.test(text));
    const calls = [...Map.groupBy(words, placeOf).values()].filter((same) =>
      same.some(({ text }) => functions.has(text)),
    );
    return calls.flat().flatMap((literal) => {
      const { text } = literal;
      const finding = { file: source.fileName, line: lineOf(literal), literal, code: 'undefined', names: [text] };
      return functions.has(text) ? [] : { ...finding, message: `The function ${text} is not defined.` };
    });
  });
}
