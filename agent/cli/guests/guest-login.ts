/** Reads the public keys and the password that a person gives to a guest. */
import { statSync } from 'node:fs';
import { readSavedText } from '../../os/saved-text.ts';
import { askPassword } from '../terminal.ts';

const MAX_KEYS_BYTES = 256 * 1024;

export function keysInFile(file: string): string {
  if (file.length > 4096 || /^(?:ssh|ecdsa)-\S+ AAAA/.test(file))
    throw new Error('sshkeys: name the file with the keys, not a key');
  const facts = statSync(file, { throwIfNoEntry: false });
  if (facts === undefined) throw new Error(`sshkeys: there is no file ${file}`);
  if (facts.isDirectory() || facts.size > MAX_KEYS_BYTES)
    throw new Error(`sshkeys: ${file} is not a file of at most 256 KiB`);
  return readSavedText(file);
}

/** `--cipassword` without a value asks for it. */
export async function askedPassword(): Promise<string> {
  const password = await askPassword('New cloud-init user password: ');
  if (password === null) throw new Error('cipassword: it has no value, and there is no terminal to ask for one');
  if ((await askPassword('Repeat password: ')) !== password) throw new Error('passwords do not match');
  return password;
}
