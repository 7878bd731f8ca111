/** The cipher as the ring's security uses it. The real one is in the engine; tests can use a cheap one. */
import type { NodeId } from '../ids.ts';

/** A key of one sender's session. Each counter is used once, because it is the nonce. */
export interface SessionKey {
  /**
   * 32 bits that only a holder of the cluster's key can compute. They are sent in clear, so that packets of others are
   * refused without decrypting them and without storing their session.
   */
  readonly voucher: number;
  /**
   * Writes the ciphertext and tag of `plain` into `datagram` at `head`, and authenticates the bytes before `head`. There must
   * be room for plain.length + TAG_BYTES.
   */
  seal(counter: number, datagram: Uint8Array, head: number, plain: Uint8Array): void;
  /** Decrypts what `seal` wrote. Null when any bit of it, or of the first `head` bytes, was changed. */
  open(counter: number, datagram: Uint8Array, head: number): Uint8Array | null;
}

/**
 * A cached session key. `id` names the cluster key that it was derived from, and `epoch` the range of packet numbers that it encrypts.
 *
 * Keep this a class. With a plain object, V8 13 on some nodes optimised the code that seals packets, discarded the result, and began
 * again, about ten times a second. `node --trace-deopt` shows such a loop.
 */
export class KeyInUse {
  readonly id: number;
  readonly epoch: number;
  readonly key: SessionKey;

  constructor(id: number, epoch: number, key: SessionKey) {
    this.id = id;
    this.epoch = epoch;
    this.key = key;
  }
}

/** A key of the cluster, which all its nodes have. */
export interface ClusterKey {
  /** Identifies the key in packets: the first four bytes of a hash of key and cipher. */
  readonly id: number;
  /** Derives the key of a sender's session. Must be cheap: it is called for every packet of an unknown session. */
  session(sender: NodeId, session: Uint8Array): SessionKey;
}

/** Bytes of an AEAD's tag: 128 bits for AES-GCM (NIST SP 800-38D, section 5.2.1.2). */
export const TAG_BYTES = 16;
