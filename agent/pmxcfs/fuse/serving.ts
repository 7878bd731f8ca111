/** Answers each request of the kernel from the tree, or submits an operation for it. */
import { joinPath, encodeName } from '../../core/tree/names.ts';
import { LIMITS, type Operation } from '../../core/tree/types.ts';
import { isInGroup } from './callers.ts';
import type { Drafts } from './drafts.ts';
import { FileServing } from './file-serving.ts';
import type { Handles } from './handles.ts';
import type { ServedFiles } from './handover.ts';
import { initOut, namesValidS, type KernelFeatures } from './init.ts';
import { GROUP, type Inodes } from './inodes.ts';
import type { CreatedFile } from './late-reply.ts';
import { OpenDirectories } from './open-directories.ts';
import * as fuse from './protocol.ts';
import { nameIn, type ErrnoName, type Request } from './protocol.ts';
import { ReaderVersions } from './reader-versions.ts';
import { treeInode, type RemoteRenames } from './remote-renames.ts';
import { Replies, type ServingPort } from './replies.ts';

const NO_REPLACE = 1;
const S_IFMT = 0o170000;
const S_IFREG = 0o100000;
const ROOT_USER = 0;
const ROOT = 1;
const SAME = 0xffffffff;

export class Serving {
  readonly #inodes: Inodes;
  readonly #port: ServingPort;
  readonly #replies: Replies;
  readonly #files: FileServing;
  readonly #versions: ReaderVersions;
  readonly #directories: OpenDirectories;
  readonly #renames: RemoteRenames;
  readonly #drafts: Drafts;
  /** How long the kernel may cache a name. Seconds. */
  #nameS = 0;
  readonly #initialized: (features: KernelFeatures) => void;

  constructor(
    inodes: Inodes,
    { handles, drafts, renames }: { handles: Handles; drafts: Drafts; renames: RemoteRenames },
    port: ServingPort,
    initialized: (features: KernelFeatures) => void,
  ) {
    this.#inodes = inodes;
    this.#renames = renames;
    this.#drafts = drafts;
    this.#port = port;
    this.#replies = new Replies(port);
    this.#versions = new ReaderVersions(() => performance.now());
    this.#files = new FileServing(inodes, { handles, drafts, versions: this.#versions }, this.#replies, port);
    this.#directories = new OpenDirectories((inode) => inodes.items(inode));
    this.#initialized = initialized;
  }

  /** Items were added to this directory, or removed; or it was removed itself. */
  directoryChanged(inode: number): void {
    this.#directories.changed(inode);
  }
  /** To be called when a file gets other contents. */
  fileChanged(inode: number): void {
    this.#versions.changed(inode);
  }
  /** The whole tree was replaced, and these files have other contents. */
  allChanged(files: readonly number[]): void {
    this.#directories.allChanged();
    for (const file of files) this.#versions.changed(file);
  }

  /** For each new file that a program keeps open for long, or for `ms`: asks all nodes to create the empty file. */
  createOpenDrafts(ms?: number): void {
    for (const draft of this.#drafts.openFor(ms)) this.#files.sendDraft(draft);
  }

  handOver(features: KernelFeatures): ServedFiles {
    return { features, directories: this.#directories.handOver(), ...this.#files.handOver() };
  }
  takeOver(served: ServedFiles): void {
    this.#directories.takeOver(served.directories);
    this.#files.takeOver(served);
    this.#agreed(served.features);
  }

  /** The outcome of a create. Answers the requests that have waited for it. */
  created(outcome: CreatedFile): void {
    for (const request of this.#files.created(outcome)) {
      if (!this.#port.goesOn(request.unique) && request.opcode !== fuse.OPCODE.release) continue;
      if (outcome.errno !== null && this.#files.isOpening(request, outcome.handle)) this.#fail(request, outcome.errno);
      else this.serve(request);
    }
  }

  /** False when the connection has ended. Never throws: a malformed request gets EIO. */
  serve(received: Request): boolean {
    const node = this.#drafts.inodeOf(treeInode(received.node));
    const request = node === received.node ? received : { ...received, node };
    try {
      const draft = this.#drafts.concernedBy(request, this.#inodes.tree);
      if (draft !== undefined) {
        this.#files.sendDraft(draft);
        // A copy: the body is in the buffer for the next request.
        draft.waiting.push({ ...request, body: Buffer.from(request.body) });
        this.#port.waits(request.unique);
        return true;
      }
      const goesOn = this.#dispatch(request);
      this.#files.done(request);
      return goesOn;
    } catch (error) {
      if (error instanceof RangeError) this.#fail(request, 'EIO');
      else throw error;
      return true;
    }
  }

  #dispatch(request: Request): boolean {
    const { opcode, node, body } = request;
    switch (opcode) {
      case fuse.OPCODE.init:
        this.#init(request);
        return true;
      case fuse.OPCODE.destroy:
        this.#ok(request);
        return false;
      case fuse.OPCODE.forget:
      case fuse.OPCODE.batchForget:
        // This thread keeps nothing for the kernel's references to inodes.
        return true;
      case fuse.OPCODE.interrupt:
        this.#port.interrupt(body.readBigUInt64LE(0));
        return true;
      case fuse.OPCODE.lookup:
        this.#lookup(request);
        return true;
      case fuse.OPCODE.getattr:
        this.#getattr(request);
        return true;
      case fuse.OPCODE.setattr:
        this.#setattr(request);
        return true;
      case fuse.OPCODE.readlink: {
        const target = this.#inodes.linkTarget(node);
        if (target === null) this.#fail(request, 'EINVAL');
        else this.#ok(request, encodeName(target));
        return true;
      }
      case fuse.OPCODE.mknod:
        if ((body.readUInt32LE(0) & S_IFMT) !== S_IFREG) this.#fail(request, 'ENOSYS');
        else this.#make(request, nameIn(body, 16), (path) => ({ kind: 'create', path, exclusive: true }));
        return true;
      case fuse.OPCODE.mkdir:
        this.#make(request, nameIn(body, 8), (path) => ({ kind: 'mkdir', path }));
        return true;
      case fuse.OPCODE.unlink:
        this.#remove(request, nameIn(body, 0), (path) => ({ kind: 'unlink', path }));
        return true;
      case fuse.OPCODE.rmdir:
        this.#remove(request, nameIn(body, 0), (path) => ({ kind: 'rmdir', path }));
        return true;
      case fuse.OPCODE.rename:
        this.#rename(request, 8, 0);
        return true;
      case fuse.OPCODE.rename2:
        this.#rename(request, 16, body.readUInt32LE(8));
        return true;
      case fuse.OPCODE.link:
        this.#fail(request, 'EPERM');
        return true;
      case fuse.OPCODE.statfs: {
        const { tree } = this.#inodes;
        this.#ok(request, fuse.statfsOut(LIMITS.bytes, tree.bytes, LIMITS.entries, tree.entries));
        return true;
      }
      default:
        if (!this.#onFile(request) && !this.#onDirectory(request)) this.#fail(request, 'ENOSYS');
        return true;
    }
  }

  #onFile(request: Request): boolean {
    switch (request.opcode) {
      case fuse.OPCODE.open:
        this.#files.open(request);
        return true;
      case fuse.OPCODE.create: {
        const path = this.#path(request.node, nameIn(request.body, 16));
        if (path === null) this.#fail(request, 'ENOENT');
        else this.#files.create(request, path, this.#nameS);
        return true;
      }
      case fuse.OPCODE.read:
        this.#files.read(request);
        return true;
      case fuse.OPCODE.write:
        this.#files.write(request);
        return true;
      case fuse.OPCODE.fallocate:
        this.#files.fallocate(request);
        return true;
      case fuse.OPCODE.flush:
        this.#files.flush(request);
        return true;
      case fuse.OPCODE.fsync:
        this.#files.fsync(request);
        return true;
      case fuse.OPCODE.release:
        this.#files.release(request);
        return true;
      default:
        return false;
    }
  }

  #onDirectory(request: Request): boolean {
    switch (request.opcode) {
      case fuse.OPCODE.opendir:
        this.#openDirectory(request);
        return true;
      case fuse.OPCODE.readdir:
        this.#readDirectory(request);
        return true;
      case fuse.OPCODE.releasedir:
        this.#directories.close(fuse.u64(request.body, 0));
        this.#ok(request);
        return true;
      case fuse.OPCODE.fsyncdir:
        this.#files.sync(request);
        return true;
      default:
        return false;
    }
  }

  #init(request: Request): void {
    const out = initOut(request.body);
    if (out === null) return this.#fail(request, 'EIO');
    this.#agreed(out.features);
    this.#ok(request, out.bytes);
  }
  #agreed(features: KernelFeatures): void {
    this.#nameS = namesValidS(features);
    this.#initialized(features);
  }

  // --- attributes ---

  #getattr(request: Request): void {
    const attributes = this.#files.attributesOf(request);
    if (typeof attributes === 'string') this.#fail(request, attributes);
    else this.#ok(request, fuse.attributesOut(attributes));
  }

  #setattr(request: Request): void {
    const { body, node } = request;
    const valid = body.readUInt32LE(0);
    const has = (bit: number): boolean => (valid & bit) !== 0;
    const attributes = this.#inodes.attributes(node);
    if (attributes === null) return this.#fail(request, 'ENOENT');
    // Owner and mode follow from the path: only the present values are accepted (measured).
    if (has(fuse.SETATTR.mode) && !this.#inodes.modes(node).includes(body.readUInt32LE(68) & fuse.PERMISSIONS))
      return this.#fail(request, 'EPERM');
    if (has(fuse.SETATTR.uid) && ![ROOT_USER, SAME].includes(body.readUInt32LE(76)))
      return this.#fail(request, 'EPERM');
    if (has(fuse.SETATTR.gid) && ![attributes.gid, SAME].includes(body.readUInt32LE(80)))
      return this.#fail(request, 'EPERM');
    if (has(fuse.SETATTR.size)) return this.#truncate(request, attributes, valid, body.readBigUInt64LE(16));
    if (has(fuse.SETATTR.mtime) || has(fuse.SETATTR.mtimeNow)) {
      const refused = node === ROOT ? 'EACCES' : this.#inodes.whyReadOnly(node);
      if (refused !== null) return this.#fail(request, refused);
      if (this.#inodes.isWritableOrphan(node)) return this.#ok(request, fuse.changedAttributesOut(attributes));
      const now = Math.floor(Date.now() / 1000);
      const mtimeS = has(fuse.SETATTR.mtimeNow) ? now : Number(body.readBigInt64LE(40));
      return this.#replies.submit(
        request,
        { kind: 'setTime', target: node, mtimeS },
        { kind: 'attributes', inode: node },
      );
    }
    this.#ok(request, fuse.changedAttributesOut(attributes));
  }

  #truncate(request: Request, attributes: fuse.Attributes, valid: number, wanted: bigint): void {
    const { node } = request;
    if (this.#inodes.isVirtualFile(node)) {
      const isDebug = this.#inodes.virtualName(node) === '.debug';
      return isDebug ? this.#ok(request, fuse.changedAttributesOut(attributes)) : this.#fail(request, 'EIO');
    }
    if (wanted > BigInt(LIMITS.file)) return this.#fail(request, 'EFBIG');
    const refused = this.#inodes.whyReadOnly(node);
    if (refused !== null) return this.#fail(request, refused);
    const byHandle = (valid & fuse.SETATTR.fh) !== 0;
    if (wanted === 0n && !byHandle && this.#files.truncateAtOpen(request))
      return this.#ok(request, fuse.changedAttributesOut(attributes));
    const handle = byHandle ? fuse.u64(request.body, 8) : null;
    this.#files.truncate(request, handle, Number(wanted));
  }

  // --- names ---

  #lookup(request: Request): void {
    const last = nameIn(request.body, 0);
    const inode = this.#inodes.child(request.node, last);
    const found = inode === null ? null : this.#inodes.attributes(inode);
    const attributes = found === null ? null : this.#files.lookedUp(request.pid, found);
    if (attributes !== null)
      return this.#ok(
        request,
        this.#renames.aliasFor(request.pid, attributes) ?? fuse.entryOut(attributes, this.#nameS),
      );
    // The kernel may cache that the name does not exist, unless it can appear without a change of the tree.
    const { node } = request;
    if (this.#inodes.mayAppear(node, last) || this.#inodes.attributes(node) === null)
      return this.#fail(request, 'ENOENT');
    if (encodeName(last).length > LIMITS.name) this.#fail(request, 'ENAMETOOLONG');
    else this.#ok(request, fuse.noEntryOut(this.#nameS));
  }

  /** Null when the directory does not exist any more. */
  #path(parent: number, last: string): string | null {
    const above = this.#inodes.tree.pathOf(parent);
    return above === null ? null : joinPath(above, last);
  }

  #make(request: Request, last: string, operation: (path: string) => Operation): void {
    const path = this.#path(request.node, last);
    if (path === null) return this.#fail(request, 'ENOENT');
    if (!this.#inodes.writable) return this.#fail(request, 'EACCES');
    this.#replies.submit(request, operation(path), { kind: 'entry', path });
  }

  #remove(request: Request, last: string, operation: (path: string) => Operation): void {
    const path = this.#path(request.node, last);
    const inode = this.#inodes.child(request.node, last);
    if (path === null || inode === null) return this.#fail(request, 'ENOENT');
    const refused = this.#inodes.whyReadOnly(inode);
    if (refused !== null) return this.#fail(request, refused);
    this.#replies.submit(request, operation(path), { kind: 'empty' });
  }

  #rename(request: Request, start: number, flags: number): void {
    const { body, node } = request;
    if (flags !== 0 && flags !== NO_REPLACE) return this.#fail(request, 'EINVAL');
    const second = body.indexOf(0, start) + 1;
    const from = this.#path(node, nameIn(body, start));
    const newParent = treeInode(fuse.u64(body, 0));
    const to = this.#path(newParent, nameIn(body, second));
    if (from === null || to === null) return this.#fail(request, 'ENOENT');
    for (const inode of [
      this.#inodes.child(node, nameIn(body, start)),
      this.#inodes.child(newParent, nameIn(body, second)),
    ]) {
      const refused = inode === null ? null : this.#inodes.whyReadOnly(inode);
      if (refused !== null) return this.#fail(request, refused);
    }
    const noReplace = flags === NO_REPLACE;
    this.#replies.submit(request, { kind: 'rename', from, to, noReplace }, { kind: 'empty' });
  }

  // --- directories ---

  /** Users other than root and www-data can only list the root directory, whatever the modes say (measured). */
  #openDirectory(request: Request): void {
    const { node, uid, gid, pid } = request;
    if (this.#inodes.attributes(node) === null) return this.#fail(request, 'ENOENT');
    if (node !== ROOT && uid !== ROOT_USER && gid !== GROUP && !isInGroup(pid, GROUP))
      return this.#fail(request, 'EACCES');
    const { handle, flags } = this.#directories.open(node);
    this.#ok(request, fuse.openOut(handle, flags));
  }

  #readDirectory(request: Request): void {
    const { body } = request;
    const handle = fuse.u64(body, 0);
    const page = this.#directories.read(handle, fuse.u64(body, 8), body.readUInt32LE(16));
    if (page === null) this.#fail(request, 'EBADF');
    else this.#ok(request, page);
  }

  #ok(request: Request, ...parts: Uint8Array[]): void {
    this.#replies.ok(request, ...parts);
  }
  #fail(request: Request, errno: ErrnoName): void {
    this.#replies.fail(request, errno);
  }
}
