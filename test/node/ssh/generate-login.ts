/** Generates the settings of an SSH client and server from a seed. Most combinations are meant to work. */
import { execFileSync } from 'node:child_process';
import { appendFileSync, copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { type Chance, seeded } from '../../../electron/simulator/chance.ts';

const TYPES = ['ed25519', 'ecdsa', 'rsa'] as const;
const USER_KEYS = {
  id_rsa: 'rsa',
  id_ecdsa: 'ecdsa',
  id_ed25519: 'ed25519',
  id_cluster: 'ed25519',
  id_old: 'ecdsa',
  work: 'rsa',
};
const AGENT_KEYS = ['token1', 'token2', 'token3'];

const WILDCARD_PRINCIPALS = '*.example,127.*';
const UNVERIFIED = 'Host key verification failed';

const keygen = (...args: string[]): void => void execFileSync('ssh-keygen', ['-q', ...args], { stdio: 'pipe' });

/** Creates all keys once, in `store`. */
export function createKeys(store: string): void {
  const all = [
    ...Object.entries(USER_KEYS),
    ...[...AGENT_KEYS, 'stranger'].map((name) => [name, 'ed25519']),
    ...TYPES.flatMap((type) => [`host_${type}`, `authority_${type}`].map((name) => [name, type])),
  ];
  for (const [name = '', type = ''] of all)
    keygen('-t', type, ...(type === 'rsa' ? ['-b', '2048'] : []), '-N', '', '-f', join(store, name));
}

export interface Login {
  readonly client: string[];
  readonly server: string[];
  /** The key files that the SSH agent holds. */
  readonly agentKeys: string[];
  /** The app may fail where ssh(1) logs in, if its message names one of these settings. */
  readonly unsupported: string[];
  /** The app may log in where ssh(1) fails with one of these messages. agent/manual/hosts.md lists these differences. */
  readonly stricterInSsh: string[];
  /** The choices that the settings do not show. */
  readonly notes: string[];
}

interface Draft extends Login {
  readonly chance: Chance;
  readonly store: string;
  /** The folder .ssh, which is recreated for each seed. */
  readonly directory: string;
}

const pick = <T>({ chance }: Draft, items: readonly T[]): T => items[chance.below(items.length)] as T;

function pickSome<T>({ chance }: Draft, items: readonly T[], probability: number): T[] {
  const chosen = items.filter(() => chance.happens(probability)).map((item) => ({ item, order: chance.below(1000) }));
  return chosen.sort((a, b) => a.order - b.order).map(({ item }) => item);
}

const publicKey = ({ store }: Draft, name: string): string =>
  readFileSync(join(store, `${name}.pub`), 'utf8')
    .split(' ')
    .slice(0, 2)
    .join(' ');

function copyKey({ directory, store }: Draft, name: string): string {
  for (const file of [name, `${name}.pub`]) copyFileSync(join(store, file), join(directory, file));
  return join(directory, name);
}

/** Only the SSH agent can sign with the key afterwards. Its public key and its certificate stay in the directory. */
function moveToAgent({ agentKeys, chance, directory, notes, store }: Draft, name: string): void {
  const isEncrypted = chance.happens(0.6);
  notes.push(`${name} is ${isEncrypted ? 'encrypted' : 'deleted'}`);
  if (isEncrypted) keygen('-p', '-a', '1', '-P', '', '-N', 'passphrase', '-f', join(directory, name));
  else rmSync(join(directory, name));
  agentKeys.push(join(store, name));
}

function addIdentities(draft: Draft): void {
  const { agentKeys, chance, client, directory, notes, server, store } = draft;
  const files = pickSome(draft, Object.keys(USER_KEYS), 0.7);
  for (const name of files) copyKey(draft, name);
  const named = chance.happens(0.7) ? pickSome(draft, [...files, 'id_missing'], 0.6) : [];
  const inAgent = chance.happens(0.5) ? pickSome(draft, [...AGENT_KEYS, ...files], 0.3) : [];
  agentKeys.push(...inAgent.map((name) => join(store, name)));
  client.push(...named.map((name) => `IdentityFile ~/.ssh/${name}`));
  if (chance.happens(0.15)) client.push('IdentitiesOnly yes');
  const usable = [...(named.length > 0 ? named : files).filter((name) => files.includes(name)), ...inAgent];
  const accepted = usable.length > 0 && chance.happens(0.95) ? pick(draft, usable) : 'stranger';
  const isCertified = files.includes(accepted) && chance.happens(0.3);
  notes.push(`files: ${files.join()}`, `accepted: ${isCertified ? 'a certificate of ' : ''}${accepted}`);
  writeFileSync(join(directory, 'allowed'), isCertified ? '' : publicKey(draft, accepted));
  server.push(`AuthorizedKeysFile ${join(directory, 'allowed')}`);
  if (isCertified) {
    const authority = join(store, `authority_${pick(draft, TYPES)}`);
    keygen('-s', authority, '-I', 'user', '-n', userInfo().username, join(directory, `${accepted}.pub`));
    server.push(`TrustedUserCAKeys ${authority}.pub`);
    if (chance.happens(0.3)) client.push(`CertificateFile ~/.ssh/${accepted}-cert.pub`);
  }
  const second = usable.find((name) => name !== accepted);
  if (second !== undefined && chance.happens(0.12)) {
    notes.push(`second key: ${second}`);
    appendFileSync(join(directory, 'allowed'), `\n${publicKey(draft, second)}`);
    server.push('AuthenticationMethods publickey,publickey');
  }
  if (files.includes(accepted) && chance.happens(0.3)) moveToAgent(draft, accepted);
  if (chance.happens(0.25)) server.push(`MaxAuthTries ${2 + chance.below(4)}`);
  if (chance.happens(0.06))
    client.push(
      pick(draft, [
        'PubkeyAuthentication no',
        'PreferredAuthentications password',
        'PreferredAuthentications publickey',
      ]),
    );
}

function addHostKeys(draft: Draft, port: number): void {
  const { chance, client, directory, notes, server, store, stricterInSsh, unsupported } = draft;
  const types = [...new Set([pick(draft, TYPES), ...pickSome(draft, TYPES, 0.3)])];
  const [first] = types;
  server.push(...types.map((type) => `HostKey ${copyKey(draft, `host_${type}`)}`));
  const alias = chance.happens(0.3) ? 'barn.example' : null;
  if (alias !== null) client.push(`HostKeyAlias ${alias}`);
  const name = alias ?? '127.0.0.1';
  const withPort = `[${name}]:${port}`;
  const label = alias ?? pick(draft, [withPort, withPort, name]);
  // ssh(1) does not ask for the key type of a record without the port, so it finds one among several keys only by luck.
  if (alias === null && label === name && types.length > 1) stricterInSsh.push(UNVERIFIED);
  const pattern = pick(draft, [label, label, '*']);
  const known: string[] = [];
  const revocable = [`host_${first}`, 'stranger'];
  const hasCertificates = chance.happens(0.5);
  if (hasCertificates) {
    const authority = `authority_${pick(draft, TYPES)}`;
    const valid = ['-h', '-n', `other,${name}`];
    const terms = pick(draft, [
      ...Array.from({ length: 10 }, () => valid),
      ['-h', '-n', name],
      ['-h', '-n', 'other'],
      ['-h', '-n', WILDCARD_PRINCIPALS],
      [...valid, '-V', '-2d:-1d'],
      [...valid, '-V', '+1d:+2d'],
      [...valid, '-O', 'critical:unknown@example.org'],
    ]);
    // OpenSSH 9.2 takes a principal literally.
    if (terms.includes(WILDCARD_PRINCIPALS)) stricterInSsh.push('name is not a listed principal');
    notes.push(`host certificates of ${authority}: ${terms.join(' ')}`);
    for (const type of types) {
      keygen('-s', join(store, authority), '-I', 'host', '-z', '7', ...terms, join(directory, `host_${type}.pub`));
      server.push(`HostCertificate ${join(directory, `host_${type}-cert.pub`)}`);
    }
    known.push(`@cert-authority ${pattern} ${publicKey(draft, chance.happens(0.92) ? authority : 'stranger')}`);
    revocable.push(authority, authority);
  }
  // With several keys, ssh(1) and the app may be shown different ones, so a revocation covers all of them.
  const expand = (key: string): string[] => (key.startsWith('host_') ? types.map((type) => `host_${type}`) : [key]);
  if (chance.happens(hasCertificates ? 0.2 : 0.9))
    known.push(`${label} ${publicKey(draft, `host_${pick(draft, types)}`)}`);
  else if (chance.happens(0.25)) known.push(`${label} ${publicKey(draft, 'stranger')}`);
  if (chance.happens(0.08))
    known.push(...expand(pick(draft, revocable)).map((key) => `@revoked * ${publicKey(draft, key)}`));
  const file = join(directory, 'known_hosts');
  writeFileSync(file, `${known.join('\n')}\n`);
  notes.push(...known.map((line) => line.slice(0, 110)));
  if (chance.happens(0.3)) execFileSync('ssh-keygen', ['-q', '-H', '-f', file], { stdio: 'ignore' });
  client.push(`UserKnownHostsFile ${file}`, 'GlobalKnownHostsFile none', 'UpdateHostKeys no');

  if (chance.happens(0.15)) {
    const list = join(directory, 'revoked');
    const keys = expand(pick(draft, revocable));
    const form = pick(draft, ['text', 'text', 'KRL', 'KRL', 'missing']);
    notes.push(`RevokedHostKeys as ${form}: ${keys.join()}`);
    if (form === 'text') writeFileSync(list, keys.map((key) => `${publicKey(draft, key)}\n`).join(''));
    if (form === 'KRL') keygen('-k', '-f', list, ...keys.map((key) => join(store, `${key}.pub`)));
    client.push(`RevokedHostKeys ${list}`);
  }
  if (chance.happens(0.3)) {
    client.push(`StrictHostKeyChecking ${pick(draft, ['accept-new', 'no', 'yes'])}`);
    if (known.some((line) => line.includes(publicKey(draft, 'stranger')))) unsupported.push('StrictHostKeyChecking');
  } else if (chance.happens(0.05)) {
    client.push(`KnownHostsCommand /bin/echo %H %t %K`);
    unsupported.push('KnownHostsCommand');
  }
}

const ALGORITHMS = {
  KexAlgorithms: [
    'curve25519-sha256',
    'ecdh-sha2-nistp384',
    'diffie-hellman-group14-sha256',
    'diffie-hellman-group14-sha1',
    'sntrup761x25519-sha512@openssh.com',
  ],
  Ciphers: ['chacha20-poly1305@openssh.com', 'aes256-gcm@openssh.com', 'aes192-ctr', 'aes128-ctr', 'aes256-cbc'],
  MACs: ['hmac-sha2-512-etm@openssh.com', 'hmac-sha2-256', 'hmac-sha1-96', 'umac-128-etm@openssh.com'],
};

function addTransport(draft: Draft): void {
  const { chance, client, server, unsupported } = draft;
  for (const [setting, values] of Object.entries(ALGORITHMS)) {
    if (!chance.happens(0.2)) continue;
    const value = pick(draft, values);
    if (/sntrup|umac/.test(value)) unsupported.push(setting);
    if (chance.happens(0.7)) server.push(`${setting} ${value}`);
    if (chance.happens(0.7)) client.push(`${setting} ${pick(draft, ['', '+', '+', '^', '-'])}${value}`);
  }
  if (chance.happens(0.4)) server.push(`MaxSessions ${pick(draft, [0, 1, 1, 1, 2, 2, 2, 3])}`);
  if (chance.happens(0.2)) server.push('RekeyLimit 64K');
  if (chance.happens(0.2)) client.push('Compression yes');
  if (chance.happens(0.2)) server.push('ClientAliveInterval 1');
}

/** Adds random restrictions on key types and RSA key size, as hardened clients and servers have them. */
function addKeyPolicy(draft: Draft): void {
  const { chance, client, server, stricterInSsh } = draft;
  const lists = ['ssh-ed25519*', 'rsa-sha2-512*,ssh-ed25519*', '-ecdsa*', '-rsa*', '-*cert*', '+ssh-rsa'];
  for (const side of [client, server]) {
    if (chance.happens(0.12)) side.push(`PubkeyAcceptedAlgorithms ${pick(draft, lists)}`);
    if (chance.happens(0.12)) side.push(`HostKeyAlgorithms ${pick(draft, [...lists, '^rsa*', 'ecdsa*,rsa*,ssh-ed*'])}`);
  }
  // If HostKeyAlgorithms sets an order, ssh(1) no longer prefers the key type in known_hosts, and may get a key that it cannot verify.
  const hasOrder = client.some((line) => /^HostKeyAlgorithms [^-+]/.test(line));
  if (hasOrder && server.filter((line) => line.startsWith('HostKey ')).length > 1) stricterInSsh.push(UNVERIFIED);
  if (chance.happens(0.12)) client.push(`CASignatureAlgorithms ${pick(draft, ['ssh-ed25519', '-rsa*', '+ssh-rsa'])}`);
  if (chance.happens(0.12)) client.push(`RequiredRSASize ${pick(draft, [2048, 3072])}`);
}

export function generateLogin(seed: number, store: string, directory: string, port: number): Login {
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { mode: 0o700 });
  const client = ['HostName 127.0.0.1', `Port ${port}`, `User ${userInfo().username}`];
  const login: Login = { client, server: [], agentKeys: [], unsupported: [], stricterInSsh: [], notes: [] };
  const draft = { ...login, chance: seeded(seed), store, directory };
  addIdentities(draft);
  addHostKeys(draft, port);
  addTransport(draft);
  addKeyPolicy(draft);
  return login;
}
