/**
 * Finds the shell scripts in the source. No list names them, so a new one cannot be forgotten: a string counts as shell by its syntax,
 * or by the place where it stands. Each is checked inside the longest script that includes it, or else alone.
 */
import ts from 'typescript';
import { isSkipped } from './exceptions.ts';
import { PROGRAMS } from './node-programs.ts';
import { isRegularExpression } from './references.ts';
import { isFollowed, renderings, STAND_IN, type Piece } from './render.ts';
import { LEFT_OUT, scriptOf, withNewParts, type Part, type Script } from './script.ts';
import { declarationOf, type Sources } from './sources.ts';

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
  /^\/[\w./-]+ --?[a-zA-Z]/,
  /^(?:echo|printf|exec|cd) /,
);
/** SQL, the rules of the firewall and the templates of Prometheus begin as a sentence does. */
export const SENTENCE = anyOf(
  /^(?:(?:\. )?[A-Z][A-Za-z]*[,:]?|the|its) |\{\{ /,
  new RegExp(`^${STAND_IN}(?::| is| has) `),
);

/** The names of constants, functions and fields that hold shell, and of the functions that send it. */
export const HOLDS_SHELL = /^(?:script|shell|command)$|[a-z](?:Script|Shell)$|(?:^|_)(?:SCRIPT|SHELL)$/;
const SENDS_SHELL = /^#?(?:exec|sh|shell|asRoot)$/;

type Literal = ts.StringLiteralLike | ts.TemplateExpression;

const isLiteral = (node: ts.Node): node is Literal => ts.isStringLiteralLike(node) || ts.isTemplateExpression(node);

const wordsOf = (literal: Literal): string =>
  ts.isTemplateExpression(literal)
    ? [literal.head.text, ...literal.templateSpans.map((span) => span.literal.text)].join('…')
    : literal.text;

/** A message may begin with a program too, or cite a command. */
const MESSAGE = /"|[.:,](?: |$)|\s(?:is|are|was|has|had|does|did|cannot|could|failed|the|its|of|for|on|and|with)\s/;

/** It begins with a program, or has quote(). */
function isCommandWithValues(node: ts.Node): boolean {
  if (!ts.isTemplateExpression(node) || MESSAGE.test(wordsOf(node))) return false;
  const hasQuote = node.templateSpans.some(({ expression }) => /^quote(?:All)?\(/.test(expression.getText()));
  return hasQuote || PROGRAMS.has(node.head.text.split(' ', 1)[0] ?? '');
}

/** String.replace() has $1 too. */
const isReplacement = ({ parent }: ts.Node): boolean =>
  ts.isCallExpression(parent) &&
  ts.isPropertyAccessExpression(parent.expression) &&
  /^replace(?:All)?$/.test(parent.expression.name.text);

const readsScriptFile = ({ arguments: [name], expression }: ts.CallExpression): boolean =>
  ts.isIdentifier(expression) && expression.text === 'readScript' && /\.sh'$/.test(name?.getText() ?? '');

function sendsShell({ expression: callee }: ts.CallExpression): boolean {
  if (!ts.isPropertyAccessExpression(callee)) return SENDS_SHELL.test(callee.getText());
  if (callee.name.text === 'write') return callee.expression.getText().endsWith('shell.stdin');
  return SENDS_SHELL.test(callee.name.text) && !isRegularExpression(callee.expression);
}

function standsAsShell(node: ts.Node): boolean {
  const { parent } = node;
  if (ts.isArrayLiteralExpression(parent)) {
    const before = parent.elements[parent.elements.indexOf(node as ts.Expression) - 1];
    return before?.getText() === "'-c'" && /'(?:\/bin\/)?(?:ba)?sh'/.test(parent.parent.getText());
  }
  if (ts.isCallExpression(parent)) {
    // The third argument is the standard input.
    return sendsShell(parent) && parent.arguments.slice(0, 2).some((argument) => argument === node);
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

const isJoined = (node: ts.Node): boolean =>
  ts.isBinaryExpression(node) || (ts.isCallExpression(node) && node.expression.getText().endsWith('.join'));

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

/** A script may embed a program of another language, but one that begins with it is in that language. */
const beginsSkipped = ({ parts: [first] }: Script): boolean => typeof first === 'object' && isSkipped(first);

/** ShellCheck reads each file once, by itself: in every script that includes it, that would take minutes. */
const withoutFiles = (builder: ts.Node, pieces: readonly Piece[]): Script =>
  scriptOf(
    builder,
    pieces.map((piece) => (piece.file === undefined ? piece : { text: LEFT_OUT, node: piece.node, kind: 'stand-in' })),
  );

export interface Found {
  /** For ShellCheck. Each literal is in at least one of them. */
  readonly scripts: readonly Script[];
  /** All expressions that build a script or a part of one. */
  readonly builders: readonly ts.Expression[];
  /** The literals that only look like a command, and may be a part of one or a message. */
  readonly guessed: ReadonlySet<Part>;
  /** The arguments of the calls that send a script. */
  readonly sent: readonly ts.Expression[];
}

export function findScripts(sources: Sources, files: ReadonlyMap<string, string>): Found {
  const shell = new Set<ts.Node>();
  const commands = new Set<ts.Node>();
  const quoting = new Set<ts.Node>();
  const builders: ts.Expression[] = [];
  const sent: ts.Expression[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isTypeNode(node) || ts.isImportDeclaration(node)) return;
    const words = isLiteral(node) && !isReplacement(node) ? wordsOf(node) : '';
    if (/\s/.test(words) && !SENTENCE.test(words)) {
      const kind =
        SYNTAX.test(words) || standsAsShell(node)
          ? shell
          : COMMAND.test(words)
            ? commands
            : isCommandWithValues(node)
              ? quoting
              : null;
      if (kind !== null && !isSkipped(node)) kind.add(node);
    }
    if (ts.isCallExpression(node) && readsScriptFile(node)) shell.add(node);
    if (ts.isCallExpression(node) && sendsShell(node)) sent.push(...node.arguments.slice(0, 1));
    if (buildsText(node)) builders.push(node);
    ts.forEachChild(node, visit);
  };
  sources.forEach(visit);

  const reachesShell = reaching(sources, shell);
  const candidates = builders
    .filter((builder) => commands.has(builder) || reachesShell(builder))
    .flatMap((builder) =>
      renderings(sources, builder, { files, usesFor: () => [] }).flatMap((pieces) => {
        const script = scriptOf(builder, pieces);
        const isShell =
          shell.has(builder) ||
          commands.has(builder) ||
          (script.parts.some((part) => typeof part === 'string' || shell.has(part)) && !SENTENCE.test(script.text));
        return isShell && !isSkipped(builder) && !beginsSkipped(script)
          ? [{ builder, script: withoutFiles(builder, pieces) }]
          : [];
      }),
    );
  const scripts = withNewParts(
    candidates.map(({ script }) => script),
    new Set(),
  );
  const continuesCommand = (node: ts.Node): boolean =>
    ts.isBinaryExpression(node) && (commands.has(node.left) || quoting.has(node.left) || continuesCommand(node.left));
  const joined = builders.filter(
    (builder) => isJoined(builder) && (standsAsShell(builder) || continuesCommand(builder)) && !isSkipped(builder),
  );
  return {
    scripts,
    builders: [
      ...new Set([
        ...candidates.map(({ builder }) => builder),
        ...joined,
        ...builders.filter((builder) => quoting.has(builder)),
      ]),
    ],
    guessed: new Set([...commands, ...quoting]),
    sent,
  };
}
