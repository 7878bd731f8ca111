/** Finds the script files, and the commands in TypeScript. No list names those: a string counts as shell by its syntax or by its place. */
import ts from 'typescript';
import { isSkipped } from './exceptions.ts';
import { PROGRAMS } from './node-programs.ts';
import { lineOf, listNodes, type Files } from './sources.ts';

type Literal = ts.StringLiteralLike | ts.TemplateExpression;

export interface Script {
  readonly file: string;
  readonly line: number;
  /** In a command, STAND_IN takes the place of each value. */
  readonly text: string;
  /** Null in a file that is not TypeScript. */
  readonly literal: Literal | null;
}

export const STAND_IN = '${_}';

const anyOf = (...patterns: RegExp[]): RegExp => new RegExp(patterns.map(({ source }) => source).join('|'));

const SYNTAX = anyOf(
  /^#!\/bin\//,
  // Expansions and redirections.
  /\$\(|\$\{[\w#]|(?:^|[\s"=/])\$[A-Za-z_@*?#$]|["\s]\$\d|\/dev\/null|>&[\d-]|\s[12]?>>? ?["/$]|<<-?'?[A-Z]/,
  // Lists, pipes and compound commands.
  /\S (?:&&|\|\|)\s|\S \| [a-z][\w-]* -|; (?:then|do)(?:\n|$)|; (?:fi|done)(?:$|[\n;)])|\besac\b|\w\(\) \{|(?:^|\s)\[ (?:! )?-[a-z] /,
  // A single command.
  /^(?!for |with |as )(?:[A-Z_]+=\S* )*[a-z][\w.-]* (?:--?[a-zA-Z]|\/[a-z])|^\/[\w./-]+ --?[a-zA-Z]|^(?:echo|printf|exec|cd) /,
);
/** SQL, the rules of the firewall and the templates of Prometheus begin as a sentence does. */
const SENTENCE = /^(?:(?:\. )?[A-Z][A-Za-z]*[,:]?|the|its) |\{\{ |^…(?::| is| has) /;
/** A message may begin with a program too, or cite a command. */
const MESSAGE = /"|[.:,](?: |$)|\s(?:is|are|was|has|had|does|did|cannot|could|failed|the|its|of|for|on|and|with)\s/;
/** The names of constants, functions and fields that hold shell, and of the functions that send it. */
export const HOLDS_SHELL = /^(?:script|shell|command)$|[a-z](?:Script|Shell)$|(?:^|_)(?:SCRIPT|SHELL)$/;
/** RegExp has a method exec too. */
const SENDS_SHELL = /^(?!\/|[A-Z_\d]+\.|new RegExp)(?:[^]*\.)?#?(?:exec|sh|shell|asRoot)$|^withValues$/;

export function listTexts(literal: Literal): string[] {
  const parts = ts.isTemplateExpression(literal)
    ? [literal.head, ...literal.templateSpans.map((span) => span.literal)]
    : [literal];
  const isRaw = ts.isTaggedTemplateExpression(literal.parent);
  return parts.map((part) => (isRaw && 'rawText' in part ? part.rawText : undefined) ?? part.text);
}

/** The line in the source of a script's line, which counts from 0. In a string, the escape \n ends a line too. */
export function findLine({ line, literal }: Script, index: number): number {
  if (literal === null || ts.isTaggedTemplateExpression(literal.parent)) return line + index;
  const ends = (literal.getText().match(/\n|\\[\\n]/g) ?? []).filter((end) => end !== '\\\\');
  return line + ends.slice(0, index).filter((end) => end === '\n').length;
}

function standsAsShell(node: ts.Node): boolean {
  const { parent } = node;
  if (ts.isArrayLiteralExpression(parent)) {
    const before = parent.elements[parent.elements.indexOf(node as ts.Expression) - 1];
    return before?.getText() === "'-c'" && /'(?:\/bin\/)?(?:ba)?sh'/.test(parent.parent.getText());
  }
  // The third argument is the standard input.
  if (ts.isCallExpression(parent))
    return (
      SENDS_SHELL.test(parent.expression.getText()) &&
      parent.arguments.slice(0, 2).some((argument) => argument === node)
    );
  if (ts.isReturnStatement(parent)) {
    const owner = ts.findAncestor(parent, ts.isFunctionLike);
    return owner !== undefined && (HOLDS_SHELL.test(owner.name?.getText() ?? '') || standsAsShell(owner));
  }
  if (ts.isVariableDeclaration(parent) || ts.isPropertyAssignment(parent))
    return parent.initializer === node && HOLDS_SHELL.test(parent.name.getText());
  const passesOn = [ts.isArrowFunction, ts.isConditionalExpression, ts.isTaggedTemplateExpression];
  return passesOn.some((is) => is(parent)) && standsAsShell(parent);
}

export function isShell(node: ts.Node): node is Literal {
  if (!ts.isStringLiteralLike(node) && !ts.isTemplateExpression(node)) return false;
  const words = listTexts(node).join('…');
  if (!/\s/.test(words) || SENTENCE.test(words)) return false;
  const hasValues = ts.isTemplateExpression(node) && !MESSAGE.test(words);
  const isCommand =
    hasValues && (/\$\{quote(?:All)?\(/.test(node.getText()) || PROGRAMS.has(words.split(' ')[0] ?? ''));
  if (!isCommand && !SYNTAX.test(words) && !standsAsShell(node)) return false;
  // A text that is searched for is no command, and String.replace() has $1 too.
  const isSearched =
    ts.isCallExpression(node.parent) &&
    /\.(?:replace|replaceAll|includes|startsWith|endsWith)$/.test(node.parent.expression.getText());
  return !isSearched && !isSkipped(node);
}

/** Completes a string that is a part of a command, and ends a library that stands in front of one. */
const formatCommand = (literal: Literal): string =>
  listTexts(literal)
    .join(STAND_IN)
    .replace(/^(?= *[-|&]|\$\(|[\w$]+\/\S*\*)/, ': ')
    .replace(/(?<=; \})\$\{_\}/g, '')
    .replace(/^((?:\$\{_\})+)(?=[a-z[({!])/gm, '$1; ');

export const findCommands = (sources: readonly ts.SourceFile[]): Script[] =>
  sources.flatMap((source) =>
    listNodes(source)
      .filter(isShell)
      .map((literal) => ({ file: source.fileName, line: lineOf(literal), text: formatCommand(literal), literal })),
  );

/** A unit of systemd has a script in each line that calls `sh -c`. */
export const findScriptFiles = (files: Files): Script[] =>
  [...files].flatMap(([file, whole]) => {
    if (file.endsWith('.sh') || /^#!.*sh\b/.test(whole)) return { file, line: 1, text: whole, literal: null };
    return whole.split('\n').flatMap((line, index) => {
      const text = /^Exec\w+=\S*sh -c '(.*)'$/.exec(line)?.[1];
      return text === undefined || file.endsWith('.ts') ? [] : { file, line: index + 1, text, literal: null };
    });
  });
