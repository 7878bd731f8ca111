/** Checks the host key of an SSH server against the fingerprint that a person expects, so that nobody has to confirm it. */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runProgram, tryProgram } from '../../os/run-program.ts';
import { messageOf } from '../../core/result.ts';

const ANSWER_S = 10;
const KEY_TYPES = ['ed25519', 'ecdsa', 'rsa'];
/** The ssh that the person would get. Its settings may run commands and look up names. */
const AS_USER = { inheritsEnv: true, timeoutMs: 300_000 };

export interface PinnedKey {
  /** Options for `ssh -o` with which it accepts this key only. */
  readonly options: readonly string[];
  /** Removes the file that the options name. */
  forget(): void;
}

interface HostKey {
  readonly type: string;
  readonly key: string;
}

/** ssh-keyscan exits with 1 when it has found no key. */
async function scanKey(host: string, port: string, wanted: string): Promise<HostKey[]> {
  const args = ['-T', String(ANSWER_S), '-t', wanted, '-p', port, host];
  const { stdout } = await tryProgram('ssh-keyscan', args, AS_USER).catch((error: unknown) => {
    throw new Error(`the host key of ${host} could not be read: ${messageOf(error)}`, { cause: error });
  });
  return stdout.split('\n').flatMap((line) => {
    const [, type, key] = line.split(' ');
    return line.startsWith('#') || type === undefined || key === undefined ? [] : [{ type, key }];
  });
}

/** `target`: the arguments of ssh that name the server. Rejects when the server has no key with that fingerprint. */
export async function pinHostKey(target: readonly string[], fingerprint: string): Promise<PinnedKey> {
  const wanted = digestOf(fingerprint);
  const { host, port } = await placeOf(target);
  const keys: HostKey[] = [];
  // Each type takes a connection without a login, and sshd bans an address for too many of those.
  for (const type of KEY_TYPES) {
    keys.push(...(await scanKey(host, port, type)));
    if (keys.some(({ key }) => sha256(key) === wanted)) break;
  }
  if (keys.length === 0)
    throw new Error(
      `no SSH server is responding at ${host}, port ${port}. If sshd is running there, it may have banned this host for up to 10 minutes after failed logins`,
    );
  const found = keys.find(({ key }) => sha256(key) === wanted);
  if (found === undefined) {
    const has = keys.map(({ type, key }) => `SHA256:${sha256(key)} (${type})`).join(', ');
    throw new Error(
      `${host} does not have the expected host key. It presented ${has}. To verify the fingerprint, run this on that server: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub`,
    );
  }
  const folder = mkdtempSync(join(tmpdir(), 'pvecm-'));
  const file = join(folder, 'known_hosts');
  // The alias keeps other entries for this host, which may be outdated, out of the decision.
  const alias = 'expected-member';
  writeFileSync(file, `${alias} ${found.type} ${found.key}\n`);
  return {
    options: [
      `UserKnownHostsFile=${file}`,
      `HostKeyAlias=${alias}`,
      'StrictHostKeyChecking=yes',
      'UpdateHostKeys=no',
      'CheckHostIP=no',
    ],
    forget: () => rmSync(folder, { recursive: true, force: true }),
  };
}

const sha256 = (base64: string): string =>
  createHash('sha256').update(Buffer.from(base64, 'base64')).digest('base64').replace(/=+$/, '');

/** Reads `SHA256:` with base64, as ssh shows it, and 64 hexadecimal digits with or without colons. */
export function digestOf(fingerprint: string): string {
  const text = fingerprint.trim();
  const hex = text.replace(/^SHA256:/i, '').replaceAll(':', '');
  if (/^[0-9a-f]{64}$/i.test(hex)) return Buffer.from(hex, 'hex').toString('base64').replace(/=+$/, '');
  const base64 = /^SHA256:([A-Za-z0-9+/]{43})=?$/.exec(text)?.[1];
  if (base64 !== undefined) return base64;
  throw new Error(
    `"${fingerprint}" is not a SHA-256 fingerprint. To print it, run this on the member: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub`,
  );
}

/** The server's name and port after ssh_config(5) was applied. */
async function placeOf(target: readonly string[]): Promise<{ readonly host: string; readonly port: string }> {
  const stdout = await runProgram('ssh', ['-G', ...target], AS_USER);
  const value = (name: string): string | undefined => new RegExp(`^${name} (.+)$`, 'm').exec(stdout)?.[1];
  return { host: value('hostname') ?? target.at(-1) ?? '', port: value('port') ?? '22' };
}
