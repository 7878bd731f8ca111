/**
 * The mount of the tree: answers the kernel's requests, submits the operations that they ask for, and tells the kernel of
 * changes. Runs in the thread that replicates, so that a write need not wake another one.
 *
 * No code of this process may wait for a file of the mount: it would wait for itself (standstill.ts).
 */
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { BriefMap } from '../../core/totem/brief-map.ts';
import { splitPath } from '../../core/tree/names.ts';
import { Tree } from '../../core/tree/tree.ts';
import type { AnyOperation, Change, Errno } from '../../core/tree/types.ts';
import type { VirtualFile } from '../../core/tree/presentation.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { regularly } from '../../os/regularly.ts';
import { messageOf } from '../../core/result.ts';
import { INTERRUPTED_CALLER_MS } from '../timeouts.ts';
import type { Withdraw } from '../tree-service.ts';
import { mayRename } from './callers.ts';
import { DeviceWriter, RequestReader } from './device.ts';
import { Drafts } from './drafts.ts';
import { Handles } from './handles.ts';
import type { HandedOver, MountState } from './handover.ts';
import { READ_BUFFER } from './init.ts';
import { Inodes } from './inodes.ts';
import { Invalidation, invalidInode } from './invalidation.ts';
import { successReply, type LateReply } from './late-reply.ts';
import { applyChange, replaceTree, type MountedParts } from './mounted-tree.ts';
import { leaveToKeeper } from './mount-keeper.ts';
import { continueMount, mountFuse, type MountedDevice } from './mountpoint.ts';
import { PendingRequests } from './pending-requests.ts';
import { failure, RequestBuffer } from './protocol.ts';
import { RemoteRenames } from './remote-renames.ts';
import { Serving } from './serving.ts';

export interface MountPort {
  readonly hostname: string;
  /** The present tree; a snapshot replaces the object. */
  tree(): Tree;
  /** The contents of a virtual file; null when it does not exist. */
  virtual(name: VirtualFile): Uint8Array | null;
  /** `done` gets null when the operation is done, else the reason why not. `caller`: the process that waits for it. */
  submit(operation: AnyOperation, done: (errno: Errno | 'EPERM' | null) => void, caller: number | null): Withdraw;
  /** Runs `work`, and sends the operations that it submits together. */
  together(work: () => void): void;
  /** A process wrote to `.debug`. */
  debug(on: boolean): void;
  warn(text: string): void;
  /** The mount broke, or another program unmounted it. */
  lost(reason: string): void;
}

/** How long close() waits for pending operations. Milliseconds. */
const CLOSE_MS = 1_000;
/** How long pause() waits for them. The supervisor kills a pmxcfs that takes 10 s to end. Milliseconds. */
const PAUSE_MS = 3_000;
const POLL_MS = 5;
const OVERDUE_MS = 1_000;
/**
 * After a reply, the program often sends its next request within microseconds. So long the thread goes on looking for one, because it
 * takes longer to fall asleep and to be woken up. Milliseconds.
 */
const ASK_AGAIN_MS = 0.05;
/** While programs send one request after the other, the ring gets its turn after this time. Milliseconds. */
const TURN_MS = 1;
/**
 * While many programs write, a turn goes on until it has so many operations, but no longer than `ms`. They leave the node together, and
 * each such batch costs every node a wakeup and a sync of its disk, however small it is.
 */
const BATCH = { operations: 16, ms: 5 };
/**
 * A majority of the nodes has just confirmed a write, so that it will probably confirm the next one too, if that comes within this
 * time. Programs that write many files are as fast. Milliseconds.
 */
const IN_TOUCH_MS = 5;

const now = (): number => performance.now();

/** An operation for a request. `unique`: the number of the request, or 0n when no program waits for the outcome. */
interface Submission {
  readonly unique: bigint;
  readonly operation: AnyOperation;
  readonly reply: LateReply;
  readonly caller: number | null;
}

export class FuseMount {
  readonly at: string;
  readonly #port: MountPort;
  readonly #device: MountedDevice;
  readonly #writer: DeviceWriter;
  readonly #reader: RequestReader;
  readonly #invalidation: Invalidation;
  readonly #pending = new PendingRequests();
  readonly #drafts = new Drafts(now);
  readonly #parts: MountedParts;
  readonly #buffer = new RequestBuffer(Buffer.alloc(READ_BUFFER));
  readonly #endChecks: () => void;
  /**
   * Operations that the present request needs. They are submitted after it was served: an operation that fails at once would otherwise
   * be answered while its request is still being worked on.
   */
  #submissions: Submission[] = [];
  #isSubmitting = false;
  /** How many operations this mount has submitted. */
  #submitted = 0;
  /** Paths of pending operations of this mount, and how many operations each has. */
  readonly #ownPaths = new BriefMap<string, number>();
  #confirmedAt = -Infinity;
  /** A program has just got a reply, so its next request may come soon. */
  #isAnswered = false;
  #draftTimer: NodeJS.Timeout | null = null;
  #closing = false;

  /** Throws an error with the reason when nothing can be mounted at `at`. */
  static open(at: string, port: MountPort): FuseMount {
    const device = mountFuse(at, (text) => port.warn(text));
    return new FuseMount(at, port, device, null);
  }

  /** Goes on with a mount that was kept. Returns null when it is not mounted any more. `fd`: its descriptor of /dev/fuse. */
  static takeOver(at: string, port: MountPort, fd: number, kept: HandedOver): FuseMount | null {
    const device = continueMount(at, fd, kept.device);
    return device && new FuseMount(at, port, device, kept.state);
  }

  private constructor(at: string, port: MountPort, device: MountedDevice, former: MountState | null) {
    this.at = at;
    this.#port = port;
    this.#device = device;
    this.#writer = new DeviceWriter(device.fd);
    this.#invalidation = new Invalidation(this.#writer);
    const handles = new Handles();
    const renames = new RemoteRenames(now, mayRename);
    const inodes = new Inodes(new Tree(), {
      hostname: port.hostname,
      virtual: (name) => port.virtual(name),
      orphan: (inode) => handles.orphan(inode),
      draft: (inode) => this.#drafts.get(inode),
    });
    const serving = new Serving(
      inodes,
      { handles, drafts: this.#drafts, renames },
      {
        reply: (bytes) => {
          this.#isAnswered = true;
          this.#writer.reply(bytes);
        },
        submit: (unique, operation, reply, caller) => {
          if (unique !== 0n) this.#pending.add(unique, now());
          this.#submissions.push({ unique, operation, reply, caller });
        },
        waits: (unique) => this.#pending.add(unique, now()),
        goesOn: (unique) => this.#pending.remove(unique),
        isTimedOut: (unique) => this.#pending.isTimedOut(unique),
        isInTouch: () => now() - this.#confirmedAt < IN_TOUCH_MS,
        forgetAttributes: (inode) => void this.#writer.notify(invalidInode(inode, false)),
        interrupt: (unique) => {
          this.#pending.interrupt(unique, now());
          // A timer may fire a millisecond early.
          setTimeout(() => this.#failOverdue(), INTERRUPTED_CALLER_MS + 1).unref();
        },
        debug: (on) => port.debug(on),
      },
      (features) => this.#invalidation.initialized(features),
    );
    this.#parts = { inodes, handles, renames, serving };
    replaceTree(port.tree(), this.#parts);
    if (former !== null) {
      handles.takeOver(former.files);
      renames.takeOver(former.renames);
      this.#drafts.takeOver(former.drafts);
      this.#pending.takeOver(former.timedOut);
      serving.takeOver(former.served);
      this.#invalidation.everything([], inodes.tree);
    }
    this.#endChecks = regularly(OVERDUE_MS, () => this.#failOverdue());
    this.#reader = new RequestReader(device.fd, () => this.#port.together(() => this.#serveRequests()));
  }

  /** The whole tree was replaced. */
  replaced(tree: Tree): void {
    const before = replaceTree(tree, this.#parts);
    this.#invalidation.everything(before, tree);
  }

  /** To be called before the operation that made the change is answered. `local`: submitted on this node. */
  changed(change: Change, local: boolean): void {
    const own = local && change.paths.some((path) => this.#ownPaths.has(path));
    applyChange(change, own, this.#parts);
    this.#invalidation.changed(this.#parts.inodes.tree, change, own);
  }
  setWritable(writable: boolean): void {
    const { inodes } = this.#parts;
    if (inodes.writable === writable) return;
    inodes.writable = writable;
    this.#invalidation.modes(inodes.tree);
  }
  /** To be called when a virtual file, such as .members, may have appeared or disappeared. */
  virtualChanged(): void {
    this.#parts.serving.directoryChanged(1);
  }

  /** Returns false when nobody keeps the mount for the next process. */
  leaveToKeeper(layout: Pick<NodeLayout, 'run'>): boolean {
    return !this.#closing && leaveToKeeper(layout, this.#device.fd);
  }

  /**
   * Reads no more requests, and answers those that it has read: nobody else could. Changes are still to be reported to the kernel until
   * `handOver`.
   */
  async pause(): Promise<void> {
    this.#reader.stop();
    this.#parts.serving.createOpenDrafts(0);
    this.#submitAll();
    for (const end = now() + PAUSE_MS; now() < end && !(this.#pending.isEmpty && this.#drafts.isEmpty);)
      await sleep(POLL_MS);
    this.#failOverdue(Infinity);
    this.#endChecks();
    clearTimeout(this.#draftTimer ?? undefined);
  }

  /** To be called after `pause`. Returns what the next process must know; null when it cannot go on with this mount. */
  handOver(): HandedOver | null {
    const { device } = this.#device;
    const { handles, renames, serving } = this.#parts;
    if (device === null || this.#closing || !this.#drafts.isEmpty) return null;
    const state = {
      files: handles.handOver(),
      served: serving.handOver(this.#invalidation.features),
      drafts: this.#drafts.handOver(),
      renames: renames.handOver(),
      timedOut: this.#pending.handOver(),
    };
    return { device, state };
  }

  /** Unmounts, even while programs use the mount. */
  async close(): Promise<void> {
    await this.#pending.answered(CLOSE_MS);
    const isLost = this.#closing;
    this.#closing = true;
    this.#reader.stop();
    this.#endChecks();
    clearTimeout(this.#draftTimer ?? undefined);
    try {
      if (!isLost) this.#device.unmount();
    } catch (error) {
      this.#port.warn(`${messageOf(error)}. The mount will be removed the next time pmxcfs starts.`);
    }
  }

  // --- requests ---

  #serveRequests(): void {
    const begun = now();
    const before = this.#submitted;
    let askUntil = this.#isAnswered ? begun + ASK_AGAIN_MS : 0;
    for (;;) {
      const next = this.#reader.next(this.#buffer.bytes);
      if (next.kind === 'ended') return this.#end(next.error);
      if (next.kind === 'none') {
        if (now() < askUntil) continue;
        this.#isAnswered = false;
        return;
      }
      this.#isAnswered = false;
      this.#parts.renames.requested();
      const goesOn = this.#parts.serving.serve(this.#buffer.decode());
      this.#submitAll();
      if (!goesOn) return this.#end(null);
      this.#watchDrafts();
      const at = now();
      const operations = this.#submitted - before;
      const isBatch = operations > 0 && operations < BATCH.operations;
      if (at > begun + (isBatch ? Math.min(BATCH.ms, TURN_MS * operations) : TURN_MS)) return this.#reader.soon();
      askUntil = this.#isAnswered ? at + ASK_AGAIN_MS : 0;
    }
  }

  #end(error: string | null): void {
    this.#reader.stop();
    if (!this.#closing) this.#port.lost(error ?? `${this.at} was unmounted`);
    this.#closing = true;
  }

  /** Sets the timer for the next new file that a program keeps open for long. The empty file is then created on all nodes. */
  #watchDrafts(): void {
    if (this.#draftTimer !== null || this.#closing) return;
    const patience = this.#drafts.patience();
    if (patience === Infinity) return;
    this.#draftTimer = setTimeout(() => {
      this.#draftTimer = null;
      this.#parts.serving.createOpenDrafts();
      this.#submitAll();
      this.#watchDrafts();
    }, patience);
  }

  #failOverdue(at = now()): void {
    for (const { unique, errno, giveUp } of this.#pending.overdue(at)) {
      this.#writer.reply(failure(unique, errno));
      giveUp();
    }
  }

  // --- operations ---

  #submitAll(): void {
    if (this.#isSubmitting) return;
    this.#isSubmitting = true;
    for (let next = this.#submissions.shift(); next !== undefined; next = this.#submissions.shift()) this.#submit(next);
    this.#isSubmitting = false;
  }

  #submit(submission: Submission): void {
    const { caller, operation, unique } = submission;
    this.#submitted += 1;
    const paths = this.#pathsOf(operation);
    let isOwn = true;
    for (const path of paths) this.#ownPaths.set(path, (this.#ownPaths.get(path) ?? 0) + 1);
    const disown = (): void => {
      if (!isOwn) return;
      isOwn = false;
      for (const path of paths) {
        const left = (this.#ownPaths.get(path) ?? 1) - 1;
        if (left === 0) this.#ownPaths.delete(path);
        else this.#ownPaths.set(path, left);
      }
    };
    const withdraw = this.#port.submit(
      operation,
      (errno) => {
        disown();
        this.#finish(submission, errno);
      },
      caller,
    );
    this.#pending.onTimeout(unique, () => {
      // The kernel was told that the operation failed. If it is done after all, the kernel must be told as of a remote
      // change.
      disown();
      withdraw();
    });
  }

  #pathsOf(operation: AnyOperation): string[] {
    if (operation.kind === 'conditional') return this.#pathsOf(operation.operation);
    if (operation.kind === 'rename') return [operation.from, operation.to];
    if ('path' in operation) return [operation.path];
    if (operation.kind === 'sync') return [];
    const { target } = operation;
    if (typeof target === 'string') return splitPath(target).ok ? [target] : [];
    const path = this.#parts.inodes.tree.pathOf(target);
    return path === null ? [] : [path];
  }

  #finish({ unique, reply }: Submission, errno: Errno | 'EPERM' | null): void {
    if (errno === null) this.#confirmedAt = now();
    if (reply.kind === 'created' || reply.kind === 'createdAs' || reply.kind === 'published')
      this.#created(reply, errno);
    if (reply.kind === 'committed' && errno !== null) {
      const handle = this.#parts.handles.get(reply.handle);
      if (handle !== undefined) handle.fault = errno;
    }
    if (unique === 0n) return;
    const { features } = this.#invalidation;
    const send = (): void => {
      if (!this.#pending.remove(unique)) return;
      this.#writer.reply(
        errno === null ? successReply(unique, reply, this.#parts.inodes, features) : failure(unique, errno),
      );
    };
    if (errno === null && reply.kind === 'synced') this.#invalidation.afterNamesExpire(send);
    else send();
    this.#isAnswered = true;
    this.#reader.soon();
  }

  #created(
    reply: Extract<LateReply, { kind: 'created' | 'createdAs' | 'published' }>,
    errno: Errno | 'EPERM' | null,
  ): void {
    const { inodes, serving } = this.#parts;
    const { tree } = inodes;
    const own = reply.kind === 'createdAs' ? tree.get(reply.inode) : undefined;
    const found = errno === null && own === undefined ? tree.find(reply.path) : null;
    const node = own ?? (found?.ok === true ? found.value : null);
    // Another node has made the file first: here the kernel knows the name under another inode.
    if (reply.kind === 'createdAs' && own === undefined) this.#invalidation.names();
    // True when another node has created the same file first, and has written to it. A file that close(2) has created has this node's
    // contents.
    const hasContents = reply.kind !== 'published' && node !== null && node.data.length > 0;
    // The condition of an exclusive create was that nothing has this path.
    const failed = errno === 'ESTALE' ? 'EEXIST' : errno;
    serving.created({ handle: reply.handle, inode: node?.inode ?? null, hasContents, errno: failed });
    this.#submitAll();
  }
}
