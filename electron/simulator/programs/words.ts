/** Expands the words of a shell command: parameters, commands, arithmetic, fields and paths (POSIX, "Word Expansions"). */
import type { ArithmeticExpression, ParameterExpansionPart, ParsedScript, Word, WordPart } from 'unbash';
import { namesIn, regexSource, statOrNull, type Call } from './call.ts';

export interface Scope extends Pick<Call, 'computer' | 'cwd' | 'process'> {
  readonly variables: Map<string, string>;
  /** $0, and then the positional parameters. */
  readonly parameters: readonly string[];
  readonly status: number;
  /** Runs a script in a subshell, and resolves to what it prints. */
  outputOf(script: ParsedScript): Promise<string>;
}

/** `loose`: the result of an expansion without quotes. `gap` stands between two parameters of "$@". */
interface Piece {
  readonly kind: 'fixed' | 'loose' | 'glob' | 'gap';
  readonly text: string;
}

export const textOf = async (scope: Scope, word: Word): Promise<string> =>
  (await piecesOf(scope, word, true)).map(({ text }) => text).join('');

export const patternOf = async (scope: Scope, word: Word): Promise<RegExp> =>
  new RegExp(`^${(await piecesOf(scope, word, true)).map(sourceOf).join('')}$`, 's');

export async function fieldsOf(scope: Scope, words: readonly Word[]): Promise<string[]> {
  const fields: Piece[][] = [];
  for (const word of words) {
    fields.push([]);
    for (const piece of await piecesOf(scope, word, false)) {
      if (piece.kind === 'gap') fields.push([]);
      else if (piece.kind !== 'loose') fields.at(-1)?.push(piece);
      else
        for (const [index, text] of piece.text.split(/[ \t\n]+/).entries()) {
          if (index > 0) fields.push([]);
          if (text !== '') fields.at(-1)?.push({ kind: 'fixed', text });
        }
    }
  }
  return fields.flatMap((field) => {
    const found = field.some(({ kind }) => kind === 'glob') ? pathsOf(scope, field) : [];
    return found.length > 0 || field.length === 0 ? found : field.map(({ text }) => text).join('');
  });
}

function sourceOf({ kind, text }: Piece): string {
  if (kind !== 'glob') return RegExp.escape(text);
  return text === '*' ? '.*' : text === '?' ? '.' : regexSource(text.replace(/^\[!/, '[^'), true);
}

function pathsOf(scope: Scope, field: readonly Piece[]): string[] {
  let paths = [''];
  // RegExp.escape() puts a backslash before each slash.
  for (const [index, source] of field.map(sourceOf).join('').split('\\/').entries()) {
    const pattern = new RegExp(`^${source}$`);
    const isHidden = (name: string): boolean => name.startsWith('.') && !source.startsWith('\\.');
    paths = paths.flatMap((path) => {
      const folder = index === 0 ? '' : `${path}/`;
      if (source === '') return folder;
      const names = statOrNull(scope, folder)?.isDirectory() === true ? namesIn(scope, folder) : [];
      return names.flatMap((name) => (pattern.test(name) && !isHidden(name) ? folder + name : []));
    });
  }
  return paths;
}

async function piecesOf(scope: Scope, { parts, value }: Word, isQuoted: boolean): Promise<Piece[]> {
  return parts === undefined ? [{ kind: 'fixed', text: value }] : ofParts(scope, parts, isQuoted);
}

async function ofParts(scope: Scope, parts: readonly WordPart[], isQuoted: boolean): Promise<Piece[]> {
  const pieces: Piece[] = [];
  const kind = isQuoted ? 'fixed' : 'loose';
  for (const part of parts) {
    if (part.type === 'Literal' || part.type === 'SingleQuoted') pieces.push({ kind: 'fixed', text: part.value });
    else if (part.type === 'Glob') pieces.push({ kind: 'glob', text: part.text });
    else if (part.type === 'DoubleQuoted') {
      if (part.text !== '"$@"') pieces.push({ kind: 'fixed', text: '' });
      pieces.push(...(await ofParts(scope, part.parts, true)));
    } else if (part.text === '$@')
      for (const [index, text] of scope.parameters.slice(1).entries())
        pieces.push(...(index === 0 ? [] : [{ kind: 'gap', text: ' ' } as const]), { kind, text });
    else if (part.type === 'SimpleExpansion') pieces.push({ kind, text: valueOf(scope, part.text.slice(1)) ?? '' });
    else if (part.type === 'ParameterExpansion') pieces.push({ kind, text: await expanded(scope, part) });
    else if (part.type === 'CommandExpansion' && part.script !== undefined)
      pieces.push({ kind, text: await scope.outputOf(part.script) });
    else if (part.type === 'ArithmeticExpansion' && part.expression !== undefined)
      pieces.push({ kind, text: String(await computed(scope, part.expression)) });
    else throw new Error(`the simulated shell cannot expand ${part.text}`);
  }
  return pieces;
}

function valueOf({ parameters, process, status, variables }: Scope, name: string): string | undefined {
  if (/^\d+$/.test(name)) return parameters[Number(name)];
  const special: Readonly<Record<string, number>> = { '?': status, '#': parameters.length - 1, $: process.pid };
  return name === '*' ? parameters.slice(1).join(' ') : (special[name]?.toString() ?? variables.get(name));
}

async function expanded(scope: Scope, { operation, parameter, prefix, text }: ParameterExpansionPart): Promise<string> {
  const found = valueOf(scope, parameter);
  const value = found ?? '';
  if (operation === undefined) return prefix === '#' ? String(value.length) : value;
  if (operation.type === 'Default' && !operation.operator.endsWith('?')) {
    const { operand, operator } = operation;
    const isMissing = operator.startsWith(':') ? value === '' : found === undefined;
    if (operator.endsWith('+')) return isMissing ? '' : textOf(scope, operand);
    const result = isMissing ? await textOf(scope, operand) : value;
    if (operator.endsWith('=')) scope.variables.set(parameter, result);
    return result;
  }
  if (operation.type !== 'Remove') throw new Error(`the simulated shell cannot expand ${text}`);
  const { operator } = operation;
  const pattern = await patternOf(scope, operation.operand);
  for (let step = 0; step <= value.length; step += 1) {
    const at = operator === '#' || operator === '%%' ? step : value.length - step;
    const head = value.slice(0, at);
    const tail = value.slice(at);
    if (pattern.test(operator.startsWith('#') ? head : tail)) return operator.startsWith('#') ? tail : head;
  }
  return value;
}

const OPERATORS: Readonly<Record<string, (left: bigint, right: bigint) => bigint>> = {
  '+': (left, right) => left + right,
  '-': (left, right) => left - right,
  '*': (left, right) => left * right,
  '/': (left, right) => left / right,
};

async function computed(scope: Scope, expression: ArithmeticExpression): Promise<bigint> {
  if (expression.type === 'ArithmeticGroup') return computed(scope, expression.expression);
  if (expression.type === 'ArithmeticCommandExpansion' && expression.script !== undefined)
    return BigInt(await scope.outputOf(expression.script));
  if (expression.type === 'ArithmeticWord')
    return BigInt(
      /^\d/.test(expression.value) ? expression.value : (valueOf(scope, expression.value.replace('$', '')) ?? 0),
    );
  const operate = expression.type === 'ArithmeticBinary' ? OPERATORS[expression.operator] : undefined;
  if (expression.type !== 'ArithmeticBinary' || operate === undefined)
    throw new Error('the simulated shell knows only the four basic operations');
  return operate(await computed(scope, expression.left), await computed(scope, expression.right));
}
