/**
 * Messages that wait until Corosync accepts them, in order. CS_ERR_TRY_AGAIN is the only flow control:
 * cpg_flow_control_state_get always answers "disabled" since Corosync 2.
 */
import type { NodeId } from '../../core/totem/ids.ts';
import { EngineDown } from '../../core/engine/engine.ts';
import { CS, csError } from './corosync-calls.ts';

/** Milliseconds between attempts to send, because Corosync does not notify when it accepts more. */
const AGAIN_MS = 2;

interface Waiting {
  readonly payload: Uint8Array;
  readonly pieces: readonly Piece[];
  /** How many pieces Corosync has accepted. */
  taken: number;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class Outbox {
  readonly #send: (piece: Piece) => number;
  readonly #largest: () => number;
  #waiting: Waiting[] = [];
  #timer: NodeJS.Timeout | null = null;

  /** `send` returns a code (CS); `largest` is called for every message. */
  constructor(send: (piece: Piece) => number, largest: () => number) {
    this.#send = send;
    this.#largest = largest;
  }

  /** Resolves when Corosync has accepted the message; rejects with EngineDown when Corosync is gone. */
  put(payload: Uint8Array): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ payload, pieces: piecesOf(payload, this.#largest()), taken: 0, resolve, reject });
      if (this.#waiting.length === 1) this.pump();
    });
  }

  /** Sends waiting messages until Corosync accepts no more. */
  pump(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    for (let head = this.#waiting[0]; head !== undefined; head = this.#waiting[0]) {
      const piece = head.pieces[head.taken];
      // All pieces are sent but not delivered: a view may still require a repetition, so no other message may overtake.
      if (piece === undefined) return;
      const code = this.#send(piece);
      if (code === CS.tryAgain) {
        this.#timer = setTimeout(() => this.pump(), AGAIN_MS);
        return;
      }
      if (code !== CS.ok) return this.fail(csError(code));
      head.taken += 1;
      if (head.taken < head.pieces.length) continue;
      head.resolve();
      if (head.pieces.length === 1) this.#waiting.shift();
    }
  }

  /** One of this process's messages was delivered. */
  returned(payload: Uint8Array): void {
    const head = this.#waiting[0];
    if (head !== undefined && isAllTaken(head) && head.payload.length === payload.length) this.#waiting.shift();
    if (this.#waiting.length > 0) this.pump();
  }

  /** At a view, a message in pieces that was not delivered is sent again from its beginning. */
  view(): void {
    const head = this.#waiting[0];
    if (head === undefined || head.pieces.length === 1 || head.taken === 0) return;
    head.taken = 0;
    this.pump();
  }

  /** Corosync is gone: rejects all waiting messages. */
  fail(reason: string): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    for (const { reject } of this.#waiting.splice(0)) reject(new EngineDown(reason));
  }
}

const isAllTaken = ({ pieces, taken }: Waiting): boolean => pieces.length > 1 && taken === pieces.length;

/**
 * Splits messages that are too large for CPG (about 1 MiB; a group message has up to 1 MiB and a head). libcpg can split
 * them itself, but then it blocks its caller for up to a second while Corosync is busy, can give up in the middle, and a
 * process that joins meanwhile misses a message that the others deliver in the same view. Here, a message that a change of
 * view interrupts counts as not sent on every member, and the sender repeats all of it. This is its first byte.
 */
const KIND = { whole: 0, first: 1, middle: 2, last: 3 } as const;

/** One piece of a message, sent as two parts. */
export type Piece = readonly [kind: Uint8Array, bytes: Uint8Array];

/** `largest`: most bytes of a piece, with its first byte. */
export function piecesOf(payload: Uint8Array, largest: number): Piece[] {
  const room = largest - 1;
  if (payload.length <= room) return [[Uint8Array.of(KIND.whole), payload]];
  const count = Math.ceil(payload.length / room);
  return Array.from({ length: count }, (_, index): Piece => {
    const kind = index === 0 ? KIND.first : index === count - 1 ? KIND.last : KIND.middle;
    return [Uint8Array.of(kind), payload.subarray(index * room, (index + 1) * room)];
  });
}

/** Joins the pieces of each sender's messages. */
export class Assembly {
  readonly #begun = new Map<NodeId, Uint8Array[]>();

  /** Returns the message that this piece completes, or null. Drops pieces whose beginning is missing. */
  take(sender: NodeId, bytes: Uint8Array): Uint8Array | null {
    const body = bytes.subarray(1);
    switch (bytes[0]) {
      case KIND.whole:
        return body;
      case KIND.first:
        this.#begun.set(sender, [body]);
        return null;
      case KIND.middle:
        this.#begun.get(sender)?.push(body);
        return null;
      case KIND.last: {
        const begun = this.#begun.get(sender);
        this.#begun.delete(sender);
        return begun === undefined ? null : Buffer.concat([...begun, body]);
      }
      default:
        return null;
    }
  }

  /** At a view, every member forgets the same incomplete messages. */
  view(): void {
    this.#begun.clear();
  }
}
