/**
 * The calls of node:fs for paths on a storage, and for paths that a person names. Each runs in a child process with a time limit
 * (limited-script.ts says why), and rejects with a sentence. A lint rule keeps the code for guests from using node:fs on such paths.
 */
import { constants } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { readScript } from '../../os/read-script.ts';
import { DISK_JOB_MS, failureOf, startProgram } from '../../os/run-program.ts';
import { runLimited, spaceAt } from './limited-script.ts';

/** A busy server must not fail an operation. */
const CALL_MS = 30_000;

const on = (path: string, script: string, args: readonly string[] = [], input = ''): Promise<string> =>
  runLimited(path, script, [path, ...args], CALL_MS, input);

/**
 * `look FLAGS PATH` prints nothing for a path that does not exist. Any other failure is an error, and never a "no".
 * NFS caches that a name is missing although another node has made it since (nfs(5), "Directory entry caching"). Linux 7.2 with a
 * directory delegation did so for minutes. A listing of the folder above renews that cache.
 */
export const LOOK = `${readScript('look.sh', import.meta.url)}\n`;

export interface FileFacts {
  readonly kind: 'file' | 'folder' | 'link' | 'other';
  readonly size: number;
  /** Bytes that it takes on the disk. */
  readonly allocated: number;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly device: string;
  /** The time of the last write, for comparing. */
  readonly written: string;
}

const KINDS = new Map<number, FileFacts['kind']>([
  [constants.S_IFREG, 'file'],
  [constants.S_IFDIR, 'folder'],
  [constants.S_IFLNK, 'link'],
]);

/** Null when nothing has this path. */
export async function findFile(path: string, { followsLink = true } = {}): Promise<FileFacts | null> {
  const said = await on(path, `${LOOK}look ${followsLink ? '-L' : ''} -c '%f %s %b %B %u %g %d %.9Y' -- "$1"`);
  if (said === '') return null;
  const [hex = '', size, blocks, unit, uid, gid, device = '', written = ''] = said.trim().split(' ');
  const mode = Number.parseInt(hex, 16);
  return {
    kind: KINDS.get(mode & constants.S_IFMT) ?? 'other',
    size: Number(size),
    allocated: Number(blocks) * Number(unit),
    mode: mode & 0o7777,
    uid: Number(uid),
    gid: Number(gid),
    device,
    written,
  };
}

/** Rejects when nothing has this path. */
export async function factsOf(path: string, options: { readonly followsLink?: boolean } = {}): Promise<FileFacts> {
  const facts = await findFile(path, options);
  if (facts === null) throw new Error(`${path} does not exist`);
  return facts;
}

export const exists = async (path: string): Promise<boolean> => (await findFile(path)) !== null;

/** Those of the paths that exist. */
export async function existing(paths: readonly string[]): Promise<string[]> {
  const found = await Promise.all(paths.map(exists));
  return paths.filter((_, index) => found[index]);
}

/** Those of the paths that do not exist. It takes one process, however many they are. `what` has them, such as a storage. */
export async function listMissing(what: string, paths: readonly string[]): Promise<string[]> {
  const script = `${LOOK}for path; do
  [ -e "$path" ] || { facts=$(look -L -c %f -- "$path") || exit; [ -n "$facts" ]; } || printf '%s\\0' "$path"
done`;
  return (await runLimited(what, script, paths, CALL_MS)).split('\0').slice(0, -1);
}

/** The paths without links, in the same order. They need not exist. */
export async function realPaths(paths: readonly string[]): Promise<string[]> {
  if (paths.length === 0) return [];
  const what = paths.length === 1 ? paths.join() : 'the disk directory';
  const said = await runLimited(what, 'xargs -0 realpath -z -m --', [], CALL_MS, paths.join('\0'));
  return said.split('\0').slice(0, -1);
}

export const realPath = async (path: string): Promise<string> => (await realPaths([path]))[0] ?? path;

/** None when the folder does not exist. */
export async function namesInFolder(folder: string): Promise<string[]> {
  const list = `find -H "$1" -mindepth 1 -maxdepth 1 -printf '%f\\0'`;
  const said = await on(folder, `${LOOK}found=$(look -L -c x -- "$1") || exit; [ -z "$found" ] || ${list}`);
  return said.split('\0').slice(0, -1);
}

export const freeBytes = async (path: string): Promise<number> => (await spaceAt(path, CALL_MS)).free;

const octal = (mode: number): string => mode.toString(8).padStart(5, '0');

/** Makes the folders above it too. `mode`: of the last one, if it is made. */
// shellcheck allow SC2174: The mode is meant for the last folder only.
export const ensureFolder = async (path: string, mode = 0o755): Promise<void> =>
  void (await on(path, 'mkdir -p -m "$2" -- "$1"', [mode.toString(8)]));

/** Makes an empty file or folder. Resolves to false when something has the path. */
export async function createNew(path: string, kind: 'file' | 'folder', mode: number): Promise<boolean> {
  // The shell opens with O_EXCL under "set -C".
  const make = kind === 'file' ? '(umask "$2"; set -C; : > "$1")' : '(umask "$2"; mkdir -- "$1")';
  const script = `said=$( ${make} 2>&1) && { echo made; exit; }
case $said in *'File exists'* | *'cannot overwrite existing'*) ;; *) echo "$said" >&2; exit 1 ;; esac`;
  return (await on(path, script, [(0o777 & ~mode).toString(8)])) !== '';
}

/** `mode`: of a file that is made. */
export const writeText = async (path: string, text: string, mode = 0o644): Promise<void> =>
  void (await on(path, 'umask "$2"; cat > "$1"', [(0o777 & ~mode).toString(8)], text));

/** At most `count` bytes. */
export const firstBytes = async (path: string, count: number): Promise<Buffer> =>
  Buffer.from(await on(path, 'head -c 0 -- "$1" && head -c "$2" -- "$1" | base64', [String(count)]), 'base64');

/** The target keeps its permissions. */
export const copyInto = async (from: string, to: string): Promise<void> =>
  void (await on(to, 'cp -- "$2" "$1"', [from]));

/** Within one file system. Resolves when a power cut keeps the new name. */
export const renameFile = async (from: string, to: string): Promise<void> =>
  void (await on(from, 'mv -fT -- "$1" "$2" && sync -- "${2%/*}/"', [to]));

export const setMode = async (path: string, mode: number): Promise<void> =>
  void (await on(path, 'chmod "$2" -- "$1"', [octal(mode)]));

export const setOwner = async (path: string, uid: number, gid: number, { followsLink = true } = {}): Promise<void> =>
  void (await on(path, `chown ${followsLink ? '' : '-h'} "$2" -- "$1"`, [`+${uid}:+${gid}`]));

export const setSize = async (path: string, bytes: number): Promise<void> =>
  void (await on(path, 'truncate -c -s "$2" -- "$1"', [String(bytes)]));

/** For drafts. Volumes and backups are deleted by deletion/delete.ts alone. */
export const removeFile = async (path: string): Promise<void> => void (await on(path, 'rm -f -- "$1"'));

export const removeIfEmpty = async (folder: string): Promise<void> =>
  void (await on(folder, '[ ! -d "$1" ] || [ -L "$1" ] || rmdir --ignore-fail-on-non-empty -- "$1"'));

/** What a program prints. The program ends with the stream, and its failure is the stream's. */
export async function* printedBy(program: string, args: readonly string[], input = ''): AsyncGenerator<Buffer> {
  const { child, ended } = startProgram(program, args, { input, timeoutMs: DISK_JOB_MS });
  try {
    yield* child.stdout as AsyncIterable<Buffer>;
    const end = await ended;
    if (end.code !== 0) throw failureOf(program, { ...end, stderr: end.stderr.replaceAll(`${program}: `, '') });
  } finally {
    child.kill('SIGKILL');
  }
}

export const readStream = (path: string): Readable =>
  Readable.from(printedBy('cat', ['--', path]), { objectMode: false });

/** Writes a new file that only its owner and group read. */
export async function writeStream(path: string, data: Readable, signal: AbortSignal): Promise<void> {
  const script = 'umask 027; set -C; exec cat > "$1"';
  const { child, ended } = startProgram('sh', ['-c', script, 'sh', path], { signal, timeoutMs: DISK_JOB_MS });
  child.stdout.resume();
  const [fed, written] = await Promise.allSettled([pipeline(data, child.stdin, { signal }), ended]);
  if (written.status === 'rejected') throw written.reason;
  // A full disk shows as a broken pipe on this side.
  if (written.value.code !== 0) throw failureOf(path, written.value);
  if (fed.status === 'rejected') throw fed.reason;
}
