/** Encrypts the packets of the bundled engine, and reads the files with the cluster's keys. */
import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createHmac,
  createSecretKey,
  type CipherGCMTypes,
  type KeyObject,
} from 'node:crypto';
import { readFileSync } from 'node:fs';
import { acceptedKeyFile, previousKeyFile, type NodeLayout } from '../../os/layout.ts';
import { err, messageOf, ok, type Result } from '../../core/result.ts';
import type { NodeId } from '../../core/totem/ids.ts';
import { TAG_BYTES, type ClusterKey, type SessionKey } from '../../core/totem/security/cluster-key.ts';
import { gcmKey, type GcmKey } from './gcm.ts';

/**
 * The values of crypto_cipher in corosync.conf(5). All are AES in GCM mode, which authenticates too, so crypto_hash is
 * ignored.
 */
type CipherName = 'aes128' | 'aes192' | 'aes256';

const CIPHERS: Readonly<Record<CipherName, { readonly algorithm: CipherGCMTypes; readonly bytes: number }>> = {
  aes128: { algorithm: 'aes-128-gcm', bytes: 16 },
  aes192: { algorithm: 'aes-192-gcm', bytes: 24 },
  aes256: { algorithm: 'aes-256-gcm', bytes: 32 },
};

const HASH = 'sha512';
const SALT = 'ringmaster cluster key 1';
const NONCE_BYTES = 12;
const OPTIONS = { authTagLength: TAG_BYTES };

/**
 * Makes a cluster key from the bytes of a key file. A session's key is one block of HKDF-Expand (RFC 5869) with SHA-512:
 * the cipher's key, and after 32 bytes the voucher. Written as one HMAC, because hkdfSync repeats the extraction in each
 * call (7.4 us against 3.8 us here) and every packet of an unknown session costs one of these.
 */
export function clusterKey(secret: Uint8Array, cipher: CipherName): ClusterKey {
  const { algorithm, bytes } = CIPHERS[cipher];
  const extracted = createSecretKey(createHmac(HASH, SALT).update(secret).digest());
  const id = createHash('sha256').update(`ringmaster key id ${algorithm}\n`).update(secret).digest().readUInt32BE(0);
  return {
    id,
    session: (sender: NodeId, session: Uint8Array): SessionKey => {
      const node = Buffer.allocUnsafe(5);
      node.writeUInt32BE(sender, 0);
      node[4] = session.length;
      const block = createHmac(HASH, extracted)
        .update(algorithm)
        .update(node)
        .update(session)
        .update(FIRST_BLOCK)
        .digest();
      return new AeadSession(algorithm, block.subarray(0, bytes), block.readUInt32BE(32));
    },
  };
}

/** The counter of HKDF-Expand's only block. */
const FIRST_BLOCK = Buffer.of(1);

class AeadSession implements SessionKey {
  readonly voucher: number;
  readonly #algorithm: CipherGCMTypes;
  readonly #bytes: Buffer;
  /** Made at the first use: most unknown sessions need only the voucher. */
  #key: GcmKey | null = null;
  readonly #nonce = Buffer.alloc(NONCE_BYTES);

  constructor(algorithm: CipherGCMTypes, bytes: Buffer, voucher: number) {
    this.#algorithm = algorithm;
    this.#bytes = bytes;
    this.voucher = voucher;
  }

  seal(counter: number, datagram: Uint8Array, head: number, plain: Uint8Array): void {
    this.#ready(counter).seal(this.#nonce, datagram, head, plain);
  }

  open(counter: number, datagram: Uint8Array, head: number): Uint8Array | null {
    return datagram.length - TAG_BYTES < head ? null : this.#ready(counter).open(this.#nonce, datagram, head);
  }

  /** Sets the nonce, 96 bits that end with the counter (NIST SP 800-38D, section 8.2.1), and returns the key. */
  #ready(counter: number): GcmKey {
    this.#nonce.writeUIntBE(counter, NONCE_BYTES - 6, 6);
    this.#key ??= gcmKey(this.#algorithm, this.#bytes) ?? cryptoKey(this.#algorithm, createSecretKey(this.#bytes));
    return this.#key;
  }
}

/** With node:crypto. */
export const cryptoKey = (algorithm: CipherGCMTypes, key: KeyObject): GcmKey => ({
  seal: (nonce, datagram, head, plain) => {
    const cipher = createCipheriv(algorithm, key, nonce, OPTIONS);
    cipher.setAAD(datagram.subarray(0, head));
    datagram.set(cipher.update(plain), head);
    cipher.final(); // empty: GCM has no padding
    datagram.set(cipher.getAuthTag(), head + plain.length);
  },
  open: (nonce, datagram, head) => {
    const end = datagram.length - TAG_BYTES;
    const decipher = createDecipheriv(algorithm, key, nonce, OPTIONS);
    decipher.setAAD(datagram.subarray(0, head));
    decipher.setAuthTag(datagram.subarray(end));
    const plain = decipher.update(datagram.subarray(head, end));
    try {
      decipher.final();
    } catch {
      return null; // final() throws only for a wrong tag
    }
    return plain;
  },
});

/** Bytes. Corosync's limits: at least 1024 bits, and at most the 4096 bytes of knet. */
const MIN_KEY_LENGTH = 128;
const MAX_KEY_LENGTH = 4096;

interface KeyFiles {
  /** /etc/corosync/authkey: encrypts and decrypts. */
  readonly sealing: Uint8Array;
  /** Keys that only decrypt, while the key is being replaced: the next one, the previous one, or none. */
  readonly accepted: readonly Uint8Array[];
}

const COPY = 'copy it from another node';

/** Reads the key files. The error names the file and what to do. */
export function readKeys(layout: Pick<NodeLayout, 'authkey'>): Result<KeyFiles, string> {
  const sealing = readKey(layout.authkey);
  if (!sealing.ok) return sealing;
  if (sealing.value === null)
    return err(`${layout.authkey} is missing, but crypto_cipher or secauth requires it: ${COPY}`);
  const accepted: Uint8Array[] = [];
  for (const file of [acceptedKeyFile(layout), previousKeyFile(layout)]) {
    const key = readKey(file);
    if (!key.ok) return key;
    if (key.value !== null) accepted.push(key.value);
  }
  return ok({ sealing: sealing.value, accepted });
}

/** The first key encrypts; all decrypt. */
export const clusterKeys = ({ sealing, accepted }: KeyFiles, cipher: CipherName): ClusterKey[] =>
  [sealing, ...accepted].map((secret) => clusterKey(secret, cipher));

function readKey(file: string): Result<Uint8Array | null, string> {
  let bytes: Buffer;
  try {
    bytes = readFileSync(file);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return ok(null);
    return err(`${file} cannot be read (${messageOf(error)}): ${COPY}`);
  }
  if (bytes.length < MIN_KEY_LENGTH)
    return err(`${file} has ${bytes.length * 8} bits, but a cluster key needs at least ${MIN_KEY_LENGTH * 8}: ${COPY}`);
  if (bytes.length > MAX_KEY_LENGTH)
    return err(`${file} has ${bytes.length} bytes, but a cluster key can have at most ${MAX_KEY_LENGTH}: ${COPY}`);
  return ok(bytes);
}
