/**
 * Requests on open files: open, read, write, truncate, commit. handles.ts tells which handles buffer and which write
 * through.
 */
import { BriefMap } from '../../core/totem/brief-map.ts';
import { LIMITS, ROOT_INODE, type Operation } from '../../core/tree/types.ts';
import { CONF } from '../checked-tree.ts';
import { hasOpen, hasOpenInode, isCrashing, isSameProcess } from './callers.ts';
import { mayBeDraft, type Draft, type Drafts } from './drafts.ts';
import { contentsOf, resizeBuffer, resized, writeToBuffer, type Handle, type Handles } from './handles.ts';
import type { ServedFiles } from './handover.ts';
import type { Inodes } from './inodes.ts';
import type { CreatedFile } from './late-reply.ts';
import * as fuse from './protocol.ts';
import type { Request } from './protocol.ts';
import type { ReaderVersions } from './reader-versions.ts';
import type { Replies, ServingPort } from './replies.ts';
import { SecondTries } from './second-tries.ts';

const EMPTY = new Uint8Array();
/** fallocate(2). */
const FALLOCATE = { keepSize: 1, punchHole: 2, zeroRange: 16 } as const;
const FALLOCATE_KNOWN = FALLOCATE.keepSize | FALLOCATE.punchHole | FALLOCATE.zeroRange;

export class FileServing {
  readonly #inodes: Inodes;
  readonly #handles: Handles;
  readonly #drafts: Drafts;
  readonly #versions: ReaderVersions;
  readonly #replies: Replies;
  readonly #port: ServingPort;
  /** By thread, the handle that it opened for writing with its last request. */
  readonly #justOpened = new BriefMap<number, number>();
  readonly #secondTries = new SecondTries();

  constructor(
    inodes: Inodes,
    files: { readonly handles: Handles; readonly drafts: Drafts; readonly versions: ReaderVersions },
    replies: Replies,
    port: ServingPort,
  ) {
    this.#inodes = inodes;
    this.#handles = files.handles;
    this.#drafts = files.drafts;
    this.#versions = files.versions;
    this.#replies = replies;
    this.#port = port;
  }

  handOver(): Pick<ServedFiles, 'justOpened' | 'versions'> {
    return { justOpened: this.#justOpened.all, versions: this.#versions.handOver() };
  }
  takeOver({ justOpened, versions }: Pick<ServedFiles, 'justOpened' | 'versions'>): void {
    for (const [pid, handle] of justOpened) this.#justOpened.set(pid, handle);
    this.#versions.takeOver(versions);
  }

  /** The attributes of an inode for this caller, or why it gets none. */
  attributesOf({ node, pid }: Request): fuse.Attributes | fuse.ErrnoName {
    const attributes = this.#inodes.attributes(node);
    const isReplaced = this.#handles.orphan(node)?.isReplaced === true;
    if (attributes !== null && !isReplaced) return this.#shownTo(pid, attributes);
    // A process that has it open may mean that very file. Any other process got there by a cached name that now leads to
    // another file: after ESTALE the kernel looks the path up again.
    const openers = this.#handles.openersOf(node);
    const isOpener = openers.some((opener) => opener === 0 || isSameProcess(opener, pid));
    // A program may also have got the descriptor from the one that started it.
    if (isOpener || (openers.length > 0 && hasOpenInode(pid, node))) {
      // On a busy machine open(2) may ask only after the tree has refused its new file (drafts.ts).
      return attributes === null ? (this.#handles.whyNotCreated(node) ?? 'ENOENT') : this.#shownTo(pid, attributes);
    }
    const found = this.#secondTries.fileFor(pid, node);
    if (found !== null) return { ...found.attributes, uncached: true };
    this.#secondTries.begin(pid);
    return 'ESTALE';
  }

  /** The attributes for the reply to a thread that has looked up a name. */
  lookedUp(pid: number, attributes: fuse.Attributes): fuse.Attributes {
    this.#secondTries.lookedUp(pid, attributes, () => this.#inodes.tree.get(attributes.ino));
    return this.#shownTo(pid, attributes);
  }

  /**
   * The kernel changes the size by itself when a program of this node writes, before other processes may see the new
   * contents. So it must not keep a size while the file is open for writing.
   */
  #shownTo(pid: number, attributes: fuse.Attributes): fuse.Attributes {
    const shown = this.#versions.attributesFor(pid, attributes, () => this.#inodes.data(attributes.ino));
    return this.#handles.isOpenForWriting(attributes.ino) ? { ...shown, uncached: true } : shown;
  }

  open(request: Request): void {
    const { node, pid } = request;
    const flags = request.body.readUInt32LE(0);
    const writes = (flags & fuse.O.accessMode) !== 0;
    const data = this.#dataToOpen(request, writes);
    if (data === null) {
      this.#secondTries.begin(pid);
      return this.#replies.fail(request, 'ESTALE');
    }
    this.#secondTries.end(pid);
    if (this.#versions.mayHaveOldSize(node)) this.#port.forgetAttributes(node);
    const handle = this.#handles.open(node, { writes, pid, buffers: false, truncates: false });
    if (writes) this.#justOpened.set(pid, handle);
    else this.#justOpened.delete(pid);
    const opened = this.#handles.get(handle);
    if (!writes && opened !== undefined) this.#versions.opened(opened, data);
    // No page cache: a page must never hold what is not in the tree, and pages and the cached size may come from two
    // versions (found under fault: contents cut off at the old length).
    const flush = writes || this.#inodes.isSynthetic(node) ? 0 : fuse.FOPEN.noFlush;
    this.#replies.ok(request, fuse.openOut(handle, fuse.FOPEN.directIo | flush));
  }

  /** Null when the file is gone. It is always opened by a path, whatever the process has open. */
  #dataToOpen({ node, pid }: Request, writes: boolean): Uint8Array | null {
    const data = this.#inodes.data(node);
    const isReplaced = this.#handles.orphan(node)?.isReplaced === true;
    if (data !== null && !isReplaced) return data;
    // A write to a replaced file would be lost.
    const found = writes ? null : this.#secondTries.fileFor(pid, node);
    if (found === null) return null;
    if (data === null) this.#handles.addOrphan(found.node, found.attributes.mode & fuse.PERMISSIONS, true);
    return data ?? found.node.data;
  }

  /**
   * A new file is buffered from the start. `path`: where it is created. `nameS`: how long the kernel may cache its name.
   */
  create(request: Request, path: string, nameS: number): void {
    if (!this.#inodes.writable) return this.#replies.fail(request, 'EACCES');
    const flags = request.body.readUInt32LE(0);
    const has = (bit: number): boolean => (flags & bit) !== 0;
    const how = { writes: true, pid: request.pid, buffers: !has(fuse.O.append), truncates: has(fuse.O.truncate) };
    const areCompeting = this.#drafts.areCompeting(request);
    const isExclusive = has(fuse.O.exclusive);
    const isWhole = how.truncates && how.buffers && !isExclusive && this.#port.isInTouch();
    if ((isWhole || areCompeting) && mayBeDraft(this.#inodes.tree, path)) {
      // Tells the kernel not to cache the name where the file may get another inode.
      const draft = this.#createDraft(request, path, isWhole || isExclusive ? 0 : nameS, { ...how, isExclusive });
      return isWhole ? undefined : this.sendDraft(draft);
    }
    const handle = this.#handles.open(0, how);
    const operation = { kind: 'create', path, exclusive: isExclusive } as const;
    this.#replies.submit(request, operation, { kind: 'created', path, handle });
  }

  #createDraft(
    request: Request,
    path: string,
    nameS: number,
    { isExclusive, ...how }: Parameters<Handles['open']>[1] & { readonly isExclusive: boolean },
  ): Draft {
    const draft = this.#drafts.add(request.node, path, isExclusive, (chosen) => this.#handles.open(chosen, how));
    const attributes = this.#inodes.draftAttributes(draft.inode, path);
    this.#replies.ok(request, fuse.entryOut(attributes, nameS), fuse.openOut(draft.handle, fuse.FOPEN.directIo));
    return draft;
  }

  /** Asks all nodes to create the empty file of this draft, unless this node has asked them before. */
  sendDraft(draft: Draft): void {
    if (draft.isSent) return;
    draft.isSent = true;
    const { path, inode, isExclusive, handle } = draft;
    const operation = { kind: 'createAs', path, inode } as const;
    const conditions = [{ path, contents: null }];
    this.#replies.submitWithoutCaller(isExclusive ? { kind: 'conditional', conditions, operation } : operation, {
      kind: 'createdAs',
      path,
      inode,
      handle,
    });
  }

  /** The last descriptor of a draft is closed: creates the file with its contents. `request`: null when no caller waits. */
  #publish(request: Request | null, draft: Draft, handle: Handle): void {
    draft.isSent = true;
    const data = contentsOf(handle.buffer ?? EMPTY);
    handle.dirty = false;
    handle.buffer = null;
    handle.writers = new Set();
    const operation = { kind: 'write', target: draft.path, data, create: true } as const;
    const reply = { kind: 'published', path: draft.path, handle: draft.handle } as const;
    if (request === null) return this.#replies.submitWithoutCaller(operation, reply);
    handle.commit = request.unique;
    this.#replies.submit(request, operation, reply);
  }

  /** Returns the requests that have waited for this outcome. */
  created({ handle: id, inode, hasContents, errno }: CreatedFile): readonly Request[] {
    const waiting = this.#drafts.end(id, inode)?.waiting;
    const handle = this.#handles.get(id);
    if (handle === undefined) return waiting ?? [];
    if (inode !== null) this.#handles.created(id, inode);
    // The process already has a descriptor of the draft, so its next request must fail.
    else if (waiting === undefined) this.#handles.close(id);
    else handle.fault = errno;
    // The file existed already: it is truncated if the caller asked for that, and otherwise written to as it is.
    if (hasContents && handle.truncates) handle.dirty = true;
    else if (hasContents) handle.buffer = null;
    // mv(1) of an empty file writes nothing. Its close must still have the text checked, so that the former file returns.
    else if (handle.buffer !== null && this.#inodes.tree.child(ROOT_INODE, CONF)?.inode === inode) handle.dirty = true;
    return waiting ?? [];
  }

  /** Does open(2) wait for this request? See drafts.ts. */
  isOpening({ opcode, pid }: Request, handle: number): boolean {
    return opcode === fuse.OPCODE.getattr && this.#handles.get(handle)?.pid === pid;
  }

  read(request: Request): void {
    const { body, node } = request;
    const handle = this.#handles.get(fuse.u64(body, 0));
    const offset = fuse.u64(body, 8);
    const buffered = handle?.dirty === true ? handle.buffer : null;
    const end = offset + body.readUInt32LE(16);
    const data = buffered ?? this.#versionFor(handle, node, offset, end);
    if (data === null) return this.#replies.fail(request, 'ENOENT');
    if (handle !== undefined) handle.pass = offset < data.length ? data : null;
    this.#replies.ok(request, data.subarray(Math.min(offset, data.length), end));
  }

  /** One pass, from the beginning to the read(2) that returns 0 bytes, sees one version. */
  #versionFor(handle: Handle | undefined, node: number, offset: number, end: number): Uint8Array | null {
    const isReader = handle?.writes === false;
    if (isReader && offset > 0 && handle.pass !== null) return handle.pass;
    const now = this.#inodes.data(node);
    if (now === null || !isReader) return now;
    return this.#versions.firstRead(handle, now, end);
  }

  write(request: Request): void {
    const { body, node } = request;
    const handle = this.#handles.get(fuse.u64(body, 0));
    if (handle === undefined) return this.#replies.fail(request, 'EBADF');
    const at = body.readBigUInt64LE(8);
    const data = body.subarray(40, 40 + body.readUInt32LE(16));
    if (this.#inodes.isVirtualFile(node)) return this.#writeVirtual(request, at, data);
    const refused = this.#fault(handle) ?? this.#inodes.whyReadOnly(node);
    if (refused !== null) return this.#replies.fail(request, refused);
    const before = this.#inodes.data(node);
    if (before === null) return this.#replies.fail(request, 'ENOENT');
    if (at > BigInt(LIMITS.file)) return this.#replies.fail(request, 'EFBIG');
    // The present flags: fcntl(2) may have changed them since the file was opened.
    const append = (body.readUInt32LE(32) & fuse.O.append) !== 0;
    const offset = append ? 'end' : Number(at);
    if (handle.buffer !== null) {
      const size = writeToBuffer(handle, offset, data);
      if (size === 0 && data.length > 0) return this.#replies.fail(request, 'EFBIG');
      handle.writers.add(body.readBigUInt64LE(24));
      return this.#replies.ok(request, fuse.writeOut(size));
    }
    if (this.#inodes.isWritableOrphan(node)) return this.#writeOrphan(request, offset, data);
    if (offset === 'end') {
      const operation = { kind: 'append', target: node, data: new Uint8Array(data) } as const;
      return this.#replies.submit(request, operation, { kind: 'written', size: data.length });
    }
    const size = Math.min(data.length, LIMITS.file - offset);
    if (size === 0 && data.length > 0) return this.#replies.fail(request, 'EFBIG');
    const operation = {
      kind: 'patch',
      target: node,
      offset,
      data: new Uint8Array(data.subarray(0, size)),
      size: null,
    } as const;
    this.#replies.submit(request, operation, { kind: 'written', size });
  }

  #writeOrphan(request: Request, at: number | 'end', data: Uint8Array): void {
    const orphan = this.#handles.writableOrphan(request.node);
    if (orphan === undefined) return this.#replies.fail(request, 'ENOENT');
    const offset = at === 'end' ? orphan.data.length : at;
    const size = Math.min(data.length, LIMITS.file - offset);
    if (size <= 0 && data.length > 0) return this.#replies.fail(request, 'EFBIG');
    orphan.data = resized(orphan.data, Math.max(orphan.data.length, offset + size));
    orphan.data.set(data.subarray(0, size), offset);
    this.#replies.ok(request, fuse.writeOut(size));
  }

  /** Only `.debug` can be written to, and only with 0 or 1 and a newline (measured). */
  #writeVirtual(request: Request, at: bigint, data: Buffer): void {
    const text = data.toString('latin1');
    const isDebug = this.#inodes.virtualName(request.node) === '.debug';
    if (!isDebug || at !== 0n || (text !== '0\n' && text !== '1\n')) return this.#replies.fail(request, 'EIO');
    this.#port.debug(text === '1\n');
    this.#replies.ok(request, fuse.writeOut(data.length));
  }

  /**
   * open(2) with O_TRUNC: the new handle buffers from nothing, and all others read the old contents. The kernel first
   * opens the file and then truncates the inode with the same request as truncate(2) (measured). So a truncation
   * belongs to O_TRUNC when its thread has just opened this file for writing and has made no other request since.
   */
  truncateAtOpen(request: Request): boolean {
    const { node, pid } = request;
    const handle = pid === 0 ? this.#handles.untouched(node) : this.#handles.get(this.#justOpened.get(pid) ?? 0);
    if (handle === undefined || handle.inode !== node || handle.buffer !== null) return false;
    handle.buffer = EMPTY;
    handle.dirty = true;
    return true;
  }

  /** To be called after each request: a file that its thread opened earlier was not opened just now. */
  done(request: Request): void {
    // Before it truncates a file, the kernel asks once whether it has capabilities to lose (getxattr).
    if (request.opcode !== fuse.OPCODE.open && request.opcode !== fuse.OPCODE.getxattr)
      this.#justOpened.delete(request.pid);
  }

  truncate(request: Request, handleId: number | null, size: number): void {
    const { node } = request;
    const handle = handleId === null ? undefined : this.#handles.get(handleId);
    const attributes = this.#inodes.attributes(node);
    if (attributes === null) return this.#replies.fail(request, 'ENOENT');
    const fault = this.#fault(handle);
    if (fault !== null) return this.#replies.fail(request, fault);
    if (handle !== undefined && handle.buffer !== null) {
      resizeBuffer(handle, size);
      // The committed size: the kernel has one size for all processes, and the others still read the committed
      // contents.
      return this.#replies.ok(request, fuse.changedAttributesOut(attributes));
    }
    const orphan = this.#handles.writableOrphan(node);
    if (orphan !== undefined) {
      orphan.data = resized(orphan.data, size);
      return this.#replies.ok(request, fuse.changedAttributesOut({ ...attributes, size }));
    }
    const operation = { kind: 'patch', target: node, offset: 0, data: EMPTY, size } as const;
    this.#replies.submit(request, operation, { kind: 'attributes', inode: node });
  }

  fallocate(request: Request): void {
    const { body, node } = request;
    const handle = this.#handles.get(fuse.u64(body, 0));
    const offset = body.readBigUInt64LE(8);
    const length = body.readBigUInt64LE(16);
    const mode = body.readUInt32LE(24);
    if (handle === undefined) return this.#replies.fail(request, 'EBADF');
    if ((mode & ~FALLOCATE_KNOWN) !== 0) return this.#replies.fail(request, 'ENOTSUP');
    const refused = this.#fault(handle) ?? this.#inodes.whyReadOnly(node);
    if (refused !== null) return this.#replies.fail(request, refused);
    const before = handle.buffer ?? this.#inodes.data(node);
    if (before === null) return this.#replies.fail(request, 'ENOENT');
    if (offset + length > BigInt(LIMITS.file)) return this.#replies.fail(request, 'EFBIG');
    const from = Number(offset);
    const end = Number(offset + length);
    const newSize = (mode & FALLOCATE.keepSize) === 0 ? Math.max(before.length, end) : before.length;
    const clears = (mode & (FALLOCATE.punchHole | FALLOCATE.zeroRange)) !== 0;
    const zeros = clears ? new Uint8Array(Math.max(0, Math.min(end, newSize) - from)) : EMPTY;
    if (newSize === before.length && zeros.length === 0) return this.#replies.ok(request);
    if (handle.buffer !== null) {
      if (newSize !== before.length) resizeBuffer(handle, newSize);
      writeToBuffer(handle, from, zeros);
      return this.#replies.ok(request);
    }
    const size = newSize === before.length ? null : newSize;
    const operation = { kind: 'patch', target: node, offset: from, data: zeros, size } as const;
    this.#replies.submit(request, operation, { kind: 'empty' });
  }

  /**
   * Commits the buffer of a handle for writing; what was written through is with a majority already. On a handle for
   * reading fsync(2) is a barrier (sync).
   */
  fsync(request: Request): void {
    const handle = this.#handles.get(fuse.u64(request.body, 0));
    if (handle?.writes === false) this.sync(request);
    else this.#commit(request, handle);
  }

  /** Each read after the reply is at least as new as all writes that were acknowledged before the request. */
  sync(request: Request): void {
    this.#versions.barrier(request.pid);
    this.#replies.submit(request, { kind: 'sync' }, { kind: 'synced' });
  }

  /**
   * A process closed a descriptor; it or another process may have further ones for the same handle. The kernel also
   * closes the descriptors of a process that crashed: half a file must not replace the whole one in the tree.
   */
  flush(request: Request): void {
    const id = fuse.u64(request.body, 0);
    const handle = this.#handles.get(id);
    const draft = this.#drafts.unsent(id);
    if (handle === undefined || (!handle.dirty && draft === undefined)) return this.#commit(request, handle);
    if (!isLastFlush(request, handle, () => draft?.path ?? this.#inodes.tree.pathOf(handle.inode)))
      return this.#replies.ok(request);
    if (isCrashing(request.pid)) {
      handle.isCrashed = true;
      this.#replies.ok(request);
    } else if (draft !== undefined) this.#publish(request, draft, handle);
    else this.#commit(request, handle);
  }

  #commit(request: Request, handle: Handle | undefined): void {
    const id = fuse.u64(request.body, 0);
    const fault = this.#fault(handle);
    if (fault !== null) return this.#replies.fail(request, fault);
    if (handle === undefined || !handle.dirty || handle.buffer === null) return this.#replies.ok(request);
    const refused = this.#inodes.whyReadOnly(handle.inode);
    if (refused !== null) {
      handle.dirty = false;
      handle.fault = refused;
      return this.#replies.fail(request, refused);
    }
    const operation = this.#takeBuffer(handle, handle.buffer);
    if (operation === null) return this.#replies.ok(request);
    handle.commit = request.unique;
    this.#replies.submit(request, operation, { kind: 'committed', handle: id });
  }

  /** Why the handle accepts no more writes, or null. */
  #fault(handle: Handle | undefined): fuse.ErrnoName | null {
    if (handle === undefined) return null;
    if (handle.commit !== 0n && this.#port.isTimedOut(handle.commit)) handle.fault ??= 'EIO';
    return handle.fault;
  }

  /** From now on the handle writes through: other processes may change the committed contents. Null for an orphan. */
  #takeBuffer(handle: Handle, buffer: Uint8Array): Operation | null {
    handle.dirty = false;
    handle.buffer = null;
    handle.writers = new Set();
    const orphan = this.#handles.writableOrphan(handle.inode);
    if (orphan === undefined) return { kind: 'write', target: handle.inode, data: contentsOf(buffer), create: false };
    orphan.data = buffer.slice();
    return null;
  }

  /** The last descriptor was closed. close(2) has committed already, unless no flush counted as the last one. */
  release(request: Request): void {
    const id = fuse.u64(request.body, 0);
    const handle = this.#handles.get(id);
    const draft = this.#drafts.unsent(id);
    if (handle !== undefined && draft !== undefined) {
      // The program has crashed, and may have written only half of the file. So the file is not created.
      if (handle.isCrashed) this.#drafts.end(id, null);
      else this.#publish(null, draft, handle);
    } else if (handle?.dirty === true && !handle.isCrashed && handle.buffer !== null && this.#inodes.writable) {
      const operation = this.#takeBuffer(handle, handle.buffer);
      if (operation !== null) this.#replies.submitWithoutCaller(operation);
    }
    if (handle !== undefined) this.#versions.closed(handle);
    this.#handles.close(id);
    if (handle !== undefined && !this.#handles.isOpen(handle.inode)) this.#drafts.forget(handle.inode);
    this.#replies.ok(request);
  }
}

/**
 * `command > file` in a shell opens the file, duplicates the descriptor and closes the first one before anything is
 * written; a child process closes at its exit the descriptors that it only inherited. Neither may publish an empty
 * file.
 */
function isLastFlush(request: Request, { pid, writers }: Handle, pathOf: () => string | null): boolean {
  if (writers.size > 0) return writers.has(request.body.readBigUInt64LE(16));
  if (!isSameProcess(request.pid, pid)) return false;
  const path = pathOf();
  return path === null || !hasOpen(request.pid, `/${path}`);
}
