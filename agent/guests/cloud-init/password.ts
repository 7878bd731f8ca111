/** Hashes `cipassword` before it reaches a guest's file, which every node has. */
import { cryptPassword, isHashOf } from '../crypt-password.ts';

/** The hashes that cloud-init recognises (cc_set_passwords.py). It would take any other one for the password itself. */
const KNOWN_HASH = /^\$(?:[156]|2[ay])(?:\$[\w./=]+){2,3}$/;
const OTHER_HASH = /^\$(?:y|gy|7|2b)\$.*\$/;

/** `present`: the guest's options. The same password keeps its hash, because another salt would give the guest a new instance id. */
export function withHashedPassword(
  options: Readonly<Record<string, string>>,
  present: ReadonlyMap<string, string>,
): Readonly<Record<string, string>> {
  const { cipassword } = options;
  if (cipassword === undefined || cipassword === '' || KNOWN_HASH.test(cipassword.trim())) return options;
  if (OTHER_HASH.test(cipassword))
    throw new Error(
      'cipassword: cloud-init does not support this hash type: specify the password, or a hash from "openssl passwd -6"',
    );
  if (/[\r\n\0]/.test(cipassword)) throw new Error('cipassword: the password must be one line');
  const former = present.get('cipassword') ?? '';
  const isSame = KNOWN_HASH.test(former) && isHashOf(former, cipassword);
  return { ...options, cipassword: isSame ? former : cryptPassword(cipassword) };
}
