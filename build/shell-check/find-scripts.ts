/**
 * Finds the shell scripts in the source. No list names them, so a new one cannot be forgotten: a string counts as shell by its syntax,
 * or by the place where it stands. Each is checked inside the longest script that includes it, or else alone.
 */
import ts from 'typescript';
import { isSkipped } from './exceptions.ts';
import { isFollowed, renderings, STAND_IN, textOf, type Piece } from './render.ts';
import { declarationOf, lineOf, type Sources } from './sources.ts';

export interface ScriptLocation {
  readonly file: string;
  readonly line: number;
  /** Null in a file that is not TypeScript. */
  readonly node: ts.Node | null;
}

export interface Script {
  readonly text: string;
  /** The expression that builds it. */
  readonly built: ScriptLocation;
  /** The place in the source of the character at this offset, and how the text there was made. */
  placeOf(offset: number): ScriptLocation & Pick<Piece, 'kind'>;
}

const anyOf = (...patterns: RegExp[]): RegExp => new RegExp(patterns.map(({ source }) => source).join('|'));

const SYNTAX = anyOf(
  /^#!\/bin\//,
  // Expansions and redirections.
  /\$\(|\$\{[\w#]|(?:^|[\s"=/])\$[A-Za-z_@*?#$]|["\s]\$\d|\/dev\/null|>&[\d-]|\s[12]?>>? ?["/$]|<<-?'?[A-Z]/,
  // Lists, pipes and compound commands.
  /\S (?:&&|\|\|)\s|\S \| [a-z][\w-]* -|; (?:then|do)(?:\n|$)|; (?:fi|done)(?:$|[\n;)])|\besac\b|\w\(\) \{|(?:^|\s)\[ (?:! )?-[a-z] /,
);
/** A single command. Messages quote such commands, so a text that includes one is not shell for that reason. */
const COMMAND = anyOf(
  /^(?!for |with |as )(?:[A-Z_]+=\S* )*[a-z][\w.-]* (?:--?[a-zA-Z]|\/[a-z])/,
  /^(?:echo|printf|exec|cd) /,
);
/** SQL, the rules of the firewall and the templates of Prometheus begin as a sentence does. */
const SENTENCE = anyOf(/^(?:[A-Z][A-Za-z]*[,:]?|the) |\{\{ /, new RegExp(`^${STAND_IN}(?::| is| has) `));

/** The names of constants, functions and fields that hold shell, and of the functions that send it. */
const HOLDS_SHELL = /^(?:script|shell|command)$|[a-z](?:Script|Shell)$|(?:^|_)(?:SCRIPT|SHELL)$/;
const SENDS_SHELL = /^#?(?:exec|sh|shell|asRoot)$/;

type Literal = ts.StringLiteralLike | ts.TemplateExpression;

const isLiteral = (node: ts.Node): node is Literal => ts.isStringLiteralLike(node) || ts.isTemplateExpression(node);

const wordsOf = (literal: Literal): string =>
  ts.isTemplateExpression(literal)
    ? [literal.head.text, ...literal.templateSpans.map((span) => span.literal.text)].join('…')
    : literal.text;

function literalOf(part: ts.Node): ts.Node {
  if (ts.isTemplateHead(part)) return part.parent;
  return ts.isTemplateMiddleOrTemplateTail(part) ? part.parent.parent : part;
}

/** String.replace() has $1 too. */
const isReplacement = ({ parent }: ts.Node): boolean =>
  ts.isCallExpression(parent) &&
  ts.isPropertyAccessExpression(parent.expression) &&
  /^replace(?:All)?$/.test(parent.expression.name.text);

function standsAsShell(node: ts.Node): boolean {
  const { parent } = node;
  if (ts.isArrayLiteralExpression(parent)) {
    const before = parent.elements[parent.elements.indexOf(node as ts.Expression) - 1];
    return before?.getText() === "'-c'" && /'(?:\/bin\/)?(?:ba)?sh'/.test(parent.parent.getText());
  }
  if (ts.isCallExpression(parent)) {
    const called = ts.isPropertyAccessExpression(parent.expression) ? parent.expression.name : parent.expression;
    return SENDS_SHELL.test(called.getText());
  }
  if (ts.isReturnStatement(parent)) {
    const owner = ts.findAncestor(parent, ts.isFunctionLike);
    return owner !== undefined && (HOLDS_SHELL.test(owner.name?.getText() ?? '') || standsAsShell(owner));
  }
  if (ts.isVariableDeclaration(parent) || ts.isPropertyAssignment(parent))
    return parent.initializer === node && HOLDS_SHELL.test(parent.name.getText());
  const passesOn = [
    ts.isArrowFunction,
    ts.isConditionalExpression,
    ts.isParenthesizedExpression,
    ts.isTaggedTemplateExpression,
  ];
  return passesOn.some((is) => is(parent)) && standsAsShell(parent);
}

function buildsText(node: ts.Node): node is ts.Expression {
  if (isLiteral(node)) return !ts.isTaggedTemplateExpression(node.parent);
  if (ts.isBinaryExpression(node)) return node.operatorToken.kind === ts.SyntaxKind.PlusToken;
  if (!ts.isCallExpression(node)) return ts.isTaggedTemplateExpression(node);
  return !ts.isPropertyAccessExpression(node.expression) || node.expression.name.text === 'join';
}

/** Tells whether a node has one of these literals, itself or through the names that it uses. Only such nodes are rendered. */
function reaching(sources: Sources, literals: ReadonlySet<ts.Node>): (node: ts.Node) => boolean {
  const known = new Map<ts.Node, boolean>();
  const reaches = (node: ts.Node): boolean => {
    if (literals.has(node)) return true;
    if (ts.isTypeNode(node) || ts.isAwaitExpression(node) || (ts.isFunctionLike(node) && !isFollowed(node)))
      return false;
    if (ts.isPropertyAccessExpression(node)) return reaches(node.expression);
    if (!ts.isIdentifier(node)) return ts.forEachChild(node, reaches) ?? false;
    const declared = declarationOf(sources, node);
    if (declared === null) return false;
    const whole = ts.isBindingElement(declared) ? ts.walkUpBindingElementsAndPatterns(declared) : declared;
    if (!known.has(whole)) known.set(whole, false).set(whole, reaches(whole));
    return known.get(whole) === true;
  };
  return reaches;
}

export function scriptsIn(sources: Sources): Script[] {
  const shell = new Set<ts.Node>();
  const commands = new Set<ts.Node>();
  const builders: ts.Expression[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isTypeNode(node) || ts.isImportDeclaration(node)) return;
    const words = isLiteral(node) && !isReplacement(node) ? wordsOf(node) : '';
    if (/\s/.test(words) && !SENTENCE.test(words)) {
      if (SYNTAX.test(words) || standsAsShell(node)) shell.add(node);
      else if (COMMAND.test(words)) commands.add(node);
    }
    if (buildsText(node)) builders.push(node);
    ts.forEachChild(node, visit);
  };
  sources.forEach(visit);

  const reachesShell = reaching(sources, shell);
  const candidates = builders
    .filter((builder) => commands.has(builder) || reachesShell(builder))
    .flatMap((builder) =>
      renderings(sources, builder).flatMap((pieces) => {
        const literals = [...new Set(pieces.flatMap(({ kind, node }) => (kind === 'written' ? literalOf(node) : [])))];
        const text = textOf(pieces);
        const isShell =
          shell.has(builder) ||
          commands.has(builder) ||
          (literals.some((one) => shell.has(one)) && !SENTENCE.test(text));
        return isShell && !literals.some(isSkipped) ? [{ builder, literals, pieces, text }] : [];
      }),
    );
  const checked = new Set<ts.Node>();
  return candidates
    .sort((a, b) => b.text.length - a.text.length)
    .flatMap(({ builder, literals, pieces, text }): Script[] => {
      if (literals.every((one) => checked.has(one))) return [];
      for (const one of literals) checked.add(one);
      return [{ text, built: placeOfNode(builder), placeOf: (offset) => placeIn(pieces, offset, builder) }];
    });
}

const placeOfNode = (node: ts.Node): ScriptLocation => ({
  file: node.getSourceFile().fileName,
  line: lineOf(node),
  node,
});

function placeIn(pieces: readonly Piece[], offset: number, builder: ts.Node): ReturnType<Script['placeOf']> {
  let start = 0;
  for (const { kind, node, text } of pieces) {
    if (offset >= start + text.length) {
      start += text.length;
      continue;
    }
    const place = { ...placeOfNode(node), kind };
    if (kind !== 'written') return place;
    // A line of the script ends with a line of the source, or with the escape \n.
    const isRaw = ts.isTaggedTemplateExpression(literalOf(node).parent);
    const ends = node.getText().match(isRaw ? /\n/g : /\n|\\[\\n]/g) ?? [];
    const passed = ends.filter((end) => end !== '\\\\').slice(0, text.slice(0, offset - start).split('\n').length - 1);
    return { ...place, line: place.line + passed.filter((end) => end === '\n').length };
  }
  return { ...placeOfNode(builder), kind: 'written' };
}

/** A file of shell is one script. A unit of systemd has one in each line that calls `sh -c`. */
export function scriptsOfFile(file: string, whole: string): Script[] {
  const scriptAt = (start: number, text: string): Script => {
    const at = (offset: number): ScriptLocation => ({
      file,
      line: whole.slice(0, start + offset).split('\n').length,
      node: null,
    });
    return { text, built: at(0), placeOf: (offset) => ({ ...at(offset), kind: 'written' }) };
  };
  const inUnits = [...whole.matchAll(/^Exec\w+=\S*sh -c '(.*)'$/gm)].map(({ 1: text = '', index }) =>
    scriptAt(index, text),
  );
  return /^#!.*sh\b/.test(whole) ? [scriptAt(0, whole), ...inUnits] : inUnits;
}
