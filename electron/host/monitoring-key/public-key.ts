/** Reads the public key that a user gives for monitoring. */
import ssh2 from 'ssh2';
import { err, ok, type Result } from '../../../agent/core/result.ts';
import { fingerprintOf } from '../ssh/known-hosts.ts';

export interface PublicKey {
  /** The type and the key, without options and comment. */
  readonly text: string;
  readonly fingerprint: string;
}

export function readPublicKey(given: string): Result<PublicKey, string> {
  if (/PRIVATE KEY|^PuTTY-User-Key-File/m.test(given))
    return err('This is a private key, which must stay on the monitoring server. Use the file that ends in .pub.');
  const text = given.trim();
  if (!text.startsWith('---- BEGIN') && text.split(/^(?=(?:ssh|ecdsa|sk)-)/m).length > 1)
    return err('Enter one key at a time.');
  const key = ssh2.utils.parseKey(text);
  if (key instanceof Error || key.isPrivateKey() || key.type.includes('-cert-'))
    return err('This is not a public SSH key. Such a key is one line that begins with its type, such as ssh-ed25519.');
  const blob = key.getPublicSSH();
  return ok({ text: `${key.type} ${blob.toString('base64')}`, fingerprint: fingerprintOf(blob) });
}
