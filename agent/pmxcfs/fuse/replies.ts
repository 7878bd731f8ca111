/** Answers a request at once, or submits the operation that it waits for. */
import type { AnyOperation } from '../../core/tree/types.ts';
import type { LateReply } from './late-reply.ts';
import * as fuse from './protocol.ts';
import type { ErrnoName, Request } from './protocol.ts';

/** Functions of the mount for the code that answers requests. */
export interface ServingPort {
  /** Writes to the kernel. */
  reply(bytes: Uint8Array): void;
  /** Submits the operation, and replies when it is done. `unique` 0: no caller waits. `caller`: its process, or null. */
  submit(unique: bigint, operation: AnyOperation, reply: LateReply, caller: number | null): void;
  /** To be called when a request waits for the operation of another one. When it waits for too long it gets an error. */
  waits(unique: bigint): void;
  /** To be called when that operation is done. Returns false when the request has got an error already. */
  goesOn(unique: bigint): boolean;
  /** The caller of this request got a signal. */
  interrupt(unique: bigint): void;
  /** The caller of this request was told that the outcome is not known. */
  isTimedOut(unique: bigint): boolean;
  /** True for some milliseconds after a majority has confirmed a write of this node. */
  isInTouch(): boolean;
  /** Has the kernel ask for the attributes of this inode again. */
  forgetAttributes(inode: number): void;
  /** A process wrote to `.debug`. */
  debug(on: boolean): void;
}

export class Replies {
  readonly #port: ServingPort;

  constructor(port: ServingPort) {
    this.#port = port;
  }
  ok(request: Request, ...parts: readonly Uint8Array[]): void {
    this.#port.reply(fuse.answer(request.unique, ...parts));
  }
  fail(request: Request, errno: ErrnoName): void {
    this.#port.reply(fuse.failure(request.unique, errno));
  }
  submit(request: Request, operation: AnyOperation, reply: LateReply): void {
    this.#port.submit(request.unique, operation, reply, request.pid);
  }
  submitWithoutCaller(operation: AnyOperation, reply: LateReply = { kind: 'empty' }): void {
    this.#port.submit(0n, operation, reply, null);
  }
}
