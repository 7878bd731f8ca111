/**
 * The FUSE protocol (include/uapi/linux/fuse.h, 7.31 and later): decodes requests and encodes replies. Little endian,
 * like every architecture that we ship for. ../README.md explains why libfuse is not used.
 */
import { decodeName, encodeName } from '../../core/tree/names.ts';

export const OPCODE = {
  lookup: 1,
  forget: 2,
  getattr: 3,
  setattr: 4,
  readlink: 5,
  symlink: 6,
  mknod: 8,
  mkdir: 9,
  unlink: 10,
  rmdir: 11,
  rename: 12,
  link: 13,
  open: 14,
  read: 15,
  write: 16,
  statfs: 17,
  release: 18,
  fsync: 20,
  setxattr: 21,
  getxattr: 22,
  flush: 25,
  init: 26,
  opendir: 27,
  readdir: 28,
  releasedir: 29,
  fsyncdir: 30,
  create: 35,
  interrupt: 36,
  destroy: 38,
  batchForget: 42,
  fallocate: 43,
  rename2: 45,
} as const;

/** The errno values of Linux that are used here. */
export const ERRNO = {
  EPERM: 1,
  ENOENT: 2,
  EINTR: 4,
  EIO: 5,
  EBADF: 9,
  EAGAIN: 11,
  EACCES: 13,
  EEXIST: 17,
  EXDEV: 18,
  ENODEV: 19,
  ENOTDIR: 20,
  EISDIR: 21,
  EINVAL: 22,
  EFBIG: 27,
  ENOSPC: 28,
  ENAMETOOLONG: 36,
  ENOSYS: 38,
  ENOTEMPTY: 39,
  ENOTSUP: 95,
  ESTALE: 116,
} as const;
export type ErrnoName = keyof typeof ERRNO;

/** Flags of open(2), from asm-generic. */
export const O = {
  accessMode: 3,
  writeOnly: 1,
  readWrite: 2,
  exclusive: 0o200,
  truncate: 0o1000,
  append: 0o2000,
} as const;

/** Flags in the reply to OPEN and OPENDIR (FOPEN_*). */
export const FOPEN = { directIo: 1, keepCache: 2, cacheDir: 8, noFlush: 32 } as const;

/** The fields that a SETATTR changes (FATTR_*). */
export const SETATTR = {
  mode: 1,
  uid: 2,
  gid: 4,
  size: 8,
  mtime: 32,
  fh: 64,
  mtimeNow: 256,
} as const;

const HEADER_BYTES = 40;
const EMPTY = new Uint8Array();

export interface Request {
  readonly opcode: number;
  readonly unique: bigint;
  readonly node: number;
  readonly uid: number;
  readonly gid: number;
  /** The calling thread in this process's PID namespace; 0 when it is in another one. */
  readonly pid: number;
  readonly body: Buffer;
}

const HIGH = 0x1_0000_0000;

/** Reads an unsigned number of 64 bits. Above 2^53 the result is rounded. */
export const u64 = (data: Buffer, at: number): number => data.readUInt32LE(at + 4) * HIGH + data.readUInt32LE(at);

/** Writes an integer as 64 bits; a negative one as its two's complement. */
export function put64(out: DataView, at: number, value: number): void {
  out.setUint32(at, value % HIGH, true);
  out.setUint32(at + 4, Math.floor(value / HIGH), true);
}

/** Requests up to this length share their `body` with all others of the same length. Bytes. */
const SMALL_REQUEST = 512;

/** The memory into which one request after the other is read. */
export class RequestBuffer {
  readonly bytes: Buffer;
  readonly #view: DataView;
  readonly #smallBodies = new Array<Buffer | undefined>(SMALL_REQUEST + 1).fill(undefined);

  constructor(bytes: Buffer) {
    this.bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** The request that the bytes begin with. `body` is a view of them, not a copy. */
  decode(): Request {
    const view = this.#view;
    return {
      opcode: view.getUint32(4, true),
      unique: view.getBigUint64(8, true),
      node: view.getUint32(20, true) * HIGH + view.getUint32(16, true),
      uid: view.getUint32(24, true),
      gid: view.getUint32(28, true),
      pid: view.getUint32(32, true),
      body: this.#body(view.getUint32(0, true)),
    };
  }

  #body(end: number): Buffer {
    if (end > SMALL_REQUEST) return this.bytes.subarray(HEADER_BYTES, end);
    return (this.#smallBodies[end] ??= this.bytes.subarray(HEADER_BYTES, end));
  }
}

/** A zero-terminated name in a request; names.ts preserves bytes that are not UTF-8. */
export function nameIn(body: Buffer, start: number): string {
  const end = body.indexOf(0, start);
  return decodeName(body.subarray(start, end < 0 ? body.length : end));
}

// --- replies ---

/**
 * Bytes for the kernel, or a part of them, that are made in the same memory each time: they are valid until the next ones of their kind
 * are made. The kernel gets them at once, and a write to a file needs many.
 */
export class Message {
  readonly bytes: Buffer;
  readonly view: DataView;

  constructor(size: number) {
    // Not from Node's pool, which other buffers share.
    this.bytes = Buffer.from(new ArrayBuffer(size));
    this.view = new DataView(this.bytes.buffer);
  }
}

const HEAD = 16;
const SMALL = 512;
const small = new Message(SMALL);
/** Views of the first bytes of `small`, by their number. */
const smallReplies: Buffer[] = [];

/** Valid until the next reply is made. */
export function answer(unique: bigint, ...parts: readonly Uint8Array[]): Buffer {
  let length = HEAD;
  for (const part of parts) length += part.length;
  const { bytes, view } = length <= SMALL ? small : new Message(length);
  view.setUint32(0, length, true);
  view.setInt32(4, 0, true);
  view.setBigUint64(8, unique, true);
  let at = HEAD;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return length <= SMALL ? (smallReplies[length] ??= bytes.subarray(0, length)) : bytes;
}

/** Valid until the next reply is made. */
export function failure(unique: bigint, errno: ErrnoName): Buffer {
  const reply = answer(unique);
  small.view.setInt32(4, -ERRNO[errno], true);
  return reply;
}

export interface Attributes {
  readonly ino: number;
  readonly size: number;
  readonly mtimeS: number;
  /** Type and permission bits. */
  readonly mode: number;
  readonly links: number;
  readonly gid: number;
  /** The kernel must ask again each time: virtual files change without a notification. */
  readonly uncached: boolean;
}

export const BLOCK = 4096;
/** The bits of `mode` that are not the type. */
export const PERMISSIONS = 0o7777;

function writeAttributes(out: DataView, at: number, attributes: Attributes): void {
  put64(out, at, attributes.ino);
  put64(out, at + 8, attributes.size);
  // Measured on pmxcfs: blocks = ceil(size / 4096).
  put64(out, at + 16, Math.ceil(attributes.size / BLOCK));
  put64(out, at + 24, attributes.mtimeS);
  put64(out, at + 32, attributes.mtimeS);
  put64(out, at + 40, attributes.mtimeS);
  out.setUint32(at + 60, attributes.mode, true);
  out.setUint32(at + 64, attributes.links, true);
  out.setUint32(at + 68, 0, true);
  out.setUint32(at + 72, attributes.gid, true);
  out.setUint32(at + 80, BLOCK, true);
}

/**
 * How long the kernel may cache attributes, in seconds. It is told of each change at once (invalidation.ts); this
 * limits the damage of a lost notification.
 */
export const ATTRIBUTES_VALID_S = 10;

const entry = new Message(128);
/** fuse_entry_out. `nameS`: how long the kernel may cache the name, in seconds (init.ts). */
export function entryOut(attributes: Attributes, nameS: number): Buffer {
  const { bytes, view } = entry;
  put64(view, 0, attributes.ino);
  put64(view, 16, attributes.uncached ? 0 : nameS);
  put64(view, 24, attributes.uncached ? 0 : ATTRIBUTES_VALID_S);
  writeAttributes(view, 40, attributes);
  return bytes;
}

const noEntry = new Message(128);
/** fuse_entry_out for a name that does not exist, which the kernel may cache. */
export function noEntryOut(nameS: number): Buffer {
  put64(noEntry.view, 16, nameS);
  return noEntry.bytes;
}

const attributesReply = new Message(104);
/** fuse_attr_out. `validS`: how long the kernel may cache them, in seconds. */
export function attributesOut(attributes: Attributes, validS = attributes.uncached ? 0 : ATTRIBUTES_VALID_S): Buffer {
  const { bytes, view } = attributesReply;
  put64(view, 0, validS);
  writeAttributes(view, 16, attributes);
  return bytes;
}

/**
 * The same, as the reply to SETATTR. The kernel must not keep these attributes. It would do so even if the file was changed
 * after the reply was sent, and a program that asks for the size would read only a part of the new contents.
 */
export const changedAttributesOut = (attributes: Attributes): Buffer => attributesOut(attributes, 0);

const open = new Message(16);
/** fuse_open_out. */
export function openOut(handle: number, flags: number): Buffer {
  put64(open.view, 0, handle);
  open.view.setUint32(8, flags, true);
  return open.bytes;
}

const written = new Message(8);
/** fuse_write_out. */
export function writeOut(size: number): Buffer {
  written.view.setUint32(0, size, true);
  return written.bytes;
}

/** fuse_statfs_out. Sizes in bytes. */
export function statfsOut(total: number, used: number, files: number, entries: number): Buffer {
  const out = Buffer.alloc(80);
  const blocks = Math.floor(total / BLOCK);
  const free = Math.max(0, blocks - Math.ceil(used / BLOCK));
  out.writeBigUInt64LE(BigInt(blocks), 0);
  out.writeBigUInt64LE(BigInt(free), 8);
  out.writeBigUInt64LE(BigInt(free), 16);
  out.writeBigUInt64LE(BigInt(files), 24);
  out.writeBigUInt64LE(BigInt(Math.max(0, files - entries)), 32);
  out.writeUInt32LE(BLOCK, 40);
  out.writeUInt32LE(255, 44);
  out.writeUInt32LE(BLOCK, 48);
  return out;
}

export interface DirectoryItem {
  readonly ino: number;
  readonly name: string;
  /** `gone`: it was removed after the listing began. */
  readonly type: 'directory' | 'file' | 'link' | 'gone';
}
/** An array, or what makes its items on demand. */
export interface DirectoryItems {
  readonly length: number;
  at(index: number): DirectoryItem | undefined;
}
/** DT_* of dirent.h. */
const DIRENT_TYPE = { directory: 4, file: 8, link: 10, gone: 0 } as const;

/** Holds one version of a directory's items. The offset of an item is its index. */
export interface Listing {
  readonly items: DirectoryItems;
  /** Whole items from `offset` on that fit into `size` bytes. */
  page(offset: number, size: number): Uint8Array;
}

/** Encodes each page when it is read first: with 100 000 items, all at once would hold up the ring. */
export function listingOf(items: DirectoryItems): Listing {
  const pages = new Map<number, { readonly size: number; readonly bytes: Uint8Array }>();
  const encode = (offset: number, size: number): Uint8Array => {
    const parts: Uint8Array[] = [];
    let length = 0;
    for (let index = offset; index < items.length; index += 1) {
      const item = items.at(index);
      const part = item === undefined ? EMPTY : direntOf(item, index + 1);
      if (length + part.length > size) break;
      parts.push(part);
      length += part.length;
    }
    return Buffer.concat(parts, length);
  };
  return {
    items,
    page: (offset, size) => {
      const known = pages.get(offset);
      if (known?.size === size) return known.bytes;
      const bytes = encode(offset, size);
      pages.set(offset, { size, bytes });
      return bytes;
    },
  };
}

/** fuse_dirent. `next`: the offset of the item after it. */
function direntOf({ ino, name, type }: DirectoryItem, next: number): Buffer {
  const encoded = encodeName(name);
  const out = Buffer.alloc(24 + Math.ceil(encoded.length / 8) * 8);
  out.writeBigUInt64LE(BigInt(ino), 0);
  out.writeBigUInt64LE(BigInt(next), 8);
  out.writeUInt32LE(encoded.length, 16);
  out.writeUInt32LE(DIRENT_TYPE[type], 20);
  out.set(encoded, 24);
  return out;
}
