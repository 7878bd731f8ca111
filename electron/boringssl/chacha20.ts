/** The stream cipher ChaCha20 (RFC 8439, 2.4), which BoringSSL does not offer by itself. chacha20-poly1305@openssh.com is built on it. */

/** "expand 32-byte k" */
const CONSTANTS = [0x61707865, 0x3320646e, 0x79622d32, 0x6b206574];
const BLOCK_BYTES = 64;
const COUNTER = 12;

export class ChaCha20 {
  readonly #state = new Int32Array(16);
  readonly #mixed = new Int32Array(16);
  readonly #stream = Buffer.alloc(BLOCK_BYTES);
  #used = BLOCK_BYTES;

  /** As in OpenSSL, `iv` is the counter of 4 bytes, little-endian, and then the nonce of 12. */
  constructor(key: Buffer, iv: Buffer) {
    if (key.length !== 32 || iv.length !== 16) throw new RangeError('ChaCha20 takes a key of 32 bytes and an IV of 16');
    this.#state.set(CONSTANTS);
    for (let word = 0; word < 8; word++) this.#state[4 + word] = key.readInt32LE(4 * word);
    for (let word = 0; word < 4; word++) this.#state[COUNTER + word] = iv.readInt32LE(4 * word);
  }

  /** Encrypts and decrypts alike. */
  update(data: Uint8Array): Buffer {
    const result = Buffer.allocUnsafe(data.length);
    const stream = this.#stream;
    for (let at = 0; at < data.length;) {
      if (this.#used === BLOCK_BYTES) this.#nextBlock();
      let used = this.#used;
      for (; used < BLOCK_BYTES && at < data.length; used++, at++) result[at] = (data[at] ?? 0) ^ (stream[used] ?? 0);
      this.#used = used;
    }
    return result;
  }

  #nextBlock(): void {
    const state = this.#state;
    const mixed = this.#mixed;
    mixed.set(state);
    for (let round = 0; round < 10; round++) {
      for (let i = 0; i < 4; i++) quarterRound(mixed, i, 4 + i, 8 + i, 12 + i);
      for (let i = 0; i < 4; i++) quarterRound(mixed, i, 4 + ((i + 1) & 3), 8 + ((i + 2) & 3), 12 + ((i + 3) & 3));
    }
    for (let word = 0; word < 16; word++)
      this.#stream.writeInt32LE(((mixed[word] ?? 0) + (state[word] ?? 0)) | 0, 4 * word);
    state[COUNTER] = (state[COUNTER] ?? 0) + 1;
    this.#used = 0;
  }
}

const rotated = (word: number, bits: number): number => (word << bits) | (word >>> (32 - bits));

function quarterRound(words: Int32Array, atA: number, atB: number, atC: number, atD: number): void {
  let a = words[atA] ?? 0;
  let b = words[atB] ?? 0;
  let c = words[atC] ?? 0;
  let d = words[atD] ?? 0;
  a = (a + b) | 0;
  d = rotated(d ^ a, 16);
  c = (c + d) | 0;
  b = rotated(b ^ c, 12);
  a = (a + b) | 0;
  d = rotated(d ^ a, 8);
  c = (c + d) | 0;
  b = rotated(b ^ c, 7);
  words[atA] = a;
  words[atB] = b;
  words[atC] = c;
  words[atD] = d;
}
