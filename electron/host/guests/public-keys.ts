/** Finds the user's public SSH keys, to offer them for a new guest. It opens only files whose names end in .pub. */
import { readdir, readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { decodeText } from '../../../agent/core/text-encoding.ts';
import type { PublicKey } from '../api.ts';

const KEY = /^(?:ssh|ecdsa|sk)-[\w@.-]+ AAAA[A-Za-z0-9+/]+={0,2}(?: [^\p{Cc}]*)?$/u;

/** Those that ssh(1) tries by itself come first, so that the login needs no `-i`. */
export async function publicKeys(folder = join(homedir(), '.ssh')): Promise<PublicKey[]> {
  const names = await readdir(folder).catch((): string[] => []);
  const files = names.filter((name) => name.endsWith('.pub') && !name.endsWith('-cert.pub')).sort();
  const found = await Promise.all(
    files.map(async (file) => {
      const bytes = await readFile(join(folder, file)).catch(() => Buffer.alloc(0));
      const key = decodeText(bytes).trim();
      return KEY.test(key) ? [{ file, key }] : [];
    }),
  );
  const isUsual = ({ file }: PublicKey): number => Number(/^id_(?:rsa|(?:ecdsa|ed25519)(?:_sk)?)\.pub$/.test(file));
  return found.flat().sort((a, b) => isUsual(b) - isUsual(a));
}
