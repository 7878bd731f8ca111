/** Parses the project's TypeScript, and finds the declaration of a name. The type checker would do that too, but much more slowly. */
import { globSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import ts from 'typescript';
import { project } from '../project.ts';

/** The parsed files by their paths from the top of the project. */
export type Sources = ReadonlyMap<string, ts.SourceFile>;

export type Declaration = ts.VariableDeclaration | ts.ParameterDeclaration | ts.BindingElement | ts.FunctionDeclaration;

/** The texts of all files that may hold a script. The page sends none. */
export const productFiles = (): Map<string, string> =>
  new Map(
    globSync(['{agent,electron,build}/**/*.{ts,sh,service,conf}', '.ci/run'], { cwd: project })
      .sort()
      .map((path) => [path.replaceAll('\\', '/'), readFileSync(join(project, path), 'utf8')]),
  );

const PARSING = { languageVersion: ts.ScriptTarget.Latest, jsDocParsingMode: ts.JSDocParsingMode.ParseNone };

export const parseSources = (texts: ReadonlyMap<string, string>): Sources =>
  new Map([...texts].map(([path, text]) => [path, ts.createSourceFile(path, text, PARSING, true)]));

export const lineOf = (node: ts.Node, position = node.getStart()): number =>
  node.getSourceFile().getLineAndCharacterOfPosition(position).line + 1;

const { Block, CaseClause, CatchClause, ForInStatement, ForOfStatement, ForStatement } = ts.SyntaxKind;
const SCOPES = new Set([Block, CaseClause, CatchClause, ForInStatement, ForOfStatement, ForStatement]);

/** Null for a global, a class, and a name of a package. */
export function declarationOf(sources: Sources, name: ts.Identifier): Declaration | null {
  for (let scope: ts.Node | undefined = name.parent; scope !== undefined; scope = scope.parent) {
    if (ts.isSourceFile(scope)) return inFile(sources, scope, name.text);
    const found =
      SCOPES.has(scope.kind) || ts.isFunctionLike(scope) ? collectDeclarations(scope).get(name.text) : undefined;
    if (found !== undefined) return found;
  }
  return null;
}

const resolved = new WeakMap<ts.SourceFile, Map<string, Declaration | null>>();

function inFile(sources: Sources, file: ts.SourceFile, name: string): Declaration | null {
  const names = resolved.get(file) ?? new Map<string, Declaration | null>();
  if (!names.has(name)) resolved.set(file, names.set(name, searchFile(sources, file, name)));
  return names.get(name) ?? null;
}

function searchFile(sources: Sources, file: ts.SourceFile, name: string): Declaration | null {
  const own = collectDeclarations(file).get(name);
  if (own !== undefined) return own;
  for (const statement of file.statements) {
    if (!ts.isImportDeclaration(statement) && !ts.isExportDeclaration(statement)) continue;
    const list = ts.isImportDeclaration(statement) ? statement.importClause?.namedBindings : statement.exportClause;
    const from = statement.moduleSpecifier;
    if (list === undefined || !('elements' in list) || from === undefined || !ts.isStringLiteral(from)) continue;
    const entry = list.elements.find((element) => element.name.text === name);
    if (entry === undefined) continue;
    const other = sources.get(posix.join(posix.dirname(file.fileName), from.text));
    return other === undefined ? null : inFile(sources, other, (entry.propertyName ?? entry.name).text);
  }
  return null;
}

const known = new WeakMap<ts.Node, ReadonlyMap<string, Declaration>>();

function collectDeclarations(scope: ts.Node): ReadonlyMap<string, Declaration> {
  const names = known.get(scope) ?? new Map(declaredIn(scope).flatMap(namesIn));
  known.set(scope, names);
  return names;
}

function declaredIn(scope: ts.Node): readonly Declaration[] {
  if (ts.isFunctionLike(scope)) return scope.parameters;
  if (ts.isCatchClause(scope)) return scope.variableDeclaration === undefined ? [] : [scope.variableDeclaration];
  if (ts.isForOfStatement(scope) || ts.isForInStatement(scope) || ts.isForStatement(scope))
    return scope.initializer && ts.isVariableDeclarationList(scope.initializer) ? scope.initializer.declarations : [];
  if (!ts.isBlock(scope) && !ts.isSourceFile(scope) && !ts.isCaseClause(scope)) return [];
  return scope.statements.flatMap((statement): readonly Declaration[] => {
    if (ts.isVariableStatement(statement)) return statement.declarationList.declarations;
    return ts.isFunctionDeclaration(statement) ? [statement] : [];
  });
}

function namesIn(declaration: Declaration): [string, Declaration][] {
  const { name } = declaration;
  if (name === undefined) return [];
  if (ts.isIdentifier(name)) return [[name.text, declaration]];
  return [...name.elements].filter(ts.isBindingElement).flatMap(namesIn);
}
