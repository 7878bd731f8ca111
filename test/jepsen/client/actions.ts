/**
 * The clients' actions on a real mount. They use a descriptor of it, so that they never write to the directory below.
 */
import { open, mkdir, readdir, readFile, rename, rmdir, statfs, type FileHandle } from 'node:fs/promises';
import { constants } from 'node:fs';
import { createHash } from 'node:crypto';
import type { Action, Completed, Final, Outcome, GuestLocation, ReadMode } from '../history.ts';
import { begin, codeOf, NotBegun } from './errors.ts';
import { HeldMount, type MountedFolder } from './held-mount.ts';
import { composeFile, composeRecord, parseFile, parseRecords } from './values.ts';

const { O_RDONLY, O_DIRECTORY, O_WRONLY, O_TRUNC, O_CREAT, O_EXCL, O_APPEND } = constants;
const FUSE_MAGIC = 0x65735546;
export const FOLDER = 'jepsen';
const MOUNT = '/etc/pve';

/** After these errors the step was certainly not done. After any other error the outcome is unknown. */
const NOT_DONE = new Set(['EACCES', 'EEXIST', 'ENOENT', 'EAGAIN', 'ENOSPC', 'ENOTEMPTY', 'EFBIG', 'EPERM', 'ESTALE']);

type Done = Pick<Completed, 'type' | 'error' | 'outcome' | 'mount'>;

/** Rejects while the tree is not mounted. */
async function openMount(): Promise<FileHandle> {
  const folder = await open(MOUNT, O_RDONLY | O_DIRECTORY);
  try {
    const { type } = await statfs(`/proc/self/fd/${folder.fd}`);
    if (type !== FUSE_MAGIC) throw new NotBegun('EUNMOUNTED');
    return folder;
  } catch (error) {
    await folder.close();
    throw error;
  }
}

export class Mount {
  readonly #mount = new HeldMount(openMount);

  /** Never rejects. */
  async run(action: Action, length: number): Promise<Done> {
    let mount = 0;
    try {
      const outcome = await this.#mount.use((folder) => {
        mount = folder.number;
        return new Actions(folder).act(action, length);
      });
      return { type: 'ok', mount, ...(outcome !== null && { outcome }) };
    } catch (error) {
      const code = codeOf(error);
      return { type: error instanceof NotBegun || NOT_DONE.has(code) ? 'fail' : 'info', mount, error: code };
    }
  }

  /** A barrier: see README.md. */
  sync(): Promise<void> {
    return this.#mount.use((folder) => new Actions(folder).barrier());
  }
  /** The whole tree, after a barrier. */
  final(node: string): Promise<Final> {
    return this.#mount.use((folder) => new Actions(folder).final(node));
  }
}

/** The actions on one mount. */
class Actions {
  readonly #folder: MountedFolder;

  constructor(folder: MountedFolder) {
    this.#folder = folder;
  }

  #at(path: string): string {
    return this.#folder.at(path);
  }

  act(action: Action, length: number): Promise<Outcome | null> {
    switch (action.f) {
      case 'write':
        return this.#write(action, length);
      case 'read':
        return this.#text(`${FOLDER}/${action.key}`, action.mode).then((text) => ({
          read: text === null ? null : parseFile(text),
        }));
      case 'append':
        return this.#append(this.#at(`${FOLDER}/${action.key}`), composeRecord(action.value, length));
      case 'readRecords':
        return this.#text(`${FOLDER}/${action.key}`, action.mode).then((text) => ({
          records: parseRecords(text ?? ''),
        }));
      case 'create':
        return this.#create(`${FOLDER}/${action.key}`, action.value);
      case 'lock':
        return mkdir(this.#at(`priv/lock/${action.key}`)).then(() => null);
      case 'unlock':
        return rmdir(this.#at(`priv/lock/${action.key}`)).then(() => null);
      case 'move':
        return rename(this.#at(action.from), this.#at(action.to)).then(() => null);
      case 'clone':
        return this.#create(action.to, 'clone');
      case 'locate':
        return this.#text('.vmlist', action.mode).then((text) => ({ places: placesOf(text ?? '') }));
    }
  }

  async #write({ key, value, way }: Extract<Action, { f: 'write' }>, length: number): Promise<null> {
    const text = composeFile(value, length);
    const path = this.#at(`${FOLDER}/${key}`);
    if (way === 'truncate') {
      const file = await begin(open(path, O_WRONLY | O_TRUNC));
      await inPieces(file, text).catch(closing(file));
      // From here on readers must see the whole new contents.
      await file.close();
      return null;
    }
    const beside = this.#at(`${FOLDER}/.${value.replace(/\.\d+$/, '')}`);
    const file = await begin(open(beside, O_WRONLY | O_CREAT | O_TRUNC));
    await begin(inPieces(file, text).catch(closing(file)));
    await begin(file.close());
    await rename(beside, path);
    return null;
  }

  async #append(path: string, record: string): Promise<null> {
    const file = await begin(open(path, O_WRONLY | O_APPEND | O_CREAT));
    await file.write(record).catch(closing(file));
    await file.close().catch(() => undefined);
    return null;
  }

  async #create(path: string, text: string): Promise<Outcome> {
    const file = await open(this.#at(path.startsWith('/') ? path.slice(1) : path), O_WRONLY | O_CREAT | O_EXCL);
    try {
      await file.write(text);
      await file.close();
      return { contents: true };
    } catch {
      await file.close().catch(() => undefined);
      return { contents: false };
    }
  }

  async barrier(): Promise<void> {
    const file = await open(this.#at('.version'), O_RDONLY);
    try {
      await file.sync();
    } finally {
      await file.close().catch(() => undefined);
    }
  }

  /** Null for a missing file. */
  async #text(path: string, mode: ReadMode): Promise<string | null> {
    const at = this.#at(path);
    if (mode === 'local') return readWhole(at);
    for (let tried = 0; ; tried += 1) {
      await this.barrier();
      const text = await readWhole(at);
      if (mode === 'fresh') return text;
      await this.barrier();
      if ((await readWhole(at)) === text) return text;
      if (tried === 5) throw new NotBegun('ECHANGING');
    }
  }

  async final(node: string): Promise<Final> {
    await this.barrier();
    const registers: Record<string, Final['registers'][string]> = {};
    const logs: Record<string, Final['logs'][string]> = {};
    const created: Record<string, string> = {};
    for (const name of await readdir(this.#at(FOLDER))) {
      if (name.startsWith('.')) continue;
      const text = await readFile(this.#at(`${FOLDER}/${name}`), 'utf8');
      if (name.startsWith('r')) registers[name] = parseFile(text);
      else if (name.startsWith('a')) logs[name] = parseRecords(text);
      else created[name] = text;
    }
    const tree: Record<string, string> = {};
    const guests: Record<string, GuestLocation[]> = {};
    for (const path of (await readdir(this.#at(''), { recursive: true })).sort()) {
      const skip = /^(local|qemu-server|lxc|openvz)(\/|$)/.test(path) || /^\.[a-z_]+$/.test(path);
      if (skip) continue;
      tree[path] = await digestOf(this.#at(path));
      const guest = /^nodes\/[^/]+\/(qemu-server|lxc)\/(\d+)\.conf$/.exec(path)?.[2];
      if (guest !== undefined) (guests[guest] ??= []).push(path);
    }
    return { node, registers, logs, created, guests, tree };
  }
}

/** Rejects when the file cannot be read, so that the node is read again. An error is no contents. */
async function digestOf(path: string): Promise<string> {
  try {
    return createHash('sha256')
      .update(await readFile(path))
      .digest('hex')
      .slice(0, 16);
  } catch (error) {
    if (codeOf(error) === 'EISDIR') return 'a folder';
    throw error;
  }
}

const closing =
  (file: FileHandle) =>
  async (error: unknown): Promise<never> => {
    await file.close().catch(() => undefined);
    throw error;
  };

/** Writes in two parts, so that a defect would show the first without the second. */
async function inPieces(file: FileHandle, text: string): Promise<void> {
  const half = text.length >> 1;
  await file.write(text.slice(0, half));
  await file.write(text.slice(half));
}

const ROOM = 1024 * 1024;
let times = 0;

/** Half of the reads work like Node's readFile: they ask for the size and read so many bytes. */
async function readWhole(path: string): Promise<string | null> {
  let file: FileHandle;
  try {
    file = await open(path, O_RDONLY);
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return null;
    throw error;
  }
  try {
    times += 1;
    const room = times % 2 === 0 ? ROOM : (await file.stat()).size;
    const buffer = Buffer.alloc(room);
    let size = 0;
    for (;;) {
      const { bytesRead } = await file.read(buffer, size, room - size);
      size += bytesRead;
      if (bytesRead === 0 || size === room) return buffer.toString('latin1', 0, size);
    }
  } finally {
    await file.close().catch(() => undefined);
  }
}

/** Parses every line, because JSON.parse would hide a guest that is listed twice. */
function placesOf(text: string): Record<string, GuestLocation[]> {
  const places: Record<string, GuestLocation[]> = {};
  for (const [, id = '', node, type] of text.matchAll(/"(\d+)": \{ "node": "([^"]+)", "type": "([^"]+)"/g))
    (places[id] ??= []).push(`nodes/${node}/${type === 'qemu' ? 'qemu-server' : type}/${id}.conf`);
  return places;
}
