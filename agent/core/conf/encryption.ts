/** How the packets of a cluster are protected: one choice, spread over three keys. */
import { holdsForAll, requiresEncryption, type Builds } from './builds.ts';
import { setValue } from './edits.ts';
import { model, type CorosyncConf } from './model.ts';
import type { Dialect } from './rules/report.ts';
import { parse } from './syntax.ts';

/** How packets are protected (totemconfig.c): `secauth: on` stands for a cipher and a hash that are not given. */
export function encryptionOf(
  { secauth, cryptoCipher, cryptoHash }: CorosyncConf['totem'],
  dialect: Dialect = 'corosync3',
  builds?: Builds,
): { readonly cipher: string; readonly hash: string } {
  // Corosync 2 encrypts unless it is told otherwise (totem_get_crypto in exec/totemconfig.c of 2.4).
  const byDefault = dialect === 'corosync3' && holdsForAll(builds, requiresEncryption) ? 'on' : 'off';
  const on = dialect === 'corosync2' ? secauth !== 'off' : (secauth ?? byDefault) === 'on';
  const hash = dialect === 'corosync2' ? 'sha1' : 'sha256';
  return { cipher: cryptoCipher ?? (on ? 'aes256' : 'none'), hash: cryptoHash ?? (on ? hash : 'none') };
}

/** KNET_MIN_KEY_LEN, in bytes. Corosync does not start with a shorter key. */
export const MIN_KEY_LENGTH = 128;

export const AUTHKEY = '/etc/corosync/authkey';

/** The file from which the key is read. Null without encryption and authentication, and with an inline key. */
export function keyFileInUse(text: string): string | null {
  const { totem } = model(parse(text));
  return protectionOf(text) === 'none' ? null : (totem.keyFile ?? (totem.key === null ? AUTHKEY : null));
}

/** An apply can replace the authkey only in such a change, because neither the running engine nor a rollback reads it. */
export const startsToUseAuthkey = ({ after, before }: { readonly before: string; readonly after: string }): boolean =>
  keyFileInUse(after) === AUTHKEY && keyFileInUse(before) !== AUTHKEY;

export type Protection = 'encrypted' | 'signed' | 'none';

export function protectionOf(text: string, builds?: Builds): Protection {
  const { cipher, hash } = encryptionOf(model(parse(text)).totem, 'corosync3', builds);
  return cipher !== 'none' ? 'encrypted' : hash !== 'none' ? 'signed' : 'none';
}

/** Changes as few lines as possible. Keeps the cipher and the hash that the file names, unless they are `none`. */
export function protect(text: string, wanted: Protection): string {
  if (protectionOf(text) === wanted) return text;
  const { cryptoCipher, cryptoHash } = model(parse(text)).totem;
  const set = (before: string, name: string, value: string): string => setValue(before, 'totem', name, value);
  let made = set(text, 'secauth', wanted === 'none' ? 'off' : 'on');
  if (cryptoHash !== null && (cryptoHash === 'none') !== (wanted === 'none')) {
    made = set(made, 'crypto_hash', wanted === 'none' ? 'none' : 'sha256');
  }
  if (wanted === 'signed') return set(made, 'crypto_cipher', 'none');
  if (cryptoCipher !== null && (cryptoCipher === 'none') !== (wanted === 'none')) {
    made = set(made, 'crypto_cipher', wanted === 'none' ? 'none' : 'aes256');
  }
  return made;
}
