/**
 * Carries a new authkey to one node. It travels in the record of the rollout, over a cluster network that is not encrypted yet, so it
 * is encrypted for a key pair that only the memory of that node's agent has.
 */
import { createCipheriv, createDecipheriv, createECDH, hash, type ECDH } from 'node:crypto';

const CIPHER = 'aes-256-gcm';
/** Each sender has a new key pair, so the nonce may be constant. */
const NONCE = Buffer.alloc(12);

function createPair(): ECDH {
  const pair = createECDH('prime256v1');
  pair.generateKeys();
  return pair;
}

const deriveKey = (own: ECDH, publicKey: string): Buffer =>
  hash('sha256', own.computeSecret(publicKey, 'base64'), 'buffer');

/** `authkey`: in base64. `publicKey`: that of a `KeyRecipient`. */
export function sealKey(authkey: string, publicKey: string): string {
  const sender = createPair();
  const cipher = createCipheriv(CIPHER, deriveKey(sender, publicKey), NONCE);
  const body = Buffer.concat([cipher.update(authkey, 'base64'), cipher.final()]);
  return [sender.getPublicKey(), body, cipher.getAuthTag()].map((part) => part.toString('base64')).join(' ');
}

export class KeyRecipient {
  readonly #pair = createPair();

  get publicKey(): string {
    return this.#pair.getPublicKey('base64');
  }

  /** Null when the key was sealed for another recipient, or is damaged. */
  open(sealed: string): Buffer | null {
    const [sender = '', body = '', tag = ''] = sealed.split(' ');
    try {
      const decipher = createDecipheriv(CIPHER, deriveKey(this.#pair, sender), NONCE, { authTagLength: 16 });
      decipher.setAuthTag(tag, 'base64');
      return Buffer.concat([decipher.update(body, 'base64'), decipher.final()]);
    } catch {
      return null;
    }
  }
}
