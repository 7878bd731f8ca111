/** The programs of a simulated machine that print or filter text. Each has only the options that the agent's scripts use. */
import { hash } from 'node:crypto';
import { posix } from 'node:path';
import { gzipSync } from 'node:zlib';
import {
  namesIn,
  optionsOf,
  readFile,
  reasonOf,
  regexSource,
  statOrNull,
  unescaped,
  type Call,
  type Program,
} from './call.ts';

const linesOf = (bytes: Buffer): string[] =>
  bytes.length === 0 ? [] : bytes.toString().replace(/\n$/, '').split('\n');
export const printLines = ({ stdout }: Pick<Call, 'stdout'>, lines: readonly (string | number)[]): void =>
  stdout(lines.map((line) => `${line}\n`).join(''));

const inputOf = async (call: Call, paths: readonly string[]): Promise<Buffer> =>
  paths.length === 0 ? call.stdin.all() : Buffer.concat(paths.map((path) => readFile(call, path)));

type Options = ReturnType<typeof optionsOf>;

/** A program that turns the lines of its files, or of its input, into other lines. */
const filter =
  (known: string, change: (lines: string[], options: Options) => readonly string[]): Program =>
  async (call) => {
    const options = optionsOf(call, known);
    printLines(call, change(linesOf(await inputOf(call, options.words)), options));
  };

/** head(1) and tail(1). */
const part =
  (isHead: boolean): Program =>
  async (call) => {
    const { has, value, words } = optionsOf(call, 'c: n:');
    const bytes = await inputOf(call, words);
    const count = Number(value('c') ?? value('n'));
    const range = (length: number): [number, number] => (isHead ? [0, count] : [Math.max(0, length - count), length]);
    if (has('c')) return call.stdout(bytes.subarray(...range(bytes.length)));
    const lines = linesOf(bytes);
    printLines(call, lines.slice(...range(lines.length)));
  };

const cat: Program = async (call) => {
  const { words } = optionsOf(call, '');
  if (words.length === 0) return call.stdin.copyTo(call.stdout);
  let code = 0;
  for (const path of words) {
    try {
      call.stdout(readFile(call, path));
    } catch (error) {
      call.stderr(`cat: ${reasonOf(error)}\n`);
      code = 1;
    }
  }
  return code;
};

const printf: Program = ({ args: [format = '', ...values], stdout }) => {
  const pieces = format.split(/(%[sbd%])/);
  do {
    for (const piece of pieces) {
      if (piece === '%s' || piece === '%d') stdout(values.shift() ?? '');
      else stdout(piece === '%%' ? '%' : unescaped(piece === '%b' ? (values.shift() ?? '') : piece));
    }
  } while (values.length > 0 && /%[sbd]/.test(format));
};

const grep: Program = async (call) => {
  const { has, value, words } = optionsOf(call, 'a c E F h H i m: o q R s v w x');
  const [pattern = '', ...named] = words;
  const either = pattern.split('\n').map((one) => (has('F') ? RegExp.escape(one) : regexSource(one, has('E'))));
  const [before, after] = has('x') ? ['^', '$'] : has('w') ? ['(?<!\\w)', '(?!\\w)'] : ['', ''];
  const wanted = new RegExp(`${before}(?:${either.join('|')})${after}`, has('i') ? 'gi' : 'g');
  const below = (path: string): string[] =>
    has('R') && statOrNull(call, path)?.isDirectory() === true
      ? namesIn(call, path).flatMap((name) => below(`${path}/${name}`))
      : [path];
  let count = 0;
  let hasFailed = false;
  for (const path of named.length === 0 ? [null] : named.flatMap(below)) {
    try {
      const found = linesOf(path === null ? await call.stdin.all() : readFile(call, path))
        .filter((line) => line.search(wanted) >= 0 !== has('v'))
        .slice(0, Number(value('m') ?? Infinity));
      const shown = has('c') ? [found.length] : has('o') ? found.flatMap((line) => line.match(wanted) ?? []) : found;
      const label = has('H') || (named.length > 1 && !has('h')) ? `${path}:` : '';
      count += found.length;
      if (!has('q'))
        printLines(
          call,
          shown.map((line) => `${label}${line}`),
        );
    } catch (error) {
      hasFailed = true;
      if (!has('s')) call.stderr(`grep: ${reasonOf(error)}\n`);
    }
  }
  return hasFailed ? 2 : count > 0;
};

/** Runs one command `s`. */
const sed: Program = async (call) => {
  const { has, words } = optionsOf(call, 'E n');
  const [script = '', ...paths] = words;
  const [, , pattern, replacement = '', flags = ''] = /^s(.)((?:\\.|.)*?)\1((?:\\.|.)*?)\1([gp]*)$/s.exec(script) ?? [];
  if (pattern === undefined) throw new Error(`the simulated program cannot run ${script}`);
  const wanted = new RegExp(regexSource(pattern, has('E')), flags.replace('p', ''));
  const by = replacement.replace(/\\(.)|[&$]/g, (all, next?: string) =>
    next === undefined ? `$${all}` : /\d/.test(next) ? `$${next}` : next,
  );
  const lines = linesOf(await inputOf(call, paths));
  const shown = has('n') ? lines.filter((line) => flags.includes('p') && line.search(wanted) >= 0) : lines;
  printLines(
    call,
    shown.map((line) => line.replace(wanted, by)),
  );
};

/** Runs rules such as `$2 == "a" { print $1; exit }` and `END { print found }`, with assignments and `sub` on a field. */
const awk: Program = async (call) => {
  const [script = '', ...paths] = call.args;
  const RULE = /\s*(?:(END)|(\$\d+) == "([^"]*)")?\s*\{([^}]*)\}\s*/g;
  if (script.replace(RULE, '') !== '') throw new Error(`the simulated program cannot run ${script}`);
  const values = new Map<string, string>();
  /** Returns false after `exit`. */
  const act = (statement: string): boolean => {
    const [, printed] = /^print ((?:\$?\w+(?:, |$))+)$/.exec(statement) ?? [];
    const [, name, source = ''] = /^(\w+) = (\$?\w+)$/.exec(statement) ?? [];
    const [, pattern = '', by = '', field] = /^sub\(\/(.*)\/, "(.*)", (\$\d+)\)$/.exec(statement) ?? [];
    if (printed !== undefined)
      printLines(call, [
        printed
          .split(', ')
          .map((one) => values.get(one) ?? '')
          .join(' '),
      ]);
    else if (name !== undefined) values.set(name, values.get(source) ?? '');
    else if (field !== undefined) values.set(field, (values.get(field) ?? '').replace(new RegExp(pattern), by));
    else if (statement !== 'exit') throw new Error(`the simulated program cannot run ${statement}`);
    return statement !== 'exit';
  };
  const applyRules = (isEnd: boolean): boolean =>
    [...script.matchAll(RULE)].every(
      ([, end, field, wanted, body = '']) =>
        (end !== undefined) !== isEnd ||
        (field !== undefined && values.get(field) !== wanted) ||
        body.split(';').every((statement) => act(statement.trim())),
    );
  for (const line of linesOf(await inputOf(call, paths))) {
    for (const key of values.keys()) if (key.startsWith('$')) values.delete(key);
    for (const [index, field] of [line, ...line.trim().split(/\s+/)].entries()) values.set(`$${index}`, field);
    if (!applyRules(false)) break;
  }
  applyRules(true);
};

const tr: Program = async (call) => {
  const { has, words } = optionsOf(call, 'd');
  const [from = '', to = ''] = words.map((word) => unescaped(word).toString());
  const text = (await call.stdin.all()).toString();
  call.stdout(
    text.replace(/./gs, (one) => (from.includes(one) ? (has('d') ? '' : (to[from.indexOf(one)] ?? '')) : one)),
  );
};

const date: Program = ({ args: [format = ''], stdout }) => {
  const now = Date.now();
  if (format === '') return stdout(`${new Date(now).toUTCString()}\n`);
  const minutes = -new Date(now).getTimezoneOffset();
  const zone = String(Math.trunc(Math.abs(minutes) / 60) * 100 + (Math.abs(minutes) % 60)).padStart(4, '0');
  const fields: Readonly<Record<string, string>> = {
    '%s': String(Math.floor(now / 1000)),
    '%N': `${String(now % 1000).padStart(3, '0')}000000`,
    '%z': `${minutes < 0 ? '-' : '+'}${zone}`,
  };
  stdout(`${format.slice(1).replace(/%./g, (field) => fields[field] ?? field)}\n`);
};

export const TEXT_TOOLS: Readonly<Record<string, Program>> = {
  awk,
  cat,
  date,
  grep,
  printf,
  sed,
  tr,
  head: part(true),
  tail: part(false),
  echo: (call) => printLines(call, [call.args.join(' ')]),
  seq: (call) =>
    printLines(
      call,
      Array.from({ length: Number(call.args[0]) }, (_, index) => index + 1),
    ),
  basename: (call) => printLines(call, [posix.basename(call.args[0] ?? '')]),
  dirname: (call) => printLines(call, [posix.dirname(call.args[0] ?? '')]),
  cut: filter('d: f:', (lines, { value }) =>
    lines.map((line) => line.split(value('d') ?? '\t')[Number(value('f')) - 1] ?? ''),
  ),
  uniq: filter('', (lines) => lines.filter((line, index) => line !== lines[index - 1])),
  base64: async (call) => {
    const input = await call.stdin.all();
    if (call.args.includes('-d')) return call.stdout(Buffer.from(input.toString(), 'base64'));
    printLines(call, [input.toString('base64')]);
  },
  sha256sum: async (call) => printLines(call, [`${hash('sha256', await call.stdin.all())}  -`]),
  gzip: async ({ stdin, stdout }) => stdout(gzipSync(await stdin.all(), { level: 1 })),
};
