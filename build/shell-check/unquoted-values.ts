/** Finds the values that enter a command without quote(). It follows each back through constants, calls and parameters. */
import ts from 'typescript';
import type { Finding } from './exceptions.ts';
import { HOLDS_SHELL, isShell, listTexts, type Script } from './find-scripts.ts';
import { findDeclaration, lineOf, listNodes } from './sources.ts';

const { BigIntLike, BooleanLike, Never, Null, NumberLike, StringLiteral, Undefined } = ts.TypeFlags;
const PLAIN_TYPES = NumberLike | BigIntLike | BooleanLike | Never | StringLiteral | Null | Undefined;
const QUOTES = /^(?:quote|quoteAll|withValues|defineFunctions|readScript)$/;
const PLAIN_CALLS = /^(?:randomUUID|Buffer\.byteLength)\(|\.toISOString\(\)$|\('(?:hex|base64|base64url)'\)$/;
/** Methods whose result has only parts of their object. */
const SELECTS = /^(?:at|filter|flat|join|slice|sort|toSorted|toReversed|trim|trimEnd|toLowerCase|toUpperCase|split)$/;
/** A command begins after this text, so the value there is shell. */
const BEFORE_COMMAND = /(?:^|[\n;&|({!]|\b(?:if|then|else|do|while|until) |\*\) )\s*…*$/;
const IN_COMMENT = /(?:^|\n| {2})# .*$/;

function hasPlainType(type: ts.Type): boolean {
  if (type.isUnion()) return type.types.every(hasPlainType);
  const item = type.flags & ts.TypeFlags.Object ? type.getNumberIndexType() : undefined;
  return item === undefined ? (type.flags & PLAIN_TYPES) !== 0 : hasPlainType(item);
}

/** The identifiers of the project, by their text. */
type Uses = ReadonlyMap<string, readonly ts.Node[]>;

/** The arguments that a parameter gets: from the calls of its function, or from the list that it maps. */
function listArguments(parameter: ts.ParameterDeclaration, checker: ts.TypeChecker, uses: Uses): ts.Node[] | null {
  const owner = ts.isVariableDeclaration(parameter.parent.parent) ? parameter.parent.parent : parameter.parent;
  const index = parameter.parent.parameters.indexOf(parameter);
  const named = owner.name && uses.get(owner.name.getText())?.filter((use) => use !== owner.name);
  const callees = named?.filter((use) => findDeclaration(checker, use) === owner) ?? [owner];
  const given = callees.map((use) => {
    const callee = ts.isPropertyAccessExpression(use.parent) ? use.parent : use;
    if (!ts.isCallExpression(callee.parent)) return null;
    const { arguments: args, expression } = callee.parent;
    if (expression === callee) return args.slice(index, parameter.dotDotDotToken ? undefined : index + 1);
    return ts.isPropertyAccessExpression(expression) && /map$/i.test(expression.name.text)
      ? [expression.expression]
      : null;
  });
  if (given.length === 0 || given.includes(null)) return null;
  return [...given.flatMap((nodes) => nodes ?? []), ...(parameter.initializer ? [parameter.initializer] : [])];
}

/** The expressions whose text an expression may have. Null if they are unknown. */
function listSources(node: ts.Node, checker: ts.TypeChecker, uses: Uses): readonly (ts.Node | undefined)[] | null {
  // A command is checked by itself.
  if (ts.isLiteralExpression(node) || isShell(node)) return [];
  if (ts.isTemplateExpression(node)) return node.templateSpans.map(({ expression }) => expression);
  if (ts.isTaggedTemplateExpression(node)) return [node.template];
  if (ts.isParenthesizedExpression(node) || ts.isAsExpression(node) || ts.isSpreadElement(node))
    return [node.expression];
  if (ts.isElementAccessExpression(node)) return [node.expression];
  if (ts.isConditionalExpression(node)) return [node.whenTrue, node.whenFalse];
  if (ts.isBinaryExpression(node))
    return node.operatorToken.getText() === '&&' ? [node.right] : [node.left, node.right];
  if (ts.isArrayLiteralExpression(node)) return node.elements;
  if (ts.isObjectLiteralExpression(node)) return node.properties;
  if (ts.isPropertyAssignment(node) || ts.isPropertyDeclaration(node))
    return node.initializer ? [node.initializer] : null;
  if (ts.isArrowFunction(node) || ts.isFunctionDeclaration(node) || ts.isMethodDeclaration(node)) {
    if (node.body === undefined || !ts.isBlock(node.body)) return node.body ? [node.body] : null;
    const returns = listNodes(node.body).filter(ts.isReturnStatement);
    return returns.filter((end) => ts.findAncestor(end, ts.isFunctionLike) === node).map((end) => end.expression);
  }
  if (ts.isCallExpression(node)) {
    const callee = node.expression;
    if (PLAIN_CALLS.test(node.getText())) return [];
    if (/^(?:Object\.values|Buffer\.from|String)$/.test(callee.getText())) return node.arguments;
    if (ts.isPropertyAccessExpression(callee) && /^replace/.test(callee.name.text))
      return [callee.expression, node.arguments[1]];
    if (ts.isPropertyAccessExpression(callee) && SELECTS.test(callee.name.text)) return [callee.expression];
    return /\.(?:map|flatMap)$/.test(callee.getText()) ? node.arguments : [callee];
  }
  if (ts.isParameter(node)) return listArguments(node, checker, uses);
  if (ts.isBindingElement(node)) {
    const field = checker.getTypeAtLocation(node.parent).getProperty(node.name.getText())?.valueDeclaration;
    return [field !== undefined && ts.isObjectLiteralElement(field) ? field : node.parent.parent];
  }
  if (ts.isShorthandPropertyAssignment(node)) return [node.name];
  if (ts.isVariableDeclaration(node)) {
    if (ts.isForOfStatement(node.parent.parent)) return [node.parent.parent.expression];
    if (node.initializer === undefined || (node.parent.flags & ts.NodeFlags.Const) === 0) return null;
    const pushes = listNodes(node.parent.parent.parent)
      .filter(ts.isCallExpression)
      .filter(({ expression }) => expression.getText() === `${node.name.getText()}.push`);
    return [node.initializer, ...pushes.flatMap((push) => [...push.arguments])];
  }
  if (!ts.isIdentifier(node) && !ts.isPropertyAccessExpression(node)) return null;
  const name = ts.isIdentifier(node) ? node.text : node.name.text;
  if (name === 'length' || QUOTES.test(name) || HOLDS_SHELL.test(name)) return [];
  const declaration = findDeclaration(checker, node);
  return declaration ? [declaration] : null;
}

export function findUnquotedValues(
  commands: readonly Script[],
  sources: readonly ts.SourceFile[],
  checker: ts.TypeChecker,
): Finding[] {
  const uses = Map.groupBy(
    sources.flatMap((source) => listNodes(source).filter(ts.isMemberName)),
    ({ text }) => text,
  );
  const known = new Map<ts.Node, boolean>();
  const isSafe = (node: ts.Node | undefined): boolean => {
    if (node === undefined) return true;
    if (!known.has(node)) {
      known.set(node, true);
      const hasSafeSources = listSources(node, checker, uses)?.every(isSafe) ?? false;
      known.set(node, hasSafeSources || (ts.isExpression(node) && hasPlainType(checker.getTypeAtLocation(node))));
    }
    return known.get(node) === true;
  };
  return commands.flatMap(({ file, literal }) => {
    if (literal === null || !ts.isTemplateExpression(literal)) return [];
    const texts = listTexts(literal);
    return literal.templateSpans.flatMap(({ expression }, index) => {
      const before = texts.slice(0, index + 1).join('…');
      const value = expression.getText().replace(/\s+/g, ' ');
      const finding = { file, line: lineOf(expression), literal, code: 'unquoted', names: value.match(/\w+/g) ?? [] };
      if (IN_COMMENT.test(before)) return [];
      if (/^quote(?:All)?\(/.test(value) && isInQuotes(before))
        return { ...finding, message: 'quote() has no effect inside other quotes. Close them before it.' };
      const isCommand = BEFORE_COMMAND.test(before) && !texts[index + 1]?.startsWith('/');
      return isCommand || isSafe(expression) ? [] : { ...finding, message: `${value} needs quote() or quoteAll().` };
    });
  });
}

/** A command substitution begins a new level of quotes. */
function isInQuotes(before: string): boolean {
  const open = before.slice(before.lastIndexOf('\n') + 1).replace(/\$\([^()]*\)/g, '');
  return /['"]/.test(open.replace(/^.*\$\(/, '').replace(/\\.|'[^']*'|"(?:[^"\\]|\\.)*"/g, ''));
}
