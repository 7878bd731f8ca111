/** Applies the SSH settings that restrict keys: PubkeyAcceptedAlgorithms, CASignatureAlgorithms and RequiredRSASize. Pure. */
import { decodeCertificate } from './certificates.ts';
import { matchesList } from './patterns.ts';
import type { ResolvedTarget, SignatureSetting } from './target.ts';
import { certificateAlgorithm, fieldsOf, isCertificate, plainTypeOf } from './wire.ts';

/** A list that begins with `+` or `^` only adds to the defaults, so it excludes nothing. */
export function allowsSignature({ algorithms }: ResolvedTarget, setting: SignatureSetting, algorithm: string): boolean {
  const list = algorithms[setting];
  if (list === null || /^[+^]/.test(list)) return true;
  return matchesList(list.replace(/^-/, '').split(','), algorithm) !== list.startsWith('-');
}

/** Checks a public key or certificate, in SSH wire format, against RequiredRSASize. Returns false for other key types. */
export function isRsaKeyTooShort({ minRsaBits }: ResolvedTarget, blob: Buffer): boolean {
  const fields = fieldsOf(decodeCertificate(blob)?.key ?? blob);
  if (fields.string().toString() !== 'ssh-rsa') return false;
  // The exponent precedes the modulus.
  fields.string();
  return BigInt(`0x0${fields.string().toString('hex')}`).toString(2).length < minRsaBits;
}

/** Returns the setting that forbids a login with this key or certificate, or null. */
export function findExcludingSetting(target: ResolvedTarget, blob: Buffer): string | null {
  if (isRsaKeyTooShort(target, blob)) return 'RequiredRSASize';
  const type = plainTypeOf(blob);
  const isAllowed = (type === 'ssh-rsa' ? ['rsa-sha2-512', 'rsa-sha2-256', type] : [type])
    .map((algorithm) => (isCertificate(blob) ? certificateAlgorithm(algorithm) : algorithm))
    .some((algorithm) => allowsSignature(target, 'PubkeyAcceptedAlgorithms', algorithm));
  return isAllowed ? null : 'PubkeyAcceptedAlgorithms';
}
