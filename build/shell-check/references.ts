/** Asks TypeScript's checker for types, and for the places that use a declaration. It computes only what is asked. */
import { posix } from 'node:path';
import ts from 'typescript';
import { project } from '../project.ts';
import { declarationOf, type Sources } from './sources.ts';

const OPTIONS: ts.CompilerOptions = {
  target: ts.ScriptTarget.ESNext,
  module: ts.ModuleKind.ESNext,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
  allowImportingTsExtensions: true,
  noEmit: true,
  strict: true,
  lib: ['lib.esnext.d.ts'],
  types: [],
};

/** Of the packages only zod is read, because its schemas say which fields are numbers. All other types are `any`, which proves nothing. */
function createChecker(sources: Sources): ts.TypeChecker {
  const plain = ts.createCompilerHost(OPTIONS);
  const cache = ts.createModuleResolutionCache(project, (path) => path, OPTIONS);
  const resolve = (name: string, from: string): ts.ResolvedModuleFull | undefined => {
    if (!sources.has(from)) return ts.resolveModuleName(name, from, OPTIONS, plain, cache).resolvedModule;
    if (/^zod\b/.test(name))
      return ts.resolveModuleName(name, import.meta.filename, OPTIONS, plain, cache).resolvedModule;
    const resolvedFileName = posix.join(posix.dirname(from), name);
    return sources.has(resolvedFileName) ? { resolvedFileName, extension: ts.Extension.Ts } : undefined;
  };
  const host: ts.CompilerHost = {
    ...plain,
    jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
    getCurrentDirectory: () => project,
    getSourceFile: (path, version) => sources.get(path) ?? plain.getSourceFile(path, version),
    resolveModuleNameLiterals: (names, _path, _project, _options, { fileName }) =>
      names.map(({ text }) => ({ resolvedModule: resolve(text, fileName) })),
  };
  return ts.createProgram([...sources.keys()], OPTIONS, host).getTypeChecker();
}

export type Call = ts.CallExpression | ts.NewExpression;

/** The name with the object in front of it, if it has one. */
const withOwner = (name: ts.Node): ts.Node =>
  ts.isPropertyAccessExpression(name.parent) && name.parent.name === name ? name.parent : name;

/** Tells from the syntax that a name stands for a value there, and declares nothing. */
function isUse(name: ts.Node): boolean {
  const { parent } = name;
  if (ts.isPropertyAccessExpression(parent) || ts.isShorthandPropertyAssignment(parent)) return true;
  return !('name' in parent && parent.name === name) && !('propertyName' in parent && parent.propertyName === name);
}

/** The member of the class that `this.NAME` names. */
export function memberOfThis(node: ts.Node): ts.ClassElement | null {
  if (!ts.isPropertyAccessExpression(node) || node.expression.kind !== ts.SyntaxKind.ThisKeyword) return null;
  const { members } = ts.findAncestor(node, ts.isClassLike) ?? {};
  return members?.find(({ name }) => name?.getText() === node.name.text) ?? null;
}

/** Rules out most methods of the same name without the checker. */
function mayCall(use: ts.Node, { parameters }: ts.MethodDeclaration): boolean {
  const given = callOf(use)?.arguments;
  if (given === undefined || parameters.some(({ dotDotDotToken }) => dotDotDotToken)) return true;
  const needed = parameters.filter(({ initializer, questionToken }) => !initializer && !questionToken).length;
  return given.some(ts.isSpreadElement) || given.length >= needed;
}

export const isRegularExpression = (node: ts.Node): boolean =>
  ts.isRegularExpressionLiteral(node) || /^(?:[A-Z_\d]+$|new RegExp\()/.test(node.getText());

export class References {
  readonly sources: Sources;
  readonly checker: ts.TypeChecker;
  /** The places that use a name, by its text. A name that an import changes is listed under both. */
  readonly #byText = new Map<string, ts.Node[]>();
  /** The names of the methods that return a text or a list of texts. */
  readonly #textMethods = new Set<string>();
  readonly #uses = new Map<ts.Node, readonly ts.Node[]>();

  constructor(sources: Sources) {
    this.sources = sources;
    this.checker = createChecker(sources);
    const renamed = new Map<string, string>();
    const add = (text: string | undefined, use: ts.Node): void => {
      if (text !== undefined && this.#byText.get(text)?.push(use) === undefined) this.#byText.set(text, [use]);
    };
    const visit = (node: ts.Node): void => {
      if (ts.isTypeNode(node)) return;
      if (ts.isImportSpecifier(node) && node.propertyName) renamed.set(node.name.text, node.propertyName.text);
      if (ts.isMethodDeclaration(node) && /^(?:readonly )?string\b/.test(node.type?.getText() ?? ''))
        this.#textMethods.add(node.name.getText());
      if (!ts.isMemberName(node)) return void ts.forEachChild(node, visit);
      if (!isUse(node)) return;
      add(node.text, withOwner(node));
      add(renamed.get(node.text), withOwner(node));
    };
    for (const source of sources.values()) {
      renamed.clear();
      visit(source);
    }
  }

  /** What a name stands for. The checker is slow, so it is asked only about members. */
  declarationsOf(use: ts.Node): readonly ts.Node[] {
    const found = ts.isIdentifier(use) ? declarationOf(this.sources, use) : memberOfThis(use);
    if (found !== null) return [found];
    if (!ts.isPropertyAccessExpression(use) || isRegularExpression(use.expression)) return [];
    return this.checker.getSymbolAtLocation(use)?.declarations ?? [];
  }

  /** The expressions that name this declaration, or the member of an interface that it implements. */
  usesOf(declaration: ts.NamedDeclaration): readonly ts.Node[] {
    const { name } = declaration;
    if (name === undefined || !ts.isMemberName(name)) return [];
    const known = this.#uses.get(declaration);
    if (known !== undefined) return known;
    const targets: ts.Node[] = [declaration, ...this.#implementedBy(declaration, name.text)];
    const isMember = ts.isClassElement(declaration) || ts.isObjectLiteralElement(declaration);
    const isShared = isMember
      ? !ts.isPrivateIdentifier(name)
      : (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Export) !== 0;
    const file = declaration.getSourceFile();
    const uses = (this.#byText.get(name.text) ?? []).filter(
      (use) =>
        ts.isPropertyAccessExpression(use) === isMember &&
        (!ts.isMethodDeclaration(declaration) || mayCall(use, declaration)) &&
        (isShared || use.getSourceFile() === file) &&
        this.declarationsOf(use).some((found) => targets.includes(found)),
    );
    this.#uses.set(declaration, uses);
    return uses;
  }

  #usesOfFunction(callable: ts.SignatureDeclaration): readonly ts.Node[] {
    const { parent } = callable;
    if (!ts.isArrowFunction(callable) && !ts.isFunctionExpression(callable)) return this.usesOf(callable);
    const isNamed = ts.isVariableDeclaration(parent) || ts.isPropertyAssignment(parent) || ts.isClassElement(parent);
    return isNamed ? this.usesOf(parent) : [callable];
  }

  /** The expressions that stand for this function, also inside the functions that get it as an argument. Null for one that is lost. */
  aliasesOf(callable: ts.SignatureDeclaration): (ts.Node | null)[] {
    const uses = new Set(this.#usesOfFunction(callable));
    const aliases: (ts.Node | null)[] = uses.size === 0 ? [null] : [];
    for (const use of uses) {
      const { parent } = use;
      const at = ts.isCallExpression(parent) ? parent.arguments.findIndex((argument) => argument === use) : -1;
      const receiver = ts.isCallExpression(parent) && at >= 0 && this.functionOf(parent.expression)?.parameters[at];
      if (receiver) for (const inner of this.usesOf(receiver)) uses.add(inner);
      else aliases.push(callOf(use) !== null || listOf(use) !== null ? use : null);
    }
    return aliases;
  }

  /** The function of the project that this expression names. Of methods it knows those that return text. */
  functionOf(callee: ts.Node): ts.FunctionLikeDeclaration | null {
    if (ts.isArrowFunction(callee) || ts.isFunctionExpression(callee)) return callee;
    if (ts.isPropertyAccessExpression(callee) && !this.#textMethods.has(callee.name.text)) return null;
    const [declared] = this.declarationsOf(callee);
    if (declared === undefined) return null;
    if (ts.isFunctionDeclaration(declared) || ts.isMethodDeclaration(declared)) return declared.body ? declared : null;
    const value = ts.isVariableDeclaration(declared) ? declared.initializer : undefined;
    return value !== undefined && ts.isArrowFunction(value) ? value : null;
  }

  #implementedBy({ parent }: ts.Node, name: string): ts.Declaration[] {
    const types = ts.isObjectLiteralExpression(parent)
      ? [this.checker.getContextualType(parent)]
      : (ts.isClassLike(parent) ? (parent.heritageClauses ?? []) : []).flatMap((clause) =>
          clause.types.map((type) => this.checker.getTypeAtLocation(type)),
        );
    return types
      .flatMap((type) => (type?.isUnion() ? type.types : (type ?? [])))
      .flatMap((type) => type.getProperty(name)?.declarations ?? []);
  }
}

/** The list for whose items this expression is called. */
export function listOf({ parent }: ts.Node): ts.Expression | null {
  const method = ts.isCallExpression(parent) && ts.isPropertyAccessExpression(parent.expression) && parent.expression;
  return method && /^(?:map|flatMap|filter|find|findLast|forEach|some|every)$/.test(method.name.text)
    ? method.expression
    : null;
}

/** The call in which this expression is the function. */
export function callOf(use: ts.Node): Call | null {
  const { parent } = use;
  return (ts.isCallExpression(parent) || ts.isNewExpression(parent)) && parent.expression === use ? parent : null;
}
