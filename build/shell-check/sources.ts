/** Reads the product's files, and gives TypeScript's checker for them. */
import { globSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import ts from 'typescript';
import { project } from '../project.ts';

/** Texts by their paths from the top of the project. */
export type Files = ReadonlyMap<string, string>;

/** All files that may hold a script. The page sends none. */
export const productFiles = (): Map<string, string> =>
  new Map(
    globSync(['{agent,electron,build}/**/*.{ts,sh,service,conf}', '.ci/run'], { cwd: project })
      .sort()
      .map((path) => [path.replaceAll('\\', '/'), readFileSync(join(project, path), 'utf8')]),
  );

const PARSING = { languageVersion: ts.ScriptTarget.Latest, jsDocParsingMode: ts.JSDocParsingMode.ParseNone };

export const parseSources = (files: Files): ts.SourceFile[] =>
  [...files].flatMap(([path, text]) => (path.endsWith('.ts') ? ts.createSourceFile(path, text, PARSING, true) : []));

const OPTIONS: ts.CompilerOptions = {
  module: ts.ModuleKind.ESNext,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
  allowImportingTsExtensions: true,
  noEmit: true,
  strict: true,
  lib: ['lib.esnext.d.ts'],
  types: [],
};

/** Of the packages only zod is read, because its schemas say which fields are numbers. All other types are `any`, which proves nothing. */
export function createChecker(sources: readonly ts.SourceFile[]): ts.TypeChecker {
  const byPath = new Map(sources.map((source) => [source.fileName, source]));
  const plain = ts.createCompilerHost(OPTIONS);
  const cache = ts.createModuleResolutionCache(project, (path) => path, OPTIONS);
  const resolve = (name: string, from: string): ts.ResolvedModuleFull | undefined => {
    if (!byPath.has(from) || /^zod\b/.test(name))
      return ts.resolveModuleName(name, byPath.has(from) ? import.meta.filename : from, OPTIONS, plain, cache)
        .resolvedModule;
    const resolvedFileName = posix.join(posix.dirname(from), name);
    return byPath.has(resolvedFileName) ? { resolvedFileName, extension: ts.Extension.Ts } : undefined;
  };
  const host: ts.CompilerHost = {
    ...plain,
    jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
    getCurrentDirectory: () => project,
    getSourceFile: (path, version) => byPath.get(path) ?? plain.getSourceFile(path, version),
    resolveModuleNameLiterals: (names, _path, _project, _options, { fileName }) =>
      names.map(({ text }) => ({ resolvedModule: resolve(text, fileName) })),
  };
  return ts.createProgram([...byPath.keys()], OPTIONS, host).getTypeChecker();
}

/** Follows imports. */
export function findDeclaration(checker: ts.TypeChecker, name: ts.Node): ts.Declaration | undefined {
  const symbol = ts.isShorthandPropertyAssignment(name.parent)
    ? checker.getShorthandAssignmentValueSymbol(name.parent)
    : checker.getSymbolAtLocation(name);
  return (symbol && symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol)?.valueDeclaration;
}

export function listNodes(root: ts.Node, nodes: ts.Node[] = []): ts.Node[] {
  if (ts.isTypeNode(root) || ts.isImportDeclaration(root)) return nodes;
  nodes.push(root);
  ts.forEachChild(root, (child) => void listNodes(child, nodes));
  return nodes;
}

export const lineOf = (node: ts.Node, position = node.getStart()): number =>
  node.getSourceFile().getLineAndCharacterOfPosition(position).line + 1;
