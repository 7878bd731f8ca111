/**
 * AES-GCM by the functions of OpenSSL that Node has in its binary. node:crypto makes a cipher for each packet, and prepares the key
 * again: that takes three to five times as long (measured).
 */
import { createCipheriv, type CipherGCMTypes } from 'node:crypto';
import { loadKoffi } from '../../os/native-calls.ts';
import { briefBytes } from '../../core/totem/brief-bytes.ts';
import { TAG_BYTES } from '../../core/totem/security/cluster-key.ts';

/** A key that is ready for use. `head`: so many bytes of the datagram are only authenticated. */
export interface GcmKey {
  /** Writes the ciphertext and the tag into the datagram, after its head. */
  seal(nonce: Uint8Array, datagram: Uint8Array, head: number, plain: Uint8Array): void;
  /** Returns null for a wrong tag. */
  open(nonce: Uint8Array, datagram: Uint8Array, head: number): Uint8Array | null;
}

type Pointer = Uint8Array | object | null;

interface OpenSsl {
  readonly cipherOf: Readonly<Record<CipherGCMTypes, () => Pointer>>;
  readonly make: () => Pointer;
  readonly free: (context: Pointer) => void;
  /** Each returns 1 when it went well. */
  readonly begin: (context: Pointer, cipher: Pointer, engine: null, key: Pointer, iv: Pointer, seals: number) => number;
  readonly update: (context: Pointer, out: Pointer, length: Uint8Array, data: Uint8Array, bytes: number) => number;
  readonly end: (context: Pointer, out: Uint8Array, length: Uint8Array) => number;
  readonly control: (context: Pointer, command: number, bytes: number, tag: Uint8Array) => number;
}

/** EVP_CTRL_AEAD_GET_TAG and EVP_CTRL_AEAD_SET_TAG of openssl/evp.h. */
const GET_TAG = 0x10;
const SET_TAG = 0x11;
/** The last argument of EVP_CipherInit_ex. */
const OPENS = 0;
const SEALS = 1;
const AS_BEFORE = -1;
const unused = new Uint8Array(16);
const length = new Uint8Array(4);

let loaded: OpenSsl | null | undefined;

/** Null where node:crypto must do it: this program has no such functions, or they give another result. */
export function gcmKey(algorithm: CipherGCMTypes, key: Uint8Array): GcmKey | null {
  if (loaded === undefined) loaded = load();
  return loaded && new NativeKey(loaded, algorithm, key);
}

function load(): OpenSsl | null {
  try {
    const koffi = loadKoffi();
    const program = koffi.load(null);
    const found: OpenSsl = {
      cipherOf: {
        'aes-128-gcm': program.func('void *EVP_aes_128_gcm()'),
        'aes-192-gcm': program.func('void *EVP_aes_192_gcm()'),
        'aes-256-gcm': program.func('void *EVP_aes_256_gcm()'),
      },
      make: program.func('void *EVP_CIPHER_CTX_new()'),
      free: program.func('void EVP_CIPHER_CTX_free(void *)'),
      begin: program.func('int EVP_CipherInit_ex(void *, void *, void *, const void *, const void *, int)'),
      update: program.func('int EVP_CipherUpdate(void *, void *, void *, const void *, int)'),
      end: program.func('int EVP_CipherFinal_ex(void *, void *, void *)'),
      control: program.func('int EVP_CIPHER_CTX_ctrl(void *, int, int, void *)'),
    };
    return isRight(found) ? found : null;
  } catch {
    return null;
  }
}

/** Compares with node:crypto: the program may have another library of that name. */
function isRight(ssl: OpenSsl): boolean {
  const key = new Uint8Array(32).fill(7);
  const nonce = new Uint8Array(12).fill(5);
  const plain = new Uint8Array(33);
  const head = 9;
  const datagram = new Uint8Array(head + plain.length + TAG_BYTES).fill(3);
  const cipher = createCipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES });
  cipher.setAAD(datagram.subarray(0, head));
  const expected = Buffer.concat([
    datagram.subarray(0, head),
    cipher.update(plain),
    cipher.final(),
    cipher.getAuthTag(),
  ]);
  const ours = new NativeKey(ssl, 'aes-256-gcm', key);
  ours.seal(nonce, datagram, head, plain);
  const isSame = expected.equals(datagram) && ours.open(nonce, datagram, head)?.length === plain.length;
  datagram[head] = (datagram[head] ?? 0) ^ 1;
  return isSame && ours.open(nonce, datagram, head) === null;
}

class NativeKey implements GcmKey {
  readonly #ssl: OpenSsl;
  readonly #sealing: Pointer;
  readonly #opening: Pointer;

  constructor(ssl: OpenSsl, algorithm: CipherGCMTypes, key: Uint8Array) {
    this.#ssl = ssl;
    const context = (seals: number): Pointer => {
      const made = ssl.make();
      ended.register(this, made);
      well(ssl.begin(made, ssl.cipherOf[algorithm](), null, key, null, seals));
      return made;
    };
    [this.#sealing, this.#opening] = [context(SEALS), context(OPENS)];
  }

  seal(nonce: Uint8Array, datagram: Uint8Array, head: number, plain: Uint8Array): void {
    const ssl = this.#ssl;
    const context = this.#sealing;
    well(ssl.begin(context, null, null, null, nonce, AS_BEFORE));
    well(ssl.update(context, null, length, datagram, head));
    if (plain.length > 0) well(ssl.update(context, datagram.subarray(head), length, plain, plain.length));
    well(ssl.end(context, unused, length));
    well(ssl.control(context, GET_TAG, TAG_BYTES, datagram.subarray(head + plain.length)));
  }

  open(nonce: Uint8Array, datagram: Uint8Array, head: number): Uint8Array | null {
    const ssl = this.#ssl;
    const context = this.#opening;
    const end = datagram.length - TAG_BYTES;
    const plain = briefBytes(end - head);
    well(ssl.begin(context, null, null, null, nonce, AS_BEFORE));
    well(ssl.control(context, SET_TAG, TAG_BYTES, datagram.subarray(end)));
    well(ssl.update(context, null, length, datagram, head));
    if (plain.length > 0) well(ssl.update(context, plain, length, datagram.subarray(head), plain.length));
    return ssl.end(context, unused, length) === 1 ? plain : null;
  }
}

/**
 * Frees the contexts of a key that nobody uses any more. It holds only the pointer: a function made in the constructor would hold the key
 * too, which would then never be collected.
 */
const ended = new FinalizationRegistry((context: Pointer) => loaded?.free(context));

function well(result: number): void {
  if (result !== 1) throw new Error('OpenSSL encryption failed');
}
