/** Follows a sentence through variables, lists and calls to the places that take it apart. */
import type { TSESTree } from '@typescript-eslint/utils';
import { isExempt } from './exemptions.ts';
import {
  findReads,
  findValue,
  isFunction,
  nameOf,
  type FunctionNode,
  type Located,
  type Module,
  type Node,
} from './modules.ts';
import { isEscaping, isToolOutput, type Shape } from './names.ts';

const words = (list: string): ReadonlySet<string> => new Set(list.split(' '));

const PARSES_TEXT = words(
  'at charAt endsWith includes indexOf lastIndexOf match matchAll replace replaceAll search slice split startsWith substr substring',
);
const KEEPS_TEXT = words('concat normalize padEnd padStart toLowerCase toString toUpperCase trim trimEnd trimStart');
const KEEPS_LIST = words('concat filter flat reverse slice sort toReversed toSorted values');
const PICKS_FROM_LIST = words('at find findLast join pop shift');
const VISITS_LIST = words('every filter find findIndex findLast findLastIndex flatMap forEach map some');
const SEARCHES = words('get has includes indexOf startsWith endsWith');
/** These return what they are given, as far as a search can tell. */
const WRAPPERS = words('String Set computed ref shallowRef');

/** A code such as `timed-out` is what a program should compare. Words have a space or begin with a capital letter. */
function isWording(place: Located): boolean {
  const { node, module } = findValue(place);
  const isPhrase = (text: unknown): boolean => typeof text === 'string' && /\S\s|\s\S|^[A-Z][a-z]/.test(text);
  if (node.type === 'Literal') return isPhrase(node.value);
  if (node.type === 'TemplateLiteral') return node.quasis.some(({ value }) => isPhrase(value.cooked));
  const parts: readonly (Node | null)[] =
    node.type === 'ArrayExpression'
      ? node.elements
      : node.type === 'NewExpression'
        ? node.arguments
        : node.type === 'ObjectExpression'
          ? node.properties.map((part) => (part.type === 'Property' && part.key.type === 'Literal' ? part.key : null))
          : [];
  return parts.some((part) => part !== null && isWording({ node: part, module }));
}

/** A constant that the writer of the text uses too. A comparison with it stays true when the wording changes. */
function isMarker(node: Node, module: Module): boolean {
  if (node.type !== 'Identifier') return false;
  const isImported = findValue({ node, module }).module !== module;
  const isExported = module.variables.get(node)?.defs[0]?.parent?.parent?.type === 'ExportNamedDeclaration';
  return (
    isImported || isExported || findReads({ node, module }).some(({ parent }) => parent?.type !== 'BinaryExpression')
  );
}

/** Cutting a long text to a limit, splitting it into lines, and replacing white space or the signs of a format. */
function isLayout(method: string, [first, second]: readonly Node[], module: Module): boolean {
  const literal = (argument: Node | undefined): unknown => {
    const value = argument && findValue({ node: argument, module }).node;
    return value?.type === 'Literal' ? value.value : undefined;
  };
  const pattern = literal(first);
  if (method === 'slice') return pattern === 0 && Number(literal(second)) >= 80;
  const source = pattern instanceof RegExp ? pattern.source : pattern;
  if (typeof source !== 'string') return false;
  if (method === 'split') return /^(\n|(\\r\?)?\\n)$/.test(source);
  // Letters, wildcards and the punctuation of a sentence depend on what it says.
  return (
    method.startsWith('replace') && !/[\p{L}\d.:,;]/u.test(source.replace(/\\([nrst]|x\w\w|u\w{4}|p\{\w+\})/g, ''))
  );
}

export interface Trail {
  /** The message of a caught error may come from a library. A variable with the name of a tool's output says that it does. */
  readonly mayBeForeign: boolean;
  /** `origin` is the place in a called function that takes the sentence apart. */
  readonly report: (place: Located, origin?: Located) => void;
  /** Set inside a called function, which returns the sentence only to this call. */
  readonly call?: { readonly callee: FunctionNode; readonly returned: (shape: Shape) => void };
  readonly depth: number;
  readonly seen: Set<Node>;
}

/** Follows the variables of a declaration, an assignment or a parameter. */
export function bind({ node, module }: Located, shape: Shape, trail: Trail): void {
  if (node.type === 'AssignmentPattern') bind({ node: node.left, module }, shape, trail);
  else if (node.type === 'ArrayPattern' && shape === 'texts')
    for (const part of node.elements.filter((element) => element !== null))
      if (part.type === 'RestElement') bind({ node: part.argument, module }, 'texts', trail);
      else bind({ node: part, module }, 'text', trail);
  else if (node.type === 'Identifier' && !(trail.mayBeForeign && isToolOutput(node.name)))
    for (const read of findReads({ node, module })) follow({ node: read, module }, shape, trail);
}

/** Passes a sentence to a function. What the function does with it is reported at `argument`, unless it is written right there. */
function enter(
  argument: Located,
  target: Located,
  index: number,
  shape: Shape,
  trail: Trail,
  returned: (shape: Shape) => void,
): void {
  if (isEscaping(nameOf(target.node))) return;
  const value = findValue(target);
  // A function may be wrapped in another, as in `remembered(parseText)`.
  const wrapped = value.node.type === 'CallExpression' ? value.node.arguments[0] : undefined;
  const { node: callee, module } = wrapped ? findValue({ ...value, node: wrapped }) : value;
  if (isExempt(module.path)) return /(typography|visible-text)\.ts$/.test(module.path) ? returned(shape) : undefined;
  if (!isFunction(callee) || trail.depth > 5) return;
  const rest = callee.params.slice(0, index + 1).find((part) => part.type === 'RestElement');
  const parameter = rest?.argument ?? callee.params[index];
  if (parameter === undefined) return;
  const report =
    callee === target.node ? trail.report : (place: Located, origin = place) => trail.report(argument, origin);
  const inner = { ...trail, report, call: { callee, returned }, depth: trail.depth + 1, seen: new Set<Node>() };
  bind({ node: parameter, module }, rest ? 'texts' : shape, inner);
}

function followReturn({ node, module }: Located, shape: Shape, trail: Trail): void {
  let owner: Node | undefined = node;
  while (owner && !isFunction(owner)) owner = owner.parent;
  if (!owner) return;
  if (trail.call?.callee === owner) return trail.call.returned(shape);
  const { parent } = owner;
  if (parent.type === 'CallExpression') {
    const { callee } = parent;
    const method = callee.type === 'MemberExpression' ? nameOf(callee.property) : '';
    if (method === 'map' || method === 'flatMap') follow({ node: parent, module }, 'texts', trail);
    else if (method === 'then' || method === 'catch' || WRAPPERS.has(nameOf(callee)))
      follow({ node: parent, module }, shape, trail);
    return;
  }
  const id = parent.type === 'VariableDeclarator' ? parent.id : owner.id;
  if (id?.type !== 'Identifier') return;
  for (const read of findReads({ node: id, module }))
    if (read.parent?.type === 'CallExpression' && read.parent.callee === read)
      follow({ node: read.parent, module }, shape, trail);
}

function followMember({ node, module }: Located<TSESTree.MemberExpression>, shape: Shape, trail: Trail): void {
  const here = { node, module };
  if (node.computed) return shape === 'texts' ? follow(here, 'text', trail) : undefined;
  const method = nameOf(node.property);
  if (method === 'value') return follow(here, shape, trail);
  const { parent } = node;
  if (parent.type !== 'CallExpression' || parent.callee !== node) return;
  const call = { node: parent, module };
  if (shape === 'text' && isLayout(method, parent.arguments, module))
    return follow(call, method === 'split' ? 'texts' : 'text', trail);
  if (shape === 'text' && PARSES_TEXT.has(method)) return trail.report(call);
  if (shape === 'text') return KEEPS_TEXT.has(method) ? follow(call, 'text', trail) : undefined;
  const first = parent.arguments[0] && { node: parent.arguments[0], module };
  if (first && /^(includes|indexOf)$/.test(method) && isWording(first) && !isMarker(first.node, module))
    trail.report(call);
  if (first && VISITS_LIST.has(method))
    enter(call, first, 0, 'text', trail, () => /map$/i.test(method) && follow(call, 'texts', trail));
  if (KEEPS_LIST.has(method)) follow(call, 'texts', trail);
  if (PICKS_FROM_LIST.has(method)) follow(call, 'text', trail);
}

function followArgument(
  argument: Located,
  call: TSESTree.CallExpression | TSESTree.NewExpression,
  shape: Shape,
  trail: Trail,
): void {
  const { module } = argument;
  const { callee } = call;
  const here = { node: call, module };
  if (WRAPPERS.has(nameOf(callee))) return follow(here, shape, trail);
  if (callee.type === 'MemberExpression' && callee.object.type !== 'ThisExpression') {
    const method = nameOf(callee.property);
    const owner = { node: callee.object, module };
    if (method === 'test' || method === 'exec' || (SEARCHES.has(method) && isWording(owner))) trail.report(here);
    if (method === 'push' || method === 'add') bind(owner, 'texts', trail);
    return;
  }
  const index = call.arguments.findIndex((part) => part === argument.node);
  enter(argument, { node: callee, module }, index, shape, trail, (result) => follow(here, result, trail));
}

/** `place` is an expression whose value is, or contains, a sentence of ours. */
export function follow(place: Located, shape: Shape, trail: Trail): void {
  const { node, module } = place;
  const { parent } = node;
  if (!parent || trail.seen.has(node)) return;
  trail.seen.add(node);
  const outer = { node: parent, module };
  const isWordingAt = (other: Node | null): boolean => other !== null && isWording({ node: other, module });
  switch (parent.type) {
    case 'AwaitExpression':
    case 'ChainExpression':
    case 'LogicalExpression':
    case 'TSAsExpression':
    case 'TSNonNullExpression':
    case 'TSSatisfiesExpression':
      // `reason && other` is never the reason.
      if (parent.type === 'LogicalExpression' && parent.operator === '&&' && parent.left === node) return;
      return follow(outer, shape, trail);
    case 'ConditionalExpression':
      return parent.test === node ? undefined : follow(outer, shape, trail);
    case 'TemplateLiteral':
      return follow(outer, 'text', trail);
    case 'ArrayExpression':
      return follow(outer, 'texts', trail);
    case 'SpreadElement':
      return parent.parent.type === 'ArrayExpression' ? follow(outer, 'texts', trail) : undefined;
    case 'BinaryExpression':
      if (parent.operator === '+') return follow(outer, 'text', trail);
      return [parent.left, parent.right].some((side) => side !== node && isWordingAt(side) && !isMarker(side, module))
        ? trail.report(outer)
        : undefined;
    case 'SwitchStatement':
      return parent.cases.some(({ test }) => isWordingAt(test)) ? trail.report(place) : undefined;
    case 'VariableDeclarator':
      return parent.init === node ? bind({ node: parent.id, module }, shape, trail) : undefined;
    case 'AssignmentExpression':
    case 'AssignmentPattern':
      return parent.right === node ? bind({ node: parent.left, module }, shape, trail) : undefined;
    case 'ForOfStatement':
      if (parent.right !== node || shape !== 'texts' || parent.left.type !== 'VariableDeclaration') return;
      return bind({ node: parent.left.declarations[0].id, module }, 'text', trail);
    case 'ArrowFunctionExpression':
    case 'ReturnStatement':
      return followReturn(outer, shape, trail);
    case 'MemberExpression':
      if (parent.object === node) return followMember({ node: parent, module }, shape, trail);
      return parent.computed && isWordingAt(parent.object) ? trail.report(outer) : undefined;
    case 'CallExpression':
    case 'NewExpression':
      return parent.callee === node ? undefined : followArgument(place, parent, shape, trail);
    default:
  }
}
