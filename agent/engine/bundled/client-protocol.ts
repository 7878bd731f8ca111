/**
 * The protocol between the bundled engine and other processes of this node. A frame is length (4 bytes, big-endian), type
 * (1 byte) and JSON. While a node is upgraded, the two sides are of different releases.
 */
import type { EngineStatus, ReloadReport } from '../../core/engine/engine.ts';
import type { PacketCounts } from './traffic.ts';

/** The only type. */
const JSON_FRAME = 1;
const HEAD = 5;
/** Bytes of the longest frame. */
const MAX_FRAME_SIZE = 8 * 1024 * 1024;

export function frameOf(value: EngineRequest | EngineEvent): Buffer {
  const text = Buffer.from(JSON.stringify(value));
  const head = Buffer.allocUnsafe(HEAD);
  head.writeUInt32BE(text.length, 0);
  head[4] = JSON_FRAME;
  return Buffer.concat([head, text]);
}

/** The bytes are not of this protocol: another program is at the other end. */
export class NotFrames extends Error {
  override readonly name = 'NotFrames';
}

/** Splits a byte stream into the values of its frames. Throws NotFrames on anything else. */
export class FrameReader {
  #bytes: Buffer = Buffer.alloc(0);

  *read(chunk: Buffer): Generator<unknown> {
    this.#bytes = Buffer.concat([this.#bytes, chunk]);
    while (this.#bytes.length >= HEAD) {
      const size = this.#bytes.readUInt32BE(0);
      const type = this.#bytes[4];
      if (size > MAX_FRAME_SIZE || type !== JSON_FRAME)
        throw new NotFrames(`invalid frame: type ${type}, ${size} bytes`);
      if (this.#bytes.length < HEAD + size) return;
      const text = this.#bytes.toString('utf8', HEAD, HEAD + size);
      this.#bytes = this.#bytes.subarray(HEAD + size);
      yield valueOf(text);
    }
  }
}

function valueOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new NotFrames('invalid frame: it is not JSON');
  }
}

/** Milliseconds between two signs of life of an engine. */
export const ALIVE_INTERVAL = 1000;

export type EngineCall = { readonly call: 'expected'; readonly votes: number } | { readonly call: 'reload' };

export type EngineRequest = (EngineCall | { readonly call: 'packets' }) & { readonly id: number };

/** Sent by the engine; `status` comes first on every connection. */
export type EngineEvent =
  | {
      readonly kind: 'answer';
      readonly id: number;
      readonly error: string | null;
      readonly report: ReloadReport | null;
    }
  | { readonly kind: 'status'; readonly status: EngineStatus }
  /** The answer to the call `packets`. */
  | { readonly kind: 'packets'; readonly counts: PacketCounts }
  /** Sent every ALIVE_INTERVAL, because the connections of an engine that hangs stay open. */
  | { readonly kind: 'alive' };
