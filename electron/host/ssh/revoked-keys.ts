/** Looks up a host key in the file of RevokedHostKeys (ssh_config(5)): a list of public keys, or a key revocation list (KRL). */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tryProgram } from '../../../agent/os/run-program.ts';
import { keyTypeOf } from './known-hosts.ts';

const KRL_MAGIC = 'SSHKRL\n';

/** `presented` is a key or a certificate, and `keys` are the plain keys in it. Rejects when the file cannot be read. */
export async function isRevoked(file: string, presented: Buffer, keys: readonly Buffer[]): Promise<boolean> {
  const text = await readFile(file, 'latin1');
  if (text.startsWith(KRL_MAGIC)) return isInRevocationList(file, presented);
  const listed = new Set(text.split('\n').flatMap((line) => /^\s*[^\s#]+\s+(\S+)/.exec(line)?.[1] ?? []));
  return [presented, ...keys].some((key) => listed.has(key.toString('base64')));
}

async function isInRevocationList(file: string, presented: Buffer): Promise<boolean> {
  const directory = await mkdtemp(join(tmpdir(), 'ringmaster-key-'));
  try {
    const keyFile = join(directory, 'key.pub');
    await writeFile(keyFile, `${keyTypeOf(presented)} ${presented.toString('base64')}\n`);
    const { code, stderr, stdout } = await tryProgram('ssh-keygen', ['-Q', '-f', file, keyFile], { inheritsEnv: true });
    if (code !== 0 && !stdout.includes('REVOKED')) throw new Error(stderr.trim());
    return code !== 0;
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
