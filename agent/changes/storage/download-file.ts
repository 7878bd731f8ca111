/** Downloads one file into a storage. It gets its name only when it is whole and has its checksum; nothing else stays behind. */
import { createHash, randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { folderOf, type FolderStorage } from '../../core/guests/conf/storage-conf.ts';
import { inUnits, Progress } from '../../guests/migration/progress.ts';
import { ANSWERS_WITHIN_MS, onStorage, silent, spaceOf } from '../../guests/storages/limited-script.ts';
import { EXISTS, receiveScript, RESERVE } from '../../core/guests/storages/receive-script.ts';
import { monotonicMs } from '../../os/monotonic.ts';
import { DISK_JOB_MS, failureOf, runProgram, startProgram } from '../../os/run-program.ts';
import { within, withinOr } from '../../os/wait.ts';
import { throwIfCancelled, type Say } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { bodyOf, httpGet, shownUrl, type HttpSettings } from './http-get.ts';

/** The number of hexadecimal digits of each. */
export const ALGORITHMS = { md5: 32, sha1: 40, sha224: 56, sha256: 64, sha384: 96, sha512: 128 } as const;
export const DOWNLOAD_CONTENT = ['import', 'iso', 'vztmpl'] as const;

export interface Checksum {
  readonly algorithm: keyof typeof ALGORITHMS;
  readonly sum: string;
}

export interface WantedFile {
  readonly url: URL;
  readonly content: (typeof DOWNLOAD_CONTENT)[number];
  readonly filename: string;
  readonly checksum: Checksum | null;
}

export interface Downloaded {
  readonly volid: string;
  readonly path: string;
}

/** Rejects with a sentence. */
export async function downloadFile(
  storage: FolderStorage,
  wanted: WantedFile,
  settings: HttpSettings,
  say: Say,
): Promise<Downloaded> {
  const { checksum, content, filename, url } = wanted;
  const { id } = storage;
  const folder = folderOf(storage, content);
  const done = { volid: `${id}:${content}/${filename}`, path: `${folder}/${filename}` };
  if ((await onStorage(id, '[ ! -e "$1" ] || echo 1', [done.path], ANSWERS_WITHIN_MS)) !== '') {
    const options = { signal: settings.signal, timeoutMs: DISK_JOB_MS };
    const found = checksum === null ? '' : await runProgram(`${checksum.algorithm}sum`, [done.path], options);
    if (checksum === null || !found.startsWith(checksum.sum)) throw new Error(taken(done.path));
    say(`${done.path} already exists, and its checksum matches`);
    return done;
  }
  const { free } = await spaceOf(id, folder);
  say(`downloading ${shownUrl(url)} to ${done.path}`);
  const response = await httpGet(url, settings, checksum !== null);
  try {
    await store(response, { ...wanted, id, folder, free }, settings, say);
  } finally {
    response.destroy();
  }
  return done;
}

const taken = (path: string): string =>
  `refusing to override existing file '${path}': remove it, or choose another file name`;

interface Placed extends WantedFile {
  readonly id: string;
  readonly folder: string;
  readonly free: number;
}

async function store(response: IncomingMessage, file: Placed, settings: HttpSettings, say: Say): Promise<void> {
  const { checksum, filename, folder, free, id } = file;
  const { signal, silenceMs } = settings;
  const total = Number(response.headers['content-length'] ?? 0);
  const needRoom = (bytes: number): void => {
    if (bytes + RESERVE <= free) return;
    throw new Error(
      `no space left on the storage ${id}: the file needs ${total > 0 ? '' : 'at least '}${inUnits(bytes)}, and ` +
        `${inUnits(free)} are free, of which ${inUnits(RESERVE)} are reserved for guests`,
    );
  };
  needRoom(total);

  // The script sees the same end of input whether this process is done or killed. So a seal follows a good file.
  const seal = randomBytes(16).toString('hex');
  const part = `.${seal}.part`;
  const isSealed = `tail -c ${seal.length} ${part} | grep -qax ${seal} && truncate -s -${seal.length} ${part}`;
  const script = receiveScript(folder, filename, part, isSealed);
  const { child, ended } = startProgram('sh', ['-c', script], { timeoutMs: DISK_JOB_MS, detached: true });
  const stored = async (): Promise<void> => {
    const end = await ended;
    if (end.code === EXISTS) throw new Error(taken(`${folder}/${filename}`));
    if (end.code !== 0) throw failureOf(`the file cannot be written to the storage ${id}`, end);
  };
  const write = async (data: Buffer | string): Promise<void> => {
    const writing = new Promise<Error | null | undefined>((resolve) => child.stdin.write(data, resolve));
    if ((await within(writing, silenceMs, silent(id, silenceMs))) instanceof Error) await stored();
  };

  const hash = createHash(checksum?.algorithm ?? 'sha256');
  const progress = new Progress(monotonicMs());
  let size = 0;
  try {
    for await (const chunk of chunksOf(response, settings)) {
      needRoom((size += chunk.length));
      hash.update(chunk);
      await write(chunk);
      const line = total > 0 ? progress.line(size, total, monotonicMs()) : progress.openLine(size, monotonicMs());
      if (line !== null) say(line);
    }
    if (size === 0) throw new Error('the server sent an empty file');
    const sum = hash.digest('hex');
    if (checksum !== null && sum !== checksum.sum)
      throw new Error(`checksum mismatch: got '${sum}' != expect '${checksum.sum}'. Nothing was stored`);
    throwIfCancelled(signal);
    await write(seal);
    child.stdin.end();
    await stored();
    say(checksum === null ? `no checksum was given; the SHA-256 checksum of the file is ${sum}` : 'checksum verified');
  } finally {
    child.stdin.destroy();
    await withinOr(ended, ANSWERS_WITHIN_MS, null);
  }
}

async function* chunksOf(response: IncomingMessage, settings: HttpSettings): AsyncGenerator<Buffer> {
  let size = 0;
  try {
    for await (const chunk of bodyOf(response, settings)) {
      size += chunk.length;
      yield chunk;
    }
  } catch (error) {
    throwIfCancelled(settings.signal);
    const toolError = messageOf(error);
    const why = toolError === 'aborted' ? 'closed by the server' : toolError;
    throw new Error(`the connection broke after ${inUnits(size)}: ${why}. Nothing was stored`, { cause: error });
  }
}
