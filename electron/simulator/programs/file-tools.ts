/** The programs of a simulated machine that look at files or change them. Each has only the options that the agent's scripts use. */
import { posix } from 'node:path';
import type { IFs } from 'memfs';
import { imageBytes, imageIn } from '../machine/disk.ts';
import {
  absolute,
  namesIn,
  onFile,
  optionsOf,
  readFile,
  readImage,
  statOrNull,
  unescaped,
  writeFile,
  type Call,
  type Program,
} from './call.ts';
import { printLines } from './text-tools.ts';

const BLOCK = 4096;
const GIB = 1024 ** 3;
/** The sizes of a machine's own disk, of the system on it, and of an export. */
const DISK_BYTES = 120 * GIB;
const SYSTEM_BYTES = 4 * GIB;
const EXPORT_BYTES = 250 * GIB;
/** The description of an image is shorter. */
const MAX_IMAGE_BYTES = 65_536;

/** The length of a file and the bytes that it takes, which differ for an image. */
function sizesOf(files: IFs, path: string): { size: number; allocated: number } {
  const stats = files.statSync(path);
  if (!stats.isFile() || stats.size > MAX_IMAGE_BYTES) return { size: stats.size, allocated: stats.size };
  const { allocated, format, size } = imageIn(files.readFileSync(path) as Buffer);
  return { size: format === 'raw' ? size : allocated, allocated };
}

function usedBelow(files: IFs, path: string): number {
  const stats = files.lstatSync(path, { throwIfNoEntry: false });
  if (stats?.isDirectory() !== true) return stats?.isFile() === true ? sizesOf(files, path).allocated : 0;
  return (files.readdirSync(path) as string[]).reduce((sum, name) => sum + usedBelow(files, posix.join(path, name)), 0);
}

/** The fields of `stat --file-system`. */
function spaceFields(call: Call, path: string): Record<string, string | number> {
  const isOwn = call.computer.disk.mountOf(absolute(call, path)) === null;
  const used = onFile(call, path, (files, own) => {
    files.statSync(own);
    return isOwn ? SYSTEM_BYTES + usedBelow(files, '/var/lib/vz') + usedBelow(files, '/srv') : usedBelow(files, '/');
  });
  const blocks = (isOwn ? DISK_BYTES : EXPORT_BYTES) / BLOCK;
  const free = Math.max(0, blocks - Math.ceil(used / BLOCK));
  return { S: BLOCK, b: blocks, f: free, a: free, c: blocks, d: free };
}

function fileFields(call: Call, path: string, followsLink: boolean): Record<string, string | number> {
  const device = call.computer.disk.mountOf(absolute(call, path))?.at.length ?? 1;
  return onFile(call, path, (files, own) => {
    const stats = followsLink ? files.statSync(own) : files.lstatSync(own);
    const { allocated, size } = stats.isFile() ? sizesOf(files, own) : { allocated: 0, size: 0 };
    const f = stats.mode.toString(16);
    const s = size;
    const b = Math.ceil(allocated / 512);
    const seconds = stats.mtimeMs / 1000;
    const y = stats.isDirectory() ? 'd' : stats.isFile() ? 'f' : 'l';
    return {
      f,
      s,
      b,
      B: 512,
      u: 0,
      g: 0,
      d: device,
      y,
      Y: Math.floor(seconds),
      '.9Y': seconds.toFixed(9),
      'T@': seconds,
    };
  });
}

const filledIn = (format: string, fields: Readonly<Record<string, string | number>>): string =>
  format.replace(/%(\.9Y|T@|.)/g, (all, name: string) => String(fields[name] ?? all));

const stat: Program = (call) => {
  const { has, value, words } = optionsOf(call, 'c: f L');
  const fieldsOf = (path: string) => (has('f') ? spaceFields(call, path) : fileFields(call, path, has('L')));
  // To stat(1) %y is the time of the last write, and to find(1) the type.
  printLines(
    call,
    words.map((path) => filledIn((value('c') ?? path).replace('%y', '%.9Y'), fieldsOf(path))),
  );
};

type Test = (path: string) => boolean | Promise<boolean>;

const find: Program = async (call) => {
  const left = call.args.filter((word) => !['-L', '-H', '-ignore_readdir_race'].includes(word));
  const next = (): string => left.shift() ?? '';
  const root = next();
  const depths = { '-mindepth': 0, '-maxdepth': Infinity };
  const primary = (): Test => {
    const word = next();
    if (word === '(') return [either(), next()][0] as Test;
    if (word === '-true') return () => true;
    if (word === '-empty') return (path) => isFolder(path) && namesIn(call, path).length === 0;
    if (word === '!') {
      const test = primary();
      return async (path) => !(await test(path));
    }
    if (word === '-exec') {
      const command = left.splice(0, left.indexOf(';') + 1).slice(0, -1);
      return async (path) =>
        (await call.run({ ...call, args: command.map((one) => (one === '{}' ? path : one)) })) === 0;
    }
    const value = next();
    if (word === '-type') return (path) => fileFields(call, path, true)['y'] === value;
    if (word === '-name')
      return (path) => new RegExp(`^${RegExp.escape(value).replaceAll('\\*', '.*')}$`).test(posix.basename(path));
    if (word === '-mindepth' || word === '-maxdepth') depths[word] = Number(value);
    else if (word !== '-printf') throw new Error(`the simulated program lacks the option ${word}`);
    return (path) => {
      const names = { f: posix.basename(path), P: path.slice(root.length + 1) };
      if (word === '-printf')
        call.stdout(filledIn(unescaped(value).toString(), { ...fileFields(call, path, true), ...names }));
      return true;
    };
  };
  const both = (): Test => {
    const first = primary();
    if (left.length === 0 || left[0] === ')' || left[0] === '-o') return first;
    const second = both();
    return async (path) => (await first(path)) && second(path);
  };
  const either = (): Test => {
    const first = both();
    if (left[0] !== '-o') return first;
    next();
    const second = either();
    return async (path) => (await first(path)) || second(path);
  };
  const isFolder = (path: string): boolean => fileFields(call, path, true)['y'] === 'd';
  const test = either();
  const walk = async (path: string, depth: number): Promise<void> => {
    if (depth > 0 && statOrNull(call, path) === null) return;
    if (depth >= depths['-mindepth']) await test(path);
    if (depth < depths['-maxdepth'] && isFolder(path))
      for (const name of namesIn(call, path)) await walk(`${path}/${name}`, depth + 1);
  };
  await walk(root, 0);
};

function holds(call: Call, words: readonly string[]): boolean {
  const [first = '', second = '', third = ''] = words;
  if (words.length === 3) {
    const difference = Number(first) - Number(third);
    const compared: Readonly<Record<string, boolean>> = {
      '=': first === third,
      '!=': first !== third,
      '-eq': difference === 0,
      '-ne': difference !== 0,
      '-gt': difference > 0,
      '-ge': difference >= 0,
      '-lt': difference < 0,
      '-le': difference <= 0,
    };
    if (compared[second] !== undefined) return compared[second];
  }
  if (words.length < 2) return first !== '';
  if (first === '!') return !holds(call, words.slice(1));
  if (first === '-z' || first === '-n') return (second === '') === (first === '-z');
  if (words.length > 2 || !/^-[bdefLrsSwx]$/.test(first))
    throw new Error(`the simulated program cannot test ${words.join(' ')}`);
  const stats = second === '' ? null : statOrNull(call, second, first !== '-L');
  if (stats === null || first === '-b' || first === '-S') return false;
  return (
    { '-d': stats.isDirectory(), '-f': stats.isFile(), '-L': stats.isSymbolicLink(), '-s': stats.size > 0 }[first] ??
    true
  );
}

/** A program that does the same to each of the files that it is given. */
const forEach =
  (known: string, work: (files: IFs, path: string, options: ReturnType<typeof optionsOf>) => unknown): Program =>
  (call) => {
    const options = optionsOf(call, known);
    for (const path of options.words) onFile(call, path, (files, own) => work(files, own, options));
  };

const copy: Program = (call) => {
  const [from = '', to = ''] = optionsOf(call, 'sparse:').words;
  writeFile(call, to, readFile(call, from));
};

const move: Program = (call) => {
  const [from = '', to = ''] = optionsOf(call, 'f T').words;
  onFile(call, from, (files, own) => onFile(call, to, (_same, target) => files.renameSync(own, target)));
};

const dd: Program = (call) => {
  const value = (name: string): string =>
    call.args.find((one) => one.startsWith(`${name}=`))?.replace(/^\w+=/, '') ?? '';
  if (value('if') !== '/dev/zero') throw new Error('the simulated program writes only zeros');
  writeFile(call, value('of'), Buffer.alloc(Number(value('bs')) * Number(value('count'))));
};

export const FILE_TOOLS: Readonly<Record<string, Program>> = {
  dd,
  find,
  stat,
  cp: copy,
  mv: move,
  test: (call) => holds(call, call.args),
  '[': (call) => holds(call, call.args.slice(0, -1)),
  ls: (call) =>
    printLines(
      call,
      call.args.flatMap((folder) => (statOrNull(call, folder) === null ? [] : namesIn(call, folder))),
    ),
  // It prints a number of eight bytes.
  od: (call) => {
    const { value, words } = optionsOf(call, 'A: j: N: t: endian:');
    const bytes = readFile(call, words[0] ?? '');
    const at = Number(value('j'));
    if (bytes.length >= at + 8) printLines(call, [` ${bytes.readBigUInt64BE(at)}`]);
  },
  df: (call) => {
    const lines = optionsOf(call, 'h').words.map((path) => {
      const { a, b } = spaceFields(call, statOrNull(call, path) === null ? '/' : path);
      const [size, free] = [b, a].map((blocks) => `${Math.round((Number(blocks) * BLOCK) / GIB)}G`);
      return `${size}\t${free}\t${path}`;
    });
    printLines(call, ['Size\tAvail\tFile', ...lines]);
  },
  readlink: (call) =>
    printLines(
      call,
      optionsOf(call, 'f').words.map((path) => onFile(call, path, (files, own) => files.realpathSync(own).toString())),
    ),
  // The storages of a simulated machine have no links.
  realpath: (call) =>
    call.stdout(
      optionsOf(call, 'm z')
        .words.map((path) => `${absolute(call, path)}\0`)
        .join(''),
    ),
  mkdir: forEach('p m:', (files, path, { has }) => files.mkdirSync(path, { recursive: has('p') })),
  rm: forEach('f r one-file-system', (files, path, { has }) =>
    files.rmSync(path, { recursive: has('r'), force: has('f') }),
  ),
  // After a rename onto a file, memfs counts one entry too many, and its rmdir would refuse the empty folder.
  rmdir: forEach(
    'ignore-fail-on-non-empty',
    (files, path) => files.readdirSync(path).length > 0 || files.rmSync(path, { recursive: true }),
  ),
  touch: forEach('', (files, path) => files.appendFileSync(path, '')),
  sync: forEach('file-system', (files, path) => files.statSync(path)),
  truncate: (call) => {
    const { value, words } = optionsOf(call, 'c s:');
    for (const path of words) writeFile(call, path, imageBytes({ ...readImage(call, path), size: Number(value('s')) }));
  },
  // Root is the only account, and may read and write every file. memfs would hold it to the permissions.
  chmod: (call) => statOrNull(call, call.args.at(-1) ?? '') !== null,
  chown: (call) => statOrNull(call, call.args.at(-1) ?? '') !== null,
};
