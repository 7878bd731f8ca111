/** Reads OpenSSH's certificates (its PROTOCOL.certkeys and PROTOCOL.u2f), and the public part of its private key files. */
import { readFileSync } from 'node:fs';
import { asField, fieldsOf, isCertificate, plainTypeOf, times } from './wire.ts';

/** The fields of the public key within a certificate. */
const KEY_FIELDS: Readonly<Record<string, number>> = {
  'ssh-ed25519': 1,
  'ssh-rsa': 2,
  'ecdsa-sha2-nistp256': 2,
  'ecdsa-sha2-nistp384': 2,
  'ecdsa-sha2-nistp521': 2,
  'sk-ssh-ed25519@openssh.com': 2,
  'sk-ecdsa-sha2-nistp256@openssh.com': 3,
};

export interface Certificate {
  readonly blob: Buffer;
  /** The certified key, as `ParsedKey.getPublicSSH` gives it. */
  readonly key: Buffer;
  readonly validFromMs: number;
  readonly validUntilMs: number;
  readonly isForHost: boolean;
  readonly principals: readonly string[];
  readonly hasCriticalOptions: boolean;
  /** The public key of the certificate authority. */
  readonly authority: Buffer;
  /** The part of `blob` that the signature covers. */
  readonly signed: Buffer;
  readonly signature: Buffer;
}

/** Reads a certificate from its binary form; null when it is none, or of an unknown kind. */
export function decodeCertificate(blob: Buffer): Certificate | null {
  try {
    const reader = fieldsOf(blob);
    const keyType = plainTypeOf(blob);
    const fields = KEY_FIELDS[keyType];
    if (fields === undefined || !isCertificate(blob)) return null;
    // The type and a nonce.
    times(2, reader.string);
    const key = Buffer.concat([keyType, ...times(fields, reader.string)].map(asField));
    reader.number(8);
    const isForHost = reader.number(4) === 2;
    // The id.
    reader.string();
    const principals = listNames(reader.string());
    const validFromMs = reader.number(8) * 1000;
    const validUntilMs = reader.number(8) * 1000;
    const hasCriticalOptions = reader.string().length > 0;
    // The extensions and a reserved field.
    times(2, reader.string);
    const authority = reader.string();
    const signed = blob.subarray(0, reader.position());
    const terms = { isForHost, principals, validFromMs, validUntilMs, hasCriticalOptions };
    return { blob, key, ...terms, authority, signed, signature: reader.string() };
  } catch {
    return null;
  }
}

function listNames(packed: Buffer): string[] {
  const reader = fieldsOf(packed);
  const names: string[] = [];
  while (reader.position() < packed.length) names.push(reader.string().toString());
  return names;
}

/** Null for anything but the certificate of a user. */
export function parseCertificate(blob: Buffer): Certificate | null {
  const certificate = decodeCertificate(blob);
  return certificate?.isForHost === false ? certificate : null;
}

export const isValid = ({ validFromMs, validUntilMs }: Certificate, nowMs: number): boolean =>
  validFromMs <= nowMs && nowMs < validUntilMs;

/** Reads a `…-cert.pub` file; null when it is missing or holds no certificate. */
export function readCertificate(file: string): Certificate | null {
  try {
    return parseCertificate(Buffer.from(readFileSync(file, 'utf8').trim().split(/\s+/)[1] ?? '', 'base64'));
  } catch {
    return null;
  }
}

/** The public key in a private key file of OpenSSH, also when it is encrypted (PROTOCOL.key); null in other files. */
export function publicPartOf(text: string): Buffer | null {
  const body = /^-----BEGIN OPENSSH PRIVATE KEY-----([^-]+)-----END/.exec(text.trim())?.[1];
  try {
    const reader = fieldsOf(Buffer.from(body ?? '', 'base64').subarray('openssh-key-v1\0'.length));
    // Skip the cipher, the key derivation and its options.
    times(3, reader.string);
    return reader.number(4) === 1 ? reader.string() : null;
  } catch {
    return null;
  }
}
