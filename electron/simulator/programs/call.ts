/** A program of a simulated machine gets its arguments, its streams and the machine's files from here. */
import { posix } from 'node:path';
import { parseArgs } from 'node:util';
import type { IFs } from 'memfs';
import { messageOf } from '../../../agent/core/result.ts';
import { imageIn, type Image } from '../machine/disk.ts';
import type { ProcessContext } from '../machine/place.ts';

export type Write = (data: string | Buffer) => void;

export interface Call extends ProcessContext {
  readonly args: readonly string[];
  readonly stdin: Pipe;
  readonly stdout: Write;
  readonly stderr: Write;
  readonly env: Readonly<Record<string, string>>;
  readonly cwd: string;
  readonly umask: number;
  /** Runs the program that the first of `args` names, and resolves to its exit code. */
  run(call: Call): Promise<number>;
}

/** Returns its exit code, or whether it has succeeded; nothing stands for success. An exception is printed, and stands for the code 1. */
export type Program = (call: Call) => Ending | Promise<Ending>;
export type Ending = number | boolean | void;

export const codeOf = (ending: Ending): number => (typeof ending === 'number' ? ending : Number(ending === false));

export class Pipe {
  readonly #chunks: Buffer[] = [];
  #isEnded = false;
  #changed: PromiseWithResolvers<void> | null = null;

  static of(data: string | Buffer): Pipe {
    const pipe = new Pipe();
    pipe.write(data);
    pipe.end();
    return pipe;
  }

  readonly write: Write = (data) => {
    if (data.length > 0) this.#chunks.push(Buffer.from(data));
    this.#changed?.resolve();
  };

  readonly end = (): void => {
    this.#isEnded = true;
    this.#changed?.resolve();
  };

  /** Resolves to null at the end. */
  async read(): Promise<Buffer | null> {
    while (this.#chunks.length === 0 && !this.#isEnded) await (this.#changed = Promise.withResolvers()).promise;
    return this.#chunks.shift() ?? null;
  }

  async copyTo(write: (chunk: Buffer) => unknown): Promise<void> {
    for (let chunk = await this.read(); chunk !== null; chunk = await this.read()) write(chunk);
  }

  async all(): Promise<Buffer> {
    const chunks: Buffer[] = [];
    await this.copyTo((chunk) => chunks.push(chunk));
    return Buffer.concat(chunks);
  }

  /** Reads one line, and leaves the rest for the next program. Resolves to null when the input ends before the line does. */
  async line(): Promise<string | null> {
    for (let had = Buffer.alloc(0); ;) {
      const chunk = await this.read();
      if (chunk === null) return null;
      had = Buffer.concat([had, chunk]);
      const end = had.indexOf('\n');
      if (end < 0) continue;
      if (end + 1 < had.length) this.#chunks.unshift(had.subarray(end + 1));
      return had.toString('utf8', 0, end);
    }
  }
}

/**
 * Reads options. `known` has their names, separated by spaces, with a colon after each that takes a value. Any other one is refused, so
 * that a new option in a script of the agent is never dropped.
 */
export function optionsOf({ args }: Pick<Call, 'args'>, known: string) {
  const types = known
    .split(' ')
    .map((name) => [name.replace(':', ''), { type: name.endsWith(':') ? 'string' : 'boolean' }]);
  const options = Object.fromEntries(types) as Record<string, { type: 'string' | 'boolean' }>;
  const { positionals, values } = parseArgs({ args: [...args], options, strict: false });
  const unknown = Object.keys(values).find((name) => !(name in options));
  if (unknown !== undefined) throw new Error(`the simulated program lacks the option ${unknown}`);
  return {
    words: positionals,
    has: (name: string): boolean => name in values,
    value: (name: string): string | undefined => (name in values ? String(values[name]) : undefined),
  };
}

type Where = Pick<Call, 'computer' | 'cwd' | 'process'>;

export const absolute = ({ cwd, process }: Where, path: string): string =>
  posix.resolve(cwd, path).replace(/^\/proc\/self(?=\/stat$)/, `/proc/${process.pid}`);

/** Does something with a file, on the file system that has it. */
export const onFile = <T>(call: Where, path: string, work: (files: IFs, path: string) => T): T =>
  work(...call.computer.disk.locate(absolute(call, path)));

export const readFile = (call: Where, path: string): Buffer =>
  onFile(call, path, (files, own) => files.readFileSync(own) as Buffer);

export const writeFile = (call: Where, path: string, data: string | Buffer): void =>
  onFile(call, path, (files, own) => files.writeFileSync(own, data));

export const namesIn = (call: Where, folder: string): string[] =>
  onFile(call, folder, (files, own) => files.readdirSync(own) as string[]).sort();

export const readImage = (call: Where, path: string): Image => imageIn(readFile(call, path));

/** Null for a path that does not exist, or cannot be looked at. */
export function statOrNull(call: Where, path: string, followsLink = true) {
  try {
    return onFile(call, path, (files, own) => (followsLink ? files.statSync(own) : files.lstatSync(own)));
  } catch {
    return null;
  }
}

/** The agent's scripts look for these words of strerror(3). */
const REASONS: Readonly<Record<string, string>> = {
  EACCES: 'Permission denied',
  EEXIST: 'File exists',
  EIO: 'Input/output error',
  EISDIR: 'Is a directory',
  ENOENT: 'No such file or directory',
  ENOTDIR: 'Not a directory',
  ENOTEMPTY: 'Directory not empty',
};

export function reasonOf(error: unknown): string {
  const { code = '', path } = error as NodeJS.ErrnoException;
  const reason = REASONS[code];
  return reason === undefined ? messageOf(error) : `${path === undefined ? '' : `${path}: `}${reason}`;
}

/** Turns a regular expression of POSIX into the source of one for JavaScript. */
export function regexSource(pattern: string, isExtended: boolean): string {
  const classes: Readonly<Record<string, string>> = { space: '\\s', alnum: 'A-Za-z0-9', alpha: 'A-Za-z', digit: '0-9' };
  return pattern.replace(/\[\^?\]?(?:\[:\w+:\]|[^\]])*\]|\\.|[(){}|+?]/g, (token) => {
    if (token.startsWith('['))
      return token.replaceAll('\\', '\\\\').replace(/\[:(\w+):\]/g, (_, name: string) => classes[name] ?? '');
    // A basic expression has its operators behind a backslash.
    if (isExtended || !/[(){}|+?]$/.test(token)) return token;
    return token.length === 1 ? `\\${token}` : token.slice(1);
  });
}

/** Carries out the escapes of printf(1). A number stands for a byte. */
export function unescaped(text: string): Buffer {
  const letters: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', f: '\f', '\\': '\\' };
  const bytes = Buffer.from(text)
    .toString('latin1')
    .replace(/\\(0[0-7]{0,3}|.)/g, (all, code: string) =>
      code.startsWith('0') ? String.fromCharCode(Number.parseInt(code, 8)) : (letters[code] ?? all),
    );
  return Buffer.from(bytes, 'latin1');
}
