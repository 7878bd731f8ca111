/** The lab's SSH keys: one for all clients (the app and the nodes), and one for each server. */
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import ssh2 from 'ssh2';

/** Creates the key pair FILE and FILE.pub unless it exists. Resolves to the public line. */
export async function ensureKey(file: string, comment: string): Promise<string> {
  if (!existsSync(file)) {
    const pair = newKeyPair(comment);
    await mkdir(dirname(file), { recursive: true, mode: 0o700 });
    await writeFile(`${file}.pub`, `${pair.public}\n`);
    // The private key is written last and renamed into place: if it exists, both files are complete.
    await writeFile(`${file}.new`, pair.private, { mode: 0o600 });
    await rename(`${file}.new`, file);
  }
  return readFileSync(`${file}.pub`, 'utf8').trim();
}

export const newKeyPair = (comment: string): { readonly public: string; readonly private: string } =>
  ssh2.utils.generateKeyPairSync('ed25519', { comment });

/** One line of known_hosts. A server on another port than 22 is written `[address]:port` (sshd(8)). */
export function knownHostsLine(names: readonly string[], port: number, publicKey: string): string {
  const [type = '', key = ''] = publicKey.split(' ');
  const labels = names.map((name) => (port === 22 ? name : `[${name}]:${port}`));
  return `${labels.join(',')} ${type} ${key}\n`;
}
