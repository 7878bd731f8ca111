/** Reads a key file in the formats that ssh(1) reads. ssh2 lacks PKCS #8, which openssl and some clouds write. */
import { createPrivateKey, type KeyObject } from 'node:crypto';
import ssh2 from 'ssh2';
import type { ParsedKey } from 'ssh2';
import { messageOf } from '../../../agent/core/result.ts';
import { asField } from './wire.ts';

const OF_OPENSSL = /^-----BEGIN (?:RSA |EC |ENCRYPTED )?PRIVATE KEY-----/m;
const ENCRYPTED = /^(?:-----BEGIN ENCRYPTED |Proc-Type: 4,ENCRYPTED)/m;

/** The error of an encrypted key that stays locked has the word "passphrase". */
export function parseKeyFile(file: Buffer, passphrase: string | null): ParsedKey | Error {
  const text = file.toString('latin1');
  if (OF_OPENSSL.test(text)) {
    const isEncrypted = ENCRYPTED.test(text);
    if (isEncrypted && passphrase === null) return new Error('it needs a passphrase');
    let key: KeyObject;
    try {
      key = createPrivateKey({ key: file, ...(passphrase !== null && { passphrase }) });
    } catch (error) {
      return new Error(isEncrypted ? 'the passphrase is wrong' : messageOf(error));
    }
    return forSsh2(key);
  }
  const parsed = ssh2.utils.parseKey(file, passphrase ?? undefined);
  // ssh2 reads PuTTY's keys in the old format 2 only, and no ECDSA or Ed25519 there.
  if (parsed instanceof Error && text.startsWith('PuTTY-User-Key-File-') && isUnsupported(parsed))
    return new Error('it is in PuTTY format: in PuTTYgen, choose Conversions, Export OpenSSH key');
  return parsed;
}

function forSsh2(key: KeyObject): ParsedKey | Error {
  switch (key.asymmetricKeyType) {
    case 'rsa':
      return ssh2.utils.parseKey(key.export({ type: 'pkcs1', format: 'pem' }));
    case 'ec':
      return ssh2.utils.parseKey(key.export({ type: 'sec1', format: 'pem' }));
    case 'ed25519':
      return ssh2.utils.parseKey(ed25519OfOpenSsh(key));
    default:
      return new Error(`SSH does not support the key type ${key.asymmetricKeyType}`);
  }
}

/** Writes an Ed25519 key in OpenSSH's format (its PROTOCOL.key), because ssh2 reads that kind in no other. */
function ed25519OfOpenSsh(key: KeyObject): string {
  const { d = '', x = '' } = key.export({ format: 'jwk' });
  const seed = Buffer.from(d, 'base64url');
  const point = Buffer.from(x, 'base64url');
  const publicKey = Buffer.concat(['ssh-ed25519', point].map(asField));
  // Two equal check numbers, the keys, and an empty comment.
  const secret = Buffer.concat([Buffer.alloc(8), publicKey, ...[Buffer.concat([seed, point]), ''].map(asField)]);
  const padding = Buffer.from([1, 2, 3, 4, 5, 6, 7].slice(0, -secret.length & 7));
  const body = Buffer.concat([
    Buffer.from('openssh-key-v1\0'),
    ...['none', 'none', ''].map(asField),
    Buffer.from([0, 0, 0, 1]),
    ...[publicKey, Buffer.concat([secret, padding])].map(asField),
  ]);
  return `-----BEGIN OPENSSH PRIVATE KEY-----\n${body.toString('base64')}\n-----END OPENSSH PRIVATE KEY-----`;
}

const isUnsupported = ({ message: toolError }: Error): boolean => toolError.startsWith('Unsupported');
