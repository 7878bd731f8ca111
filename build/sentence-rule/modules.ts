/** Finds the variables and functions behind the names of a file, also in the files that it imports. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { TSESLint, TSESTree } from '@typescript-eslint/utils';
import ts from 'typescript-eslint';

export type Node = TSESTree.Node;
type Variable = TSESLint.Scope.Variable;

export interface Module {
  readonly path: string;
  readonly top: ReadonlyMap<string, Variable>;
  /** The variable of each identifier that declares or uses one. */
  readonly variables: ReadonlyMap<Node, Variable>;
  /** The identifiers of a Vue template, which the scopes of the script do not list. */
  readonly template: Node[];
}

export interface Located<Found extends Node = Node> {
  readonly node: Found;
  readonly module: Module;
}

export type FunctionNode =
  | TSESTree.FunctionDeclaration
  | TSESTree.FunctionExpression
  | TSESTree.ArrowFunctionExpression;

export const isFunction = (node: Node): node is FunctionNode =>
  /^(FunctionDeclaration|(Arrow)?FunctionExpression)$/.test(node.type);

export function indexModule(path: string, { scopes }: TSESLint.Scope.ScopeManager): Module {
  const variables = new Map<Node, Variable>();
  for (const variable of scopes.flatMap((scope) => scope.variables))
    for (const node of [...variable.identifiers, ...variable.references.map(({ identifier }) => identifier)])
      variables.set(node, variable);
  return { path, variables, template: [], top: scopes.find(({ type }) => type === 'module')?.set ?? new Map() };
}

function linkParents(node: Node, keys: Readonly<Record<string, readonly string[] | undefined>>): void {
  for (const key of keys[node.type] ?? [])
    for (const child of [Reflect.get(node, key) as Node | (Node | null)[] | null | undefined].flat()) {
      if (!child) continue;
      child.parent = node;
      linkParents(child, keys);
    }
}

/** The package declares less than its parser has. */
const parser = ts.parser as unknown as {
  parseForESLint(text: string, options: TSESLint.ParserOptions): Required<TSESLint.Parser.ParseResult>;
};

const loaded = new Map<string, { readonly text: string; readonly module: Module; readonly ast: TSESTree.Program }>();

function load(from: Module, specifier: string): { readonly module: Module; readonly ast: TSESTree.Program } | null {
  const path = resolve(dirname(from.path), specifier);
  if (!/^\..*\.ts$/.test(specifier) || !existsSync(path)) return null;
  const text = readFileSync(path, 'utf8');
  const known = loaded.get(path);
  if (known?.text === text) return known;
  const { ast, scopeManager, visitorKeys } = parser.parseForESLint(text, { sourceType: 'module', filePath: path });
  linkParents(ast, visitorKeys);
  const entry = { text, ast, module: indexModule(path, scopeManager) };
  loaded.set(path, entry);
  return entry;
}

export const nameOf = (node: Node): string =>
  node.type === 'Identifier' || node.type === 'PrivateIdentifier'
    ? node.name
    : node.type === 'Literal'
      ? String(node.value)
      : '';

function findExport(from: Module, specifier: string, name: string): Located | null {
  const target = load(from, specifier);
  if (target === null) return null;
  const own = target.module.top.get(name);
  if (own !== undefined) return valueOf(own, target.module);
  for (const statement of target.ast.body) {
    if (statement.type !== 'ExportNamedDeclaration' && statement.type !== 'ExportAllDeclaration') continue;
    const inner =
      statement.type === 'ExportAllDeclaration'
        ? name
        : statement.specifiers.filter(({ exported }) => nameOf(exported) === name).map(({ local }) => nameOf(local))[0];
    const found = inner && statement.source ? findExport(target.module, statement.source.value, inner) : null;
    if (found !== null) return found;
  }
  return null;
}

function valueOf({ defs: [definition] }: Variable, module: Module): Located | null {
  const node: Node | undefined = definition?.node;
  if (node?.type === 'ImportSpecifier' && node.parent.type === 'ImportDeclaration')
    return findExport(module, node.parent.source.value, nameOf(node.imported));
  if (node?.type === 'VariableDeclarator' && node.id.type === 'Identifier' && node.parent.kind === 'const')
    return node.init && findValue({ node: node.init, module });
  return node !== undefined && definition?.type === 'FunctionName' ? { node, module } : null;
}

/** The expression or function that a constant, an import or a method of `this` stands for. Any other node stands for itself. */
export function findValue({ node, module }: Located): Located {
  if (node.type === 'TSAsExpression' || node.type === 'TSSatisfiesExpression')
    return findValue({ node: node.expression, module });
  if (node.type === 'MemberExpression' && node.object.type === 'ThisExpression') {
    let body: Node | undefined = node;
    while (body && body.type !== 'ClassBody') body = body.parent;
    const member = body?.body.find((part) => 'key' in part && nameOf(part.key) === nameOf(node.property));
    if (member && 'value' in member && member.value && isFunction(member.value)) return { node: member.value, module };
  }
  if (node.type !== 'Identifier') return { node, module };
  const variable = module.variables.get(node) ?? module.top.get(node.name);
  return (variable && valueOf(variable, module)) ?? { node, module };
}

/** The places that read the variable which this identifier declares or sets. */
export function findReads({ node, module }: Located<TSESTree.Identifier>): Node[] {
  const variable = module.variables.get(node);
  const inScript = variable?.references.flatMap((use) => (use.isRead() ? use.identifier : [])) ?? [];
  const isSeenByTemplate = variable === undefined || variable === module.top.get(node.name);
  return [...inScript, ...(isSeenByTemplate ? module.template.filter((use) => nameOf(use) === node.name) : [])];
}
