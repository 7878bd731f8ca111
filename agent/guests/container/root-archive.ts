/** Packs and unpacks the files of a container with tar, in the form that Proxmox VE writes and reads. */
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { DISK_JOB_MS, failureOf, outputOf, startProgram, type Started } from '../../os/run-program.ts';
import type { IdMap } from '../../core/guests/conf/id-map.ts';
import { factsOf } from '../storages/storage-files.ts';
import { allowIds } from './subordinate-ids.ts';

/** Options that keep owners as numbers, and all attributes of the files. */
const WHOLE = [
  '--numeric-owner',
  '--acls',
  '--xattrs',
  '--xattrs-include=user.*',
  '--xattrs-include=security.capability',
  '--warning=no-file-ignored',
  '--warning=no-xattr-write',
];

/** Runs tar so that the container's root is user 0 in the archive, whichever user that is on the node. */
const asContainer = (idMap: IdMap, line: readonly string[]): [string, ...string[]] => {
  allowIds(idMap);
  const map = idMap.flatMap(({ count, inside, kind, outside }) => ['-m', `${kind}:${inside}:${outside}:${count}`]);
  return [...(map.length > 0 ? ['lxc-usernsexec', ...map, '--'] : []), ...line] as [string, ...string[]];
};

/**
 * Exit code of tar --create when files changed while they were read, as those of a running container do (GNU tar, "Return
 * Value").
 */
const FILES_CHANGED = 1;

/**
 * `cwd`: the folder in which tar starts, because the root of an unprivileged container may not enter the folders above it.
 */
function start(line: readonly [string, ...string[]], cwd: string, signal: AbortSignal, mostCode = 0): Running {
  // Node waits for the chdir(2) of its own option cwd, also on a dead mount.
  const started = startProgram('env', [`--chdir=${cwd}`, ...line], { signal, timeoutMs: DISK_JOB_MS });
  const ended = started.ended.then((end) => {
    if (end.code === null || end.code > mostCode) throw failureOf('tar', { ...end, stderr: lastLine(end.stderr) });
  });
  return { child: started.child, ended };
}

interface Running {
  readonly child: Started['child'];
  readonly ended: Promise<void>;
}

const lastLine = (text: string): string =>
  text
    .trim()
    .split('\n')
    .filter((line) => !line.includes('Exiting with failure status'))
    .at(-1)
    ?.replace(/^tar: /, '') ?? '';

/** Unpacks into an empty root. Devices belong to the node that runs the container. */
export async function unpackRoot(archive: Readable, root: string, idMap: IdMap, signal: AbortSignal): Promise<void> {
  const line = ['tar', 'xpf', '-', ...WHOLE, '--anchored', '--exclude=./dev/*', '--exclude=./etc/vzdump'];
  const { child, ended } = start(asContainer(idMap, line), root, signal);
  // tar may stop reading early, at the end of the archive or because of an error. Its own error says more than that of the
  // pipe.
  const fed = pipeline(archive, child.stdin).then(
    () => null,
    (error: NodeJS.ErrnoException) => {
      // Node closes the pipe when tar has ended, unless a write has met the broken pipe first.
      const isClosed = error.code === 'ERR_STREAM_PREMATURE_CLOSE' && child.exitCode !== null;
      return isClosed || error.code === 'EPIPE' ? null : error;
    },
  );
  await ended;
  const failure = await fed;
  if (failure !== null) throw failure;
}

/** Reads one small file out of an archive. Null when it has none of this name. */
export async function readFromArchive(archive: Readable, name: string): Promise<string | null> {
  const tar = startProgram('tar', ['xOf', '-', '--occurrence=1', name], { timeoutMs: DISK_JOB_MS });
  const fed = pipeline(archive, tar.child.stdin).catch(() => undefined);
  const { bytes, code } = await outputOf(tar);
  archive.destroy();
  await fed;
  return code === 0 ? bytes.toString('utf8') : null;
}

export interface PackRequest {
  /**
   * Files for the archive that the container itself does not have, by their names: ./etc/vzdump/pct.conf. Proxmox VE expects
   * them first.
   */
  readonly about: ReadonlyMap<string, string>;
  /** The container's files. */
  readonly root: string;
  /** Mount points, such as /srv, whose contents go into the archive (`included`) or stay out (`excluded`). */
  readonly included: readonly string[];
  readonly excluded: readonly string[];
  readonly idMap: IdMap;
  /** Patterns of other files that stay out. One that begins with a slash begins at the root. */
  readonly excludedPaths: readonly string[];
}

/** The archive. It ends with an error when tar failed. */
export async function* packRoot(request: PackRequest, signal: AbortSignal): AsyncGenerator<Buffer> {
  for (const [name, text] of request.about) yield* tarEntry(name, Buffer.from(text));
  const { excluded, included, idMap, root } = request;
  // tar visits folders on the file system of the root by itself, so only the others are named.
  const [own, ...devices] = await Promise.all(['/', ...included].map((at) => factsOf(join(root, at))));
  const others = included.filter((_, index) => devices[index]?.device !== own?.device);
  const line = [
    'tar',
    'cpf',
    '-',
    ...WHOLE,
    '--sparse',
    '--one-file-system',
    '--warning=no-file-changed',
    '--warning=no-file-removed',
    '--no-anchored',
    '--exclude=lost+found',
    '--anchored',
    ...excluded.map((at) => `--exclude=.${globOf(at)}/?*`),
    ...request.excludedPaths.flatMap((path) =>
      path.startsWith('/') ? [`--exclude=.${path}`] : ['--no-anchored', `--exclude=${path}`, '--anchored'],
    ),
    '--exclude=./tmp/?*',
    '--exclude=./var/tmp/?*',
    '--exclude=./var/run/?*.pid',
    './',
    ...others.map((at) => `.${at}`),
  ];
  const { child, ended } = start(asContainer(idMap, line), root, signal, FILES_CHANGED);
  ended.catch(() => undefined);
  child.stdin.end();
  yield* child.stdout as AsyncIterable<Buffer>;
  await ended;
}

const globOf = (path: string): string => path.replace(/[*?[\]\\]/g, '\\$&');

/** A file of root in the form of POSIX (ustar). */
function* tarEntry(name: string, data: Buffer): Generator<Buffer> {
  const header = Buffer.alloc(512);
  const octal = (value: number, at: number, length: number): void =>
    void header.write(`${value.toString(8).padStart(length - 1, '0')}\0`, at, 'latin1');
  header.write(name, 'latin1');
  octal(0o644, 100, 8);
  octal(0, 108, 8);
  octal(0, 116, 8);
  octal(data.length, 124, 12);
  octal(Math.floor(Date.now() / 1000), 136, 12);
  header.write('        0', 148, 'latin1');
  header.write('ustar\x0000', 257, 'latin1');
  octal(
    header.reduce((sum, byte) => sum + byte, 0),
    148,
    7,
  );
  yield header;
  yield data;
  yield Buffer.alloc((512 - (data.length % 512)) % 512);
}
