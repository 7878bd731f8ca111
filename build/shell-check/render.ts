/**
 * Renders an expression that builds a text, without running the program around it: most scripts are built in the middle of a change
 * of the cluster. It follows constants, imports and calls. A value that exists only at run time becomes the word STAND_IN, and a
 * condition that depends on one is rendered both ways. Each piece of the result knows its place in the source.
 */
import ts from 'typescript';
import { quote } from '../../agent/core/shell-word.ts';
import { Choices } from './choices.ts';
import { callOf, listOf, type Call } from './references.ts';
import { declarationOf, type Declaration, type Sources } from './sources.ts';

export const STAND_IN = 'value';
export const NODE_SCRIPTS = 'electron/host/node-scripts';

export interface Piece {
  readonly text: string;
  /** A string or a part of a template; for a computed value, its expression. */
  readonly node: ts.Node;
  /** `quoted` text is one word here, so it is not checked as a part of this script. */
  readonly kind: 'written' | 'quoted' | 'computed' | 'stand-in';
  /** The path of the node script whose whole text this is. */
  readonly file?: string;
}

/** With it a script is rendered as it is sent: with the node scripts that it includes, and with the parts that callers pass. */
export interface Surroundings {
  readonly files: ReadonlyMap<string, string>;
  /** The expressions by which its function is called. Empty for a parameter that is to stay unknown. */
  usesFor(parameter: ts.ParameterDeclaration): readonly ts.Node[];
}

type Lazy = () => Value;
/** The arguments of the calls that are being followed. */
type Bindings = ReadonlyMap<ts.Node, Lazy>;
type Callable = ts.FunctionDeclaration | ts.ArrowFunction | ts.FunctionExpression | ts.MethodDeclaration;
type Value =
  | { readonly is: 'text'; readonly pieces: readonly Piece[] }
  | { readonly is: 'plain'; readonly value: number | boolean | null | undefined }
  | { readonly is: 'list'; readonly items: readonly Value[] }
  | { readonly is: 'record'; readonly fields: ReadonlyMap<string, Lazy> }
  | { readonly is: 'function'; readonly node: Callable; readonly bindings: Bindings }
  | { readonly is: 'unknown' };

const UNKNOWN: Value = { is: 'unknown' };
const plain = (value: number | boolean | null | undefined): Value => ({ is: 'plain', value });
const text = (pieces: readonly Piece[]): Value => ({ is: 'text', pieces });
const list = (items: readonly Value[]): Value => ({ is: 'list', items });
/** A list of unknown length gets two items, so that its separator shows. */
const itemsOf = (value: Value): readonly Value[] => (value.is === 'list' ? value.items : [UNKNOWN, UNKNOWN]);

export const textOf = (pieces: readonly Piece[]): string => pieces.map((piece) => piece.text).join('');

function piecesOf(value: Value, node: ts.Node): readonly Piece[] {
  if (value.is === 'text') return value.pieces;
  return [
    value.is === 'plain'
      ? { text: String(value.value), node, kind: 'computed' }
      : { text: STAND_IN, node, kind: 'stand-in' },
  ];
}

/** Null while a part of the value is unknown. */
function exactly(value: Value): { readonly value: string | number | boolean | null | undefined } | null {
  if (value.is === 'plain') return value;
  const isExact = value.is === 'text' && value.pieces.every(({ kind }) => kind !== 'stand-in');
  return isExact ? { value: textOf(value.pieces) } : null;
}

function fieldOf(value: Value, name: string): Value {
  if (value.is === 'record') return value.fields.get(name)?.() ?? UNKNOWN;
  return (value.is === 'list' ? value.items[Number(name)] : undefined) ?? UNKNOWN;
}

function entriesOf(value: Value, node: ts.Node): Value {
  if (value.is !== 'record') return UNKNOWN;
  return list(
    [...value.fields].map(([name, field]) => list([text([{ text: name, node, kind: 'computed' }]), field()])),
  );
}

function recordOf(entries: Value): Value {
  if (entries.is !== 'list') return UNKNOWN;
  const fields = entries.items.map(
    (entry) => [exactly(fieldOf(entry, '0'))?.value, () => fieldOf(entry, '1')] as const,
  );
  if (fields.some(([name]) => name === undefined)) return UNKNOWN;
  return { is: 'record', fields: new Map(fields.map(([name, field]) => [String(name), field])) };
}

function once(compute: Lazy): Lazy {
  let value: Value | undefined;
  return () => (value ??= compute());
}

function argumentFor(parameter: ts.ParameterDeclaration, args: readonly Lazy[]): Lazy {
  const at = parameter.parent.parameters.indexOf(parameter);
  return parameter.dotDotDotToken
    ? () => list(args.slice(at).map((one) => one()))
    : (args[at] ?? (() => plain(undefined)));
}

const ARITHMETIC: Readonly<Record<string, (a: number, b: number) => number>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
};

/** All texts that the expression can build, until each branch has been taken. */
export function renderings(sources: Sources, expression: ts.Expression, around?: Surroundings): (readonly Piece[])[] {
  return Choices.explore((choices) => {
    const value = new Rendering(sources, choices, around).evaluate(expression, new Map());
    return value.is === 'text' ? [value.pieces] : [];
  }).flat();
}

class Rendering {
  readonly #sources: Sources;
  readonly #choices: Choices;
  readonly #around: Surroundings | undefined;
  /** The functions and constants that are being evaluated. A recursion gives an unknown value. */
  readonly #open = new Set<ts.Node>();

  constructor(sources: Sources, choices: Choices, around: Surroundings | undefined) {
    this.#sources = sources;
    this.#choices = choices;
    this.#around = around;
  }

  evaluate(node: ts.Expression, bindings: Bindings): Value {
    const of = (inner: ts.Expression): Value => this.evaluate(inner, bindings);
    if (ts.isStringLiteralLike(node) || ts.isTemplateExpression(node)) return this.#template(node, bindings, false);
    if (ts.isTaggedTemplateExpression(node))
      return node.tag.getText() === 'String.raw' ? this.#template(node.template, bindings, true) : UNKNOWN;
    if (ts.isNumericLiteral(node)) return plain(Number(node.text));
    if (node.kind === ts.SyntaxKind.NullKeyword) return plain(null);
    if (node.kind === ts.SyntaxKind.TrueKeyword || node.kind === ts.SyntaxKind.FalseKeyword)
      return plain(node.kind === ts.SyntaxKind.TrueKeyword);
    if (ts.isParenthesizedExpression(node) || ts.isAsExpression(node) || ts.isSatisfiesExpression(node))
      return of(node.expression);
    if (ts.isIdentifier(node)) {
      const declaration = declarationOf(this.#sources, node);
      if (declaration !== null) return this.#declared(declaration, bindings);
      return node.text === 'undefined' ? plain(undefined) : UNKNOWN;
    }
    if (ts.isConditionalExpression(node))
      return of(this.#holds(node.condition, bindings) ? node.whenTrue : node.whenFalse);
    if (ts.isBinaryExpression(node)) return this.#binary(node, bindings);
    if (ts.isArrowFunction(node) || ts.isFunctionExpression(node)) return { is: 'function', node, bindings };
    if (ts.isArrayLiteralExpression(node))
      return list(node.elements.flatMap((one) => (ts.isSpreadElement(one) ? itemsOf(of(one.expression)) : [of(one)])));
    if (ts.isObjectLiteralExpression(node)) return this.#record(node, bindings);
    if (ts.isPropertyAccessExpression(node)) return fieldOf(of(node.expression), node.name.text);
    if (ts.isElementAccessExpression(node)) {
      const whole = of(node.expression);
      const key = exactly(of(node.argumentExpression));
      if (key !== null || whole.is !== 'record') return fieldOf(whole, String(key?.value));
      const names = [...whole.fields.keys()];
      return fieldOf(whole, names[this.#choose(node, names.length)] ?? '');
    }
    return ts.isCallExpression(node) ? this.#call(node, bindings) : UNKNOWN;
  }

  #template(node: ts.StringLiteralLike | ts.TemplateExpression, bindings: Bindings, isRaw: boolean): Value {
    const written = (part: ts.StringLiteral | ts.TemplateLiteralLikeNode): Piece => ({
      text: (isRaw && 'rawText' in part ? part.rawText : undefined) ?? part.text,
      node: part,
      kind: 'written',
    });
    if (!ts.isTemplateExpression(node)) return text([written(node)]);
    const rest = node.templateSpans.flatMap(({ expression, literal }) => [
      ...piecesOf(this.evaluate(expression, bindings), expression),
      written(literal),
    ]);
    return text([written(node.head), ...rest]);
  }

  #record(node: ts.ObjectLiteralExpression, bindings: Bindings): Value {
    const fields = node.properties.flatMap((property): [string, Lazy][] => {
      if (ts.isSpreadAssignment(property)) {
        const spread = this.evaluate(property.expression, bindings);
        return spread.is === 'record' ? [...spread.fields] : [];
      }
      if (ts.isComputedPropertyName(property.name) || ts.isAccessor(property)) return [];
      const name = property.name.text;
      if (ts.isMethodDeclaration(property)) return [[name, () => ({ is: 'function', node: property, bindings })]];
      const value = ts.isPropertyAssignment(property) ? property.initializer : property.name;
      return [[name, once(() => this.evaluate(value as ts.Expression, bindings))]];
    });
    return { is: 'record', fields: new Map(fields) };
  }

  #declared(declaration: Declaration, bindings: Bindings): Value {
    if (ts.isFunctionDeclaration(declaration)) return { is: 'function', node: declaration, bindings };
    const { initializer } = declaration;
    if (ts.isVariableDeclaration(declaration)) {
      const loop = declaration.parent.parent;
      if (ts.isForOfStatement(loop)) return this.#within(loop, () => this.#anyItem(loop.expression, bindings));
      const isConstant = (declaration.parent.flags & ts.NodeFlags.Const) !== 0;
      if (!isConstant || initializer === undefined) return UNKNOWN;
      const value = this.#within(declaration, () => this.evaluate(initializer, bindings));
      // An empty list is filled later, by push().
      return ts.isArrayLiteralExpression(initializer) && initializer.elements.length === 0 ? UNKNOWN : value;
    }
    const given = ts.isParameter(declaration)
      ? (bindings.get(declaration)?.() ?? this.#passed(declaration))
      : fieldOf(
          this.#declared(declaration.parent.parent, bindings),
          ts.isArrayBindingPattern(declaration.parent)
            ? String(declaration.parent.elements.indexOf(declaration))
            : (declaration.propertyName ?? declaration.name).getText(),
        );
    const isMissing = given.is === 'plain' && given.value === undefined;
    return isMissing && initializer !== undefined ? this.evaluate(initializer, bindings) : given;
  }

  #within(node: ts.Node, compute: Lazy): Value {
    if (this.#open.has(node)) return UNKNOWN;
    this.#open.add(node);
    const value = compute();
    this.#open.delete(node);
    return value;
  }

  /** Choices with the same text go the same way, so that an `if` keeps its `fi`. */
  #choose(question: ts.Node, branches: number): number {
    return this.#choices.choose(`${question.getSourceFile().fileName} ${branches} ${question.getText()}`, branches);
  }

  /** What one of the callers passes. All parameters of a function take the same caller. */
  #passed(parameter: ts.ParameterDeclaration): Value {
    const uses = this.#around?.usesFor(parameter) ?? [];
    const use = uses.length === 0 ? undefined : uses[this.#pick(parameter.parent, uses.length)];
    if (use === undefined) return UNKNOWN;
    const call = callOf(use);
    const item = (): Value => this.#anyItem(listOf(use), new Map());
    return this.#within(parameter, argumentFor(parameter, call === null ? [item] : this.#arguments(call, new Map())));
  }

  #pick(place: ts.Node, branches: number): number {
    return this.#choices.choose(`${place.getSourceFile().fileName} ${place.pos} ${place.end} ${branches}`, branches);
  }

  #anyItem(whole: ts.Expression | null, bindings: Bindings): Value {
    const value = whole === null ? UNKNOWN : this.evaluate(whole, bindings);
    if (whole === null || value.is !== 'list') return UNKNOWN;
    return value.items[this.#pick(whole, value.items.length)] ?? UNKNOWN;
  }

  #arguments(call: Call, bindings: Bindings): Lazy[] {
    return (call.arguments ?? []).flatMap((one): Lazy[] =>
      ts.isSpreadElement(one)
        ? itemsOf(this.evaluate(one.expression, bindings)).map((item) => () => item)
        : [once(() => this.evaluate(one, bindings))],
    );
  }

  #holds(condition: ts.Expression, bindings: Bindings, value = this.evaluate(condition, bindings)): boolean {
    if (ts.isPrefixUnaryExpression(condition) && condition.operator === ts.SyntaxKind.ExclamationToken)
      return !this.#holds(condition.operand, bindings);
    if (value.is === 'unknown') return this.#choose(condition, 2) === 0;
    return Boolean((exactly(value) ?? { value: true }).value);
  }

  #binary(node: ts.BinaryExpression, bindings: Bindings): Value {
    const operator = node.operatorToken.getText();
    const left = this.evaluate(node.left, bindings);
    const right = once(() => this.evaluate(node.right, bindings));
    if (operator === '&&' || operator === '||')
      return this.#holds(node.left, bindings, left) === (operator === '&&') ? right() : left;
    if (operator === '??') return left.is === 'plain' && (left.value ?? null) === null ? right() : left;
    if (operator === '+' && (left.is === 'text' || right().is === 'text'))
      return text([...piecesOf(left, node.left), ...piecesOf(right(), node.right)]);
    const a = exactly(left);
    const b = a && exactly(right());
    if (a === null || b === null) return UNKNOWN;
    if (operator === '===' || operator === '!==') return plain((a.value === b.value) === (operator === '==='));
    const compute = ARITHMETIC[operator];
    return compute === undefined ? UNKNOWN : plain(compute(Number(a.value), Number(b.value)));
  }

  #call(node: ts.CallExpression, bindings: Bindings): Value {
    const args = this.#arguments(node, bindings);
    const callee = node.expression;
    if (!ts.isPropertyAccessExpression(callee)) return this.#apply(this.evaluate(callee, bindings), args, node);
    const ofObject = ts.isIdentifier(callee.expression) && callee.expression.text === 'Object' ? callee.name.text : '';
    if (ofObject === 'entries') return entriesOf(args[0]?.() ?? UNKNOWN, node);
    if (ofObject === 'fromEntries') return recordOf(args[0]?.() ?? UNKNOWN);
    const owner = this.evaluate(callee.expression, bindings);
    if (owner.is === 'record') return this.#apply(fieldOf(owner, callee.name.text), args, node);
    const first = args[0] ?? (() => UNKNOWN);
    const mapped = (): Value[] =>
      itemsOf(owner).map((item, at) => this.#apply(first(), [() => item, () => plain(at)], node));
    switch (callee.name.text) {
      case 'map':
        return list(mapped());
      case 'flatMap':
        return list(mapped().flatMap((item) => (item.is === 'list' ? item.items : [item])));
      case 'filter':
        return owner.is === 'list' ? list(owner.items.filter((item) => exactly(item)?.value !== '')) : UNKNOWN;
      case 'concat':
        return owner.is === 'text' ? text([...owner.pieces, ...piecesOf(first(), node)]) : UNKNOWN;
      case 'replace':
        // A node script with a filled-in place still has its functions.
        return owner.is === 'text' && owner.pieces.some(({ file }) => file !== undefined) ? owner : UNKNOWN;
      case 'join': {
        const separator = piecesOf(first(), node);
        return text(itemsOf(owner).flatMap((item, at) => [...(at === 0 ? [] : separator), ...piecesOf(item, node)]));
      }
      default:
        return UNKNOWN;
    }
  }

  #apply(called: Value, args: readonly Lazy[], call: ts.Node): Value {
    if (called.is !== 'function') return UNKNOWN;
    const { node } = called;
    if (isQuote(node)) {
      const pieces = piecesOf(args[0]?.() ?? UNKNOWN, call);
      const kind = pieces.some((piece) => piece.kind === 'stand-in') ? 'stand-in' : 'quoted';
      // ShellCheck lets a variable go without quotes if it knows a value that needs none.
      const word = pieces.map((piece) => (piece.kind === 'stand-in' ? `any ${STAND_IN}` : piece.text)).join('');
      return text([{ text: quote(word), node: call, kind }]);
    }
    if (isScriptFile(node)) {
      const file = `${NODE_SCRIPTS}/${exactly(args[0]?.() ?? UNKNOWN)?.value}`;
      const whole = this.#around?.files.get(file);
      return whole === undefined ? UNKNOWN : text([{ text: whole, node: call, kind: 'written', file }]);
    }
    const { body } = node;
    if (body === undefined || !isFollowed(node)) return UNKNOWN;
    const bindings = new Map(called.bindings);
    for (const parameter of node.parameters) bindings.set(parameter, argumentFor(parameter, args));
    return this.#within(call, () =>
      ts.isBlock(body) ? (this.#returned(body, bindings) ?? UNKNOWN) : this.evaluate(body, bindings),
    );
  }

  /** Null when the statement does not return. */
  #returned(statement: ts.Statement | ts.CaseOrDefaultClause, bindings: Bindings): Value | null {
    const firstOf = (all: readonly (ts.Statement | ts.CaseOrDefaultClause)[]): Value | null =>
      all.reduce<Value | null>((value, one) => value ?? this.#returned(one, bindings), null);
    if (ts.isReturnStatement(statement))
      return statement.expression === undefined ? UNKNOWN : this.evaluate(statement.expression, bindings);
    if (ts.isBlock(statement) || ts.isCaseClause(statement) || ts.isDefaultClause(statement))
      return firstOf(statement.statements);
    if (ts.isIfStatement(statement)) {
      const branch = this.#holds(statement.expression, bindings) ? statement.thenStatement : statement.elseStatement;
      return branch === undefined ? null : this.#returned(branch, bindings);
    }
    if (!ts.isSwitchStatement(statement)) return null;
    const { clauses } = statement.caseBlock;
    return firstOf(clauses.slice(this.#choose(statement.expression, clauses.length)));
  }
}

/** Only calls of functions that may return a script are followed: all others would take a minute. */
export const isFollowed = (node: ts.SignatureDeclaration): boolean =>
  node.type === undefined
    ? (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Async) === 0
    : /^(?:readonly )?(?:string\b|Question\b|\{)/.test(node.type.getText());

const isNamed = (node: ts.Node, file: string, name: string): boolean =>
  node.getSourceFile().fileName === file &&
  ts.isVariableDeclaration(node.parent) &&
  node.parent.name.getText() === name;

/** quote() needs a regular expression, so the real one is called. */
export const isQuote = (node: ts.Node): boolean => isNamed(node, 'agent/core/shell-word.ts', 'quote');

export const isScriptFile = (node: ts.Node): boolean => isNamed(node, `${NODE_SCRIPTS}/scripts.ts`, 'readScript');
