/** Hashes a password for shadow(5), with the crypt(3) of perl: every Debian has perl, and Node has no crypt. */
import { randomBytes } from 'node:crypto';
import { runProgramSync } from '../os/run-program.ts';

/** `setting` names the hash method and the salt. crypt(3) also reads both from an existing hash. */
// shellcheck skip: This is Perl.
const crypt = (password: string, setting: string): string =>
  runProgramSync('perl', ['-e', 'chomp(my ($s, $p) = <STDIN>); print crypt($p, $s)'], {
    input: `${setting}\n${password}\n`,
  });

export function cryptPassword(password: string): string {
  const hash = crypt(password, `$6$${randomBytes(12).toString('base64').replaceAll('+', '.')}$`);
  if (!hash.startsWith('$6$')) throw new Error('the password was not set: perl could not hash it');
  return hash;
}

export const isHashOf = (hash: string, password: string): boolean => crypt(password, hash) === hash;
