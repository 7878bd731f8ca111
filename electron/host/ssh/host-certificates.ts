/** Verifies the certificate of a server as ssh(1) does (PROTOCOL.certkeys of OpenSSH). */
import { createPublicKey, verify, type webcrypto } from 'node:crypto';
import { type Certificate, isValid } from './certificates.ts';
import { allowsSignature } from './key-policy.ts';
import { matchesList } from './patterns.ts';
import type { ResolvedTarget } from './target.ts';
import { fieldsOf } from './wire.ts';

const CURVES: Readonly<Record<string, { readonly crv: string; readonly bytes: number; readonly hash: string }>> = {
  'ecdsa-sha2-nistp256': { crv: 'P-256', bytes: 32, hash: 'sha256' },
  'ecdsa-sha2-nistp384': { crv: 'P-384', bytes: 48, hash: 'sha384' },
  'ecdsa-sha2-nistp521': { crv: 'P-521', bytes: 66, hash: 'sha512' },
};

/** Converts a number of RFC 4251, 5 to a fixed length. */
const withLength = (number: Buffer, bytes: number): Buffer =>
  Buffer.concat([Buffer.alloc(bytes), number]).subarray(-bytes);

/** Null for an algorithm that is not supported. SHA-1 is among them, as in the default of CASignatureAlgorithms. */
function isSignedByAuthority({ authority, signature, signed }: Certificate): boolean | null {
  const key = fieldsOf(authority);
  const proof = fieldsOf(signature);
  const keyType = key.string().toString();
  const algorithm = proof.string().toString();
  const encode = (bytes: Buffer): string => bytes.toString('base64url');
  const check = (hash: string | null, jwk: webcrypto.JsonWebKey, bytes: Buffer): boolean =>
    verify(hash, signed, { key: createPublicKey({ key: jwk, format: 'jwk' }), dsaEncoding: 'ieee-p1363' }, bytes);

  if (keyType === 'ssh-rsa' && /^rsa-sha2-(?:256|512)$/.test(algorithm)) {
    const [e, n] = [key.string(), key.string()].map((number) => encode(number.subarray(number[0] === 0 ? 1 : 0)));
    return check(`sha${algorithm.slice(-3)}`, { kty: 'RSA', e: e ?? '', n: n ?? '' }, proof.string());
  }
  if (keyType !== algorithm) return null;
  if (keyType === 'ssh-ed25519')
    return check(null, { kty: 'OKP', crv: 'Ed25519', x: encode(key.string()) }, proof.string());
  const curve = Object.hasOwn(CURVES, keyType) ? CURVES[keyType] : undefined;
  if (curve === undefined) return null;
  const { bytes, crv, hash } = curve;
  // The name of the curve precedes its point, whose first byte says that it is uncompressed.
  key.string();
  const point = key.string().subarray(1);
  const numbers = fieldsOf(proof.string());
  const jwk = { kty: 'EC', crv, x: encode(point.subarray(0, bytes)), y: encode(point.subarray(bytes)) };
  return check(hash, jwk, Buffer.concat([withLength(numbers.string(), bytes), withLength(numbers.string(), bytes)]));
}

/** Returns why a certificate does not identify the server, or null when it does. The caller decides whether its authority is trusted. */
export function findCertificateProblem(certificate: Certificate, target: ResolvedTarget, nowMs: number): string | null {
  const name = target.hostKeyAlias ?? target.address.toLowerCase();
  try {
    if (!allowsSignature(target, 'CASignatureAlgorithms', fieldsOf(certificate.signature).string().toString()))
      return 'is signed with an algorithm that your SSH setting CASignatureAlgorithms excludes';
    const isSigned = isSignedByAuthority(certificate);
    if (isSigned === null) return 'is signed with an algorithm that the app does not support (CASignatureAlgorithms)';
    if (!isSigned) return 'has an invalid signature';
  } catch {
    return 'has an invalid signature';
  }
  const { hasCriticalOptions, isForHost, principals, validFromMs } = certificate;
  if (!isForHost) return 'is a user certificate';
  if (!isValid(certificate, nowMs)) return nowMs < validFromMs ? 'is not valid yet' : 'has expired';
  if (principals.length > 0 && !principals.some((principal) => matchesList([principal], name)))
    return `is not issued for the name ${name}`;
  return hasCriticalOptions ? 'has critical options' : null;
}
