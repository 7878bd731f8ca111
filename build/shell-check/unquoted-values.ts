/**
 * Finds the values that reach a script without quote(). It follows each value back to where it comes from: through variables, fields,
 * lists, calls, and from a parameter to all callers. What it cannot follow to a literal, a number or quote() is a finding.
 */
import ts from 'typescript';
import { HOLDS_SHELL, SENTENCE } from './find-scripts.ts';
import { callOf, listOf, memberOfThis, type Call, type References } from './references.ts';
import { isQuote, isScriptFile } from './render.ts';
import { declarationOf } from './sources.ts';

/** A step into a value: a field by its name, any item of a list or record, or any key of a record. */
const ITEM = Symbol('item');
const KEY = Symbol('key');
type Path = readonly (string | typeof ITEM | typeof KEY)[];
/** A value that lies deeper is data, and following it takes long. */
const DEEPEST = 3;

/** The expression at which a proof ends; null if it holds. */
type Gap = ts.Node | null;

/** The calls that are being followed, the innermost first. */
interface Frame {
  readonly callable: ts.Node;
  /** Follows what the function gets for its parameter of this number. */
  readonly argument: (index: number, path: Path) => Gap;
  readonly outer: Frame | null;
}

const { BigIntLike, BooleanLike, Never, Null, NumberLike, StringLiteral, Undefined } = ts.TypeFlags;
const NUMBERS = NumberLike | BigIntLike | BooleanLike | Never;
/** Their results have only letters, digits and punctuation that means nothing to a shell. */
const HARMLESS_CALLS = /^randomUUID$|\.toISOString$|^Buffer\.byteLength$/;
const ENCODINGS = /^'(?:hex|base64|base64url)'$/;
/** Methods whose result has only parts of their object. */
const SELECTS = /^(?:filter|slice|sort|toSorted|reverse|toReversed|trim|trimEnd|trimStart|toLowerCase|toUpperCase)$/;
const PICKS = /^(?:at|find|findLast|get|pop|shift)$/;
const ADDS = /^(?:push|unshift|splice|add|set)$/;
/** A command begins after this text. */
const BEFORE_COMMAND = /(?:^|[\n;&|({!]|\b(?:if|then|else|do|while|until) )\s*…*$/;
/** The names of parameters that pass a part of a script on. */
const PASSES_SHELL = new RegExp(`${HOLDS_SHELL.source}|^(?:call|commands)$|[a-z]Command$`);
/** Quotes mean nothing there. */
const IN_COMMENT = /(?:^|\n| {2})# .*$/;

export class UnquotedValues {
  /** The expressions that need quote(), each with the place at which its proof ends. */
  readonly found = new Map<ts.Node, ts.Node>();
  /** The parameters through which text reaches a script. */
  readonly parameters = new Set<ts.Node>();
  readonly #references: References;
  readonly #isAllowed: (value: ts.Node) => boolean;
  readonly #known = new Map<ts.Node, Map<string, Gap>>();
  readonly #open = new Set<ts.Node>();
  /** The text that is being followed is a part of the script, whose own values are findings. Otherwise it is a value. */
  #isFragment = true;

  constructor(references: References, isAllowed: (value: ts.Node) => boolean) {
    this.#references = references;
    this.#isAllowed = isAllowed;
  }

  check(script: ts.Node): void {
    this.#follow(script, [], null);
  }

  #as(isFragment: boolean, follow: () => Gap): Gap {
    const before = this.#isFragment;
    this.#isFragment = isFragment;
    const gap = follow();
    this.#isFragment = before;
    return gap;
  }

  /** One gap decides about a value. A fragment is followed to its end. */
  #each<Item>(items: readonly Item[], follow: (item: Item) => Gap): Gap {
    let gap: Gap = null;
    for (const item of items) if (gap === null || this.#isFragment) gap = follow(item) ?? gap;
    return gap;
  }

  /** Follows a part of a text. In a script its gap is a finding. */
  #insert(value: ts.Node, isCommand: boolean, follow: () => Gap): Gap {
    if (!this.#isFragment) return follow();
    const isNamed = PASSES_SHELL.test(value.getText());
    const isFragment = isCommand || isNamed || hasWords(value);
    // An exception holds for the value as a whole, so the texts that it is made of are no findings.
    const gap = this.#as(isFragment && !this.#isAllowed(value), follow);
    // A whole script that is only passed on is no value.
    if (gap !== null && !(isCommand && isNamed) && !this.found.has(value)) this.found.set(value, gap);
    return null;
  }

  #follow(node: ts.Node, path: Path, frame: Frame | null): Gap {
    if (ts.isLiteralExpression(node) || node.kind === ts.SyntaxKind.NullKeyword) return null;
    const gap = path.length > DEEPEST ? node : this.#sources(node, path, frame);
    const mayBeTyped =
      gap !== null && path.length <= 1 && (ts.isIdentifier(node) || ts.isPropertyAccessExpression(node));
    return mayBeTyped && this.#hasType(node, path, NUMBERS | StringLiteral) ? null : gap;
  }

  #hasType(node: ts.Node, path: Path, flags: ts.TypeFlags): boolean {
    const { checker } = this.#references;
    const has = (type: ts.Type | undefined, steps: Path): boolean => {
      const [step, ...rest] = steps;
      if (type === undefined) return false;
      if (type.isUnion()) return type.types.every((member) => has(member, steps));
      if ((type.flags & (Null | Undefined)) !== 0) return true;
      if (step === undefined) return (type.flags & flags) !== 0;
      if (typeof step !== 'string') return step === ITEM && has(type.getNumberIndexType(), rest);
      const field = type.getProperty(step);
      return has(field && checker.getTypeOfSymbol(field), rest);
    };
    return has(checker.getTypeAtLocation(node), path);
  }

  #sources(node: ts.Node, path: Path, frame: Frame | null): Gap {
    const of = (inner: ts.Node, at = path): Gap => this.#follow(inner, at, frame);
    if (ts.isTemplateExpression(node)) {
      const texts = [node.head, ...node.templateSpans.map(({ literal }) => literal)].map(({ text }) => text);
      const isValue = SENTENCE.test(texts.join('…')) || /^[^\s=]+$/.test(texts.join(''));
      return this.#as(this.#isFragment && !isValue, () =>
        this.#each([...node.templateSpans.entries()], ([at, { expression }]) => {
          const before = texts.slice(0, at + 1).join('…');
          if (IN_COMMENT.test(before)) return null;
          // Types are slow, and most values are constants or calls of quote().
          if (!/^(?:quote(?:All)?\(|[A-Z_]+$)/.test(expression.getText()) && this.#hasType(expression, [], NUMBERS))
            return null;
          return this.#insert(expression, BEFORE_COMMAND.test(before), () => of(expression, []));
        }),
      );
    }
    if (ts.isTaggedTemplateExpression(node) && node.tag.getText() === 'String.raw') return of(node.template);
    if (ts.isParenthesizedExpression(node) || ts.isAsExpression(node) || ts.isSatisfiesExpression(node))
      return of(node.expression);
    if (ts.isAwaitExpression(node)) return of(node.expression);
    if (ts.isConditionalExpression(node)) return this.#each([node.whenTrue, node.whenFalse], (branch) => of(branch));
    if (ts.isBinaryExpression(node)) {
      const operator = node.operatorToken.getText();
      const sides = operator === '&&' ? [node.right] : [node.left, node.right];
      if (operator !== '+') return /^(?:&&|\|\||\?\?)$/.test(operator) ? this.#each(sides, (side) => of(side)) : null;
      if (this.#hasType(node, [], NUMBERS)) return null;
      return this.#each(sides, (side) => this.#insert(side, side === node.left, () => of(side)));
    }
    if (ts.isArrayLiteralExpression(node)) {
      const [step, ...rest] = path;
      const one = typeof step === 'string' && !node.elements.some(ts.isSpreadElement) && node.elements[Number(step)];
      return this.#each(one ? [one] : node.elements, (item) => this.#item(item, rest, frame));
    }
    if (ts.isObjectLiteralExpression(node))
      return this.#each(node.properties, (field) => this.#field(field, path, frame));
    if (ts.isPropertyAccessExpression(node)) {
      const declared = memberOfThis(node);
      if (declared !== null && ts.isPropertyDeclaration(declared)) return this.#declared(declared, path, null);
      return this.#select(node.name.text, path, (whole) => of(node.expression, whole));
    }
    if (ts.isElementAccessExpression(node)) return of(node.expression, [ITEM, ...path]);
    if (ts.isCallExpression(node) || ts.isNewExpression(node)) return this.#call(node, path, frame);
    const declared = ts.isIdentifier(node) ? declarationOf(this.#references.sources, node) : null;
    return declared === null ? node : this.#declared(declared, path, frame);
  }

  #item(item: ts.Node, path: Path, frame: Frame | null): Gap {
    return ts.isSpreadElement(item)
      ? this.#follow(item.expression, [ITEM, ...path], frame)
      : this.#follow(item, path, frame);
  }

  /** A field with a name such as `script` is a checked fragment: the text that is written into one is checked there. */
  #select(name: string, path: Path, follow: (path: Path) => Gap): Gap {
    if (path.length > 0 || !HOLDS_SHELL.test(name)) return follow([name, ...path]);
    this.#as(true, () => follow([name]));
    return null;
  }

  #field(field: ts.ObjectLiteralElementLike, path: Path, frame: Frame | null): Gap {
    const [step, ...rest] = path;
    if (ts.isSpreadAssignment(field)) {
      const type = this.#references.checker.getTypeAtLocation(field.expression);
      const isAbsent = typeof step === 'string' && type.getProperties().length > 0 && !type.getProperty(step);
      return isAbsent ? null : this.#follow(field.expression, path, frame);
    }
    const { name } = field;
    if (step === KEY) return ts.isComputedPropertyName(name) ? this.#follow(name.expression, [], frame) : null;
    if (typeof step === 'string' && !ts.isComputedPropertyName(name) && name.text !== step) return null;
    return this.#follow(ts.isPropertyAssignment(field) ? field.initializer : name, rest, frame);
  }

  #declared(declared: ts.Node, path: Path, frame: Frame | null): Gap {
    // Only what is declared inside a function can depend on its call.
    let owner = frame;
    while (owner !== null && !isInside(declared, owner.callable)) owner = owner.outer;
    if (owner !== null && ts.isParameter(declared)) return this.#assigned(declared, path, owner);
    if (owner !== null) return this.#within(declared, () => this.#assigned(declared, path, owner));
    const gaps = this.#known.get(declared) ?? new Map<string, Gap>();
    const key = [this.#isFragment, ...path].map(String).join();
    this.#known.set(declared, gaps);
    if (!gaps.has(key)) gaps.set(key, null).set(key, this.#assigned(declared, path, null));
    return gaps.get(key) ?? null;
  }

  /** A recursion adds nothing to what its first round finds. */
  #within(node: ts.Node, follow: () => Gap): Gap {
    if (this.#open.has(node)) return null;
    this.#open.add(node);
    const gap = follow();
    this.#open.delete(node);
    return gap;
  }

  /** All that a variable, a parameter or a field of a class may get. */
  #assigned(declared: ts.Node, path: Path, frame: Frame | null): Gap {
    const isVariable = ts.isVariableDeclaration(declared) || ts.isPropertyDeclaration(declared);
    if (!isVariable && !ts.isParameter(declared) && !ts.isBindingElement(declared)) return declared;
    const of = (inner: ts.Node, at = path): Gap => this.#follow(inner, at, frame);
    const uses = this.#references.usesOf(declared);
    const first = (): Gap => {
      const loop = declared.parent.parent;
      if (ts.isParameter(declared)) return this.#passed(declared, path, frame);
      if (ts.isBindingElement(declared)) return this.#destructured(declared, path, frame);
      if (ts.isForOfStatement(loop)) return of(loop.expression, [ITEM, ...path]);
      return declared.initializer !== undefined || uses.some(isAssigned) ? null : declared;
    };
    const changed = (use: ts.Node): Gap => {
      if (isAssigned(use)) return of(use.parent.right);
      const { parent } = use;
      if (!ts.isPropertyAccessExpression(parent) && !ts.isElementAccessExpression(parent)) return null;
      if (parent.expression !== use) return null;
      const isOtherField = ts.isPropertyAccessExpression(parent) && parent.name.text !== path[0];
      if (isAssigned(parent)) return isOtherField ? null : of(parent.parent.right, path.slice(1));
      const adds = ts.isPropertyAccessExpression(parent) && ADDS.test(parent.name.text);
      return this.#each((adds && callOf(parent)?.arguments) || [], (item) => this.#item(item, path.slice(1), frame));
    };
    const initial = (): Gap => (declared.initializer === undefined ? null : of(declared.initializer));
    return this.#each([first, initial, () => this.#each(uses, changed)], (follow) => follow());
  }

  #destructured(element: ts.BindingElement, path: Path, frame: Frame | null): Gap {
    const pattern = element.parent;
    const whole = (at: Path): Gap => this.#declared(pattern.parent, at, frame);
    if (!ts.isArrayBindingPattern(pattern))
      return element.dotDotDotToken
        ? whole(path)
        : this.#select((element.propertyName ?? element.name).getText(), path, whole);
    return whole(
      element.dotDotDotToken ? [ITEM, ...path.slice(1)] : [String(pattern.elements.indexOf(element)), ...path],
    );
  }

  #passed(parameter: ts.ParameterDeclaration, path: Path, frame: Frame | null): Gap {
    const callable = parameter.parent;
    const index = callable.parameters.indexOf(parameter);
    if (frame?.callable === callable) return frame.argument(index, path);
    // The callers of a method are hard to find, so that is done only for the scripts that they pass.
    if (!this.#isFragment && isPublicMember(callable)) return parameter;
    this.parameters.add(parameter);
    // A script is checked where it is written, also when its way here cannot be followed.
    const unknown = this.#isFragment && PASSES_SHELL.test(parameter.name.getText()) ? null : parameter;
    return this.#each(this.#references.aliasesOf(callable), (use) => {
      const call = use && callOf(use);
      if (call !== null) return this.#argument(call, callable, frame)(index, path);
      const list = use && listOf(use);
      return list === null ? unknown : this.#follow(list, [ITEM, ...path], frame);
    });
  }

  #argument(call: Call, { parameters }: ts.SignatureDeclaration, frame: Frame | null): Frame['argument'] {
    return (index, path) => {
      const isRest = parameters[index]?.dotDotDotToken !== undefined;
      const given = (call.arguments ?? []).filter(
        (argument, at) => at === index || (at < index ? ts.isSpreadElement(argument) : isRest),
      );
      return this.#each(given, (argument) => this.#item(argument, isRest ? path.slice(1) : path, frame));
    };
  }

  #returned(callee: ts.Node, argument: Frame['argument'], path: Path, outer: Frame | null): Gap {
    if (ts.isIdentifier(callee) && callee.text === 'String') return argument(0, []);
    const callable = this.#references.functionOf(callee);
    if (callable?.body === undefined) return callee;
    if (isQuote(callable) || isScriptFile(callable)) return null;
    for (let open = outer; open !== null; open = open.outer) if (open.callable === callable) return null;
    return this.#each(resultsOf(callable.body), (result) => this.#follow(result, path, { callable, argument, outer }));
  }

  #call(call: Call, path: Path, frame: Frame | null): Gap {
    const callee = call.expression;
    const of = (inner: ts.Node | undefined, at = path): Gap => (inner ? this.#follow(inner, at, frame) : null);
    const [first, second] = call.arguments ?? [];
    const rest = path.slice(1);
    const callable = this.#references.functionOf(callee);
    if (callable !== null) return this.#returned(callee, this.#argument(call, callable, frame), path, frame);
    const text = callee.getText();
    // A function that the caller passes for this purpose is checked where it is written.
    if (this.#isFragment && ts.isIdentifier(callee) && PASSES_SHELL.test(text)) return null;
    if (HARMLESS_CALLS.test(text)) return null;
    if (text === 'String' || text === 'Set' || text === 'Buffer.from') return of(first);
    if (text === 'Object.keys') return of(first, [KEY]);
    if (text === 'Object.values') return of(first, [ITEM, ...rest]);
    if (text === 'Object.entries') return of(first, rest[0] === '0' ? [KEY] : [ITEM, ...rest.slice(1)]);
    if (text === 'Object.fromEntries') return of(first, path[0] === KEY ? [ITEM, '0'] : [ITEM, '1', ...rest]);
    if (!ts.isPropertyAccessExpression(callee)) return call;
    const owner = callee.expression;
    const method = callee.name.text;
    if (SELECTS.test(method)) return of(owner);
    if (PICKS.test(method) || method === 'flat') return of(owner, [ITEM, ...path]);
    if (method === 'toString' || method === 'digest') return ENCODINGS.test(first?.getText() ?? '') ? null : of(owner);
    if (method === 'split') return this.#as(false, () => of(owner, []));
    if (method === 'join') {
      const joinsCommands = /\\n|[;&]|^''$/.test(first?.getText() ?? '');
      return this.#insert(call, joinsCommands, () => of(owner, [ITEM]) ?? of(first));
    }
    if (first !== undefined && (method === 'map' || method === 'flatMap'))
      return this.#returned(first, (_index, at) => of(owner, [ITEM, ...at]), method === 'map' ? rest : path, frame);
    if (second === undefined || !/^replace(?:All)?$/.test(method)) return call;
    const inserted = (): Gap =>
      ts.isArrowFunction(second) ? this.#returned(second, () => null, [], frame) : of(second);
    return this.#as(false, () => of(owner) ?? inserted());
  }
}

/** Whether the expression writes several words itself, as one that adds an option does. */
const hasWords = (node: ts.Node): boolean =>
  ts.isTemplateExpression(node)
    ? [node.head, ...node.templateSpans.map(({ literal }) => literal)].some(({ text }) => /\s/.test(text))
    : ts.forEachChild(node, hasWords) === true;

const isPublicMember = (node: ts.Node): boolean =>
  ts.isPropertyAssignment(node.parent) || (ts.isMethodDeclaration(node) && !ts.isPrivateIdentifier(node.name));

const isInside = (node: ts.Node, outer: ts.Node): boolean => ts.findAncestor(node, (up) => up === outer) !== undefined;

const isAssigned = (node: ts.Node): node is ts.Node & { readonly parent: ts.BinaryExpression } =>
  ts.isBinaryExpression(node.parent) &&
  node.parent.left === node &&
  /^(?:\+|\?\?|\|\||&&)?=$/.test(node.parent.operatorToken.getText());

function resultsOf(body: ts.Node): ts.Node[] {
  if (!ts.isBlock(body)) return [body];
  const results: ts.Node[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isReturnStatement(node) && node.expression !== undefined) results.push(node.expression);
    else if (!ts.isFunctionLike(node)) ts.forEachChild(node, visit);
  };
  visit(body);
  return results;
}
