/**
 * Runs the code that answers the kernel's requests, without a kernel. The test encodes the requests itself, and decides when the
 * operations that they submit are done.
 */
import assert from 'node:assert/strict';
import { Drafts } from '../../../agent/pmxcfs/fuse/drafts.ts';
import { Handles } from '../../../agent/pmxcfs/fuse/handles.ts';
import { Inodes } from '../../../agent/pmxcfs/fuse/inodes.ts';
import type { LateReply } from '../../../agent/pmxcfs/fuse/late-reply.ts';
import { OPCODE, RequestBuffer } from '../../../agent/pmxcfs/fuse/protocol.ts';
import { RemoteRenames } from '../../../agent/pmxcfs/fuse/remote-renames.ts';
import { Serving } from '../../../agent/pmxcfs/fuse/serving.ts';
import { applyOperation } from '../../../agent/core/tree/apply.ts';
import { Tree } from '../../../agent/core/tree/tree.ts';
import type { AnyOperation } from '../../../agent/core/tree/types.ts';

/** No process can have this id, because it is above PID_MAX_LIMIT of Linux. */
export const PID = 2 ** 22 + 1;

export class ServedMount {
  readonly tree = new Tree();
  readonly handles = new Handles();
  readonly drafts = new Drafts(() => this.now);
  /** Milliseconds. */
  now = 0;
  readonly view = new Inodes(this.tree, {
    hostname: 'pve1',
    virtual: (name) => (name === '.version' || name === '.debug' ? Buffer.from('0\n') : null),
    orphan: (inode) => this.handles.orphan(inode),
    draft: (inode) => this.drafts.get(inode),
  });
  readonly replies: Buffer[] = [];
  readonly operations: { operation: AnyOperation; answer: LateReply }[] = [];
  readonly interrupted: bigint[] = [];
  readonly timedOut = new Set<bigint>();
  isInTouch = false;
  readonly renames = new RemoteRenames(
    () => 0,
    () => false,
  );
  readonly serving = new Serving(
    this.view,
    { handles: this.handles, drafts: this.drafts, renames: this.renames },
    {
      reply: (bytes) => void this.replies.push(Buffer.from(bytes)),
      submit: (_unique, operation, answer) => void this.operations.push({ operation, answer }),
      waits: () => undefined,
      goesOn: (unique) => !this.timedOut.has(unique),
      isTimedOut: (unique) => this.timedOut.has(unique),
      isInTouch: () => this.isInTouch,
      forgetAttributes: () => undefined,
      interrupt: (unique) => void this.interrupted.push(unique),
      debug: () => undefined,
    },
    () => undefined,
  );
  lastUnique = 2n;

  constructor() {
    this.view.writable = true;
  }

  put(path: string, data: string): number {
    this.apply({ kind: 'write', target: path, data: Buffer.from(data), create: true });
    const found = this.tree.find(path);
    assert.ok(found.ok);
    return found.value.inode;
  }
  apply(operation: AnyOperation): void {
    const stamp = { inode: this.tree.nextInode, mtimeS: 1, writer: 1, version: { epoch: 1, index: 1 } };
    assert.ok(applyOperation(this.tree, operation, stamp).ok);
  }

  /** Returns the errno (0: none) and the body of the reply; null when there was none. */
  ask(opcode: number, node: number, body: Uint8Array, pid = PID): { errno: number; body: Buffer } | null {
    const bytes = Buffer.alloc(40 + body.length);
    bytes.writeUInt32LE(bytes.length, 0);
    bytes.writeUInt32LE(opcode, 4);
    bytes.writeBigUInt64LE((this.lastUnique += 2n), 8);
    bytes.writeBigUInt64LE(BigInt(node), 16);
    bytes.writeUInt32LE(pid, 32);
    bytes.set(body, 40);
    const before = this.replies.length;
    this.serving.serve(new RequestBuffer(bytes).decode());
    const reply = this.replies[before];
    assert.ok(this.replies.length <= before + 1, 'a request is answered once');
    return reply === undefined ? null : { errno: Math.abs(reply.readInt32LE(4)), body: reply.subarray(16) };
  }

  /** Looks the name up in the root. Returns the inode. */
  lookUp(name: string, pid = PID): number {
    const answer = this.ask(OPCODE.lookup, 1, Buffer.from(`${name}\0`), pid);
    assert.equal(answer?.errno, 0);
    return Number(answer?.body.readBigUInt64LE(0));
  }
  open(node: number, flags: number, pid = PID): number {
    const body = Buffer.alloc(8);
    body.writeUInt32LE(flags, 0);
    const answer = this.ask(OPCODE.open, node, body, pid);
    assert.equal(answer?.errno, 0);
    return Number(answer?.body.readBigUInt64LE(0));
  }
  cutOff(node: number, pid = PID): number | null {
    const body = Buffer.alloc(88);
    body.writeUInt32LE(8 + 512, 0);
    return this.ask(OPCODE.setattr, node, body, pid)?.errno ?? null;
  }
  write(node: number, handle: number, data: string, at = 0, flags = 0): number | null {
    const body = Buffer.alloc(40 + data.length);
    body.writeBigUInt64LE(BigInt(handle), 0);
    body.writeBigUInt64LE(BigInt(at), 8);
    body.writeUInt32LE(data.length, 16);
    body.writeBigUInt64LE(99n, 24);
    body.writeUInt32LE(flags, 32);
    body.write(data, 40, 'latin1');
    return this.ask(OPCODE.write, node, body)?.errno ?? null;
  }
  flush(node: number, handle: number, owner = 99n): number | null {
    const body = Buffer.alloc(24);
    body.writeBigUInt64LE(BigInt(handle), 0);
    body.writeBigUInt64LE(owner, 16);
    return this.ask(OPCODE.flush, node, body)?.errno ?? null;
  }
  read(node: number, handle: number, offset = 0, size = 4096): string {
    const body = Buffer.alloc(40);
    body.writeBigUInt64LE(BigInt(handle), 0);
    body.writeBigUInt64LE(BigInt(offset), 8);
    body.writeUInt32LE(size, 16);
    return this.ask(OPCODE.read, node, body)?.body.toString('latin1') ?? '';
  }
}
