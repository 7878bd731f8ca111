/**
 * Reads and extends known_hosts (sshd(8), "SSH_KNOWN_HOSTS FILE FORMAT"): plain, wildcard, negated, `[host]:port` and
 * hashed (`|1|salt|hash`) patterns, and the markers `@revoked` and `@cert-authority`.
 */
import { createHash, createHmac } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import pLimit from 'p-limit';
import { stateOf } from './config-file.ts';
import { matchesList } from './patterns.ts';

/** The known_hosts files of ssh(1). */
export const systemKnownHosts = (): string[] => [
  join(homedir(), '.ssh', 'known_hosts'),
  join(homedir(), '.ssh', 'known_hosts2'),
  process.platform === 'win32'
    ? join(process.env['ProgramData'] ?? '', 'ssh', 'ssh_known_hosts')
    : '/etc/ssh/ssh_known_hosts',
];

export interface KnownHostLine {
  /** File and line number for messages, `~/.ssh/known_hosts:12`. */
  readonly where: string;
  readonly revoked: boolean;
  readonly patterns: readonly string[];
  readonly keyType: string;
  /** In base64. */
  readonly key: string;
}

/** The lines of a known_hosts file, sorted by how they name their hosts: plainly, by patterns, or hashed. */
export interface KnownHostsFile {
  readonly plain: ReadonlyMap<string, readonly KnownHostLine[]>;
  /** Lines with wildcards or negated names. */
  readonly patterns: readonly KnownHostLine[];
  readonly hashed: readonly KnownHostLine[];
  /** The `@cert-authority` lines, which are in none of the other lists. */
  readonly authorities: readonly KnownHostLine[];
  /** The hashed lines of each host that was searched for. */
  readonly unhashed: Map<string, readonly KnownHostLine[]>;
}

type KeyVerdict =
  | { readonly kind: 'known' }
  | { readonly kind: 'unknown' }
  /** Another key is recorded, or this one is revoked. `line` is the location of the record. */
  | { readonly kind: 'changed'; readonly line: string; readonly isRevoked?: true };

/** Parses one file. Invalid lines are ignored, as ssh(1) does. */
export function parseKnownHosts(text: string, file: string): KnownHostsFile {
  const plain = new Map<string, KnownHostLine[]>();
  const patterns: KnownHostLine[] = [];
  const hashed: KnownHostLine[] = [];
  const authorities: KnownHostLine[] = [];
  text.split('\n').forEach((raw, index) => {
    const fields = raw.trim().split(/\s+/);
    const marker = fields[0]?.startsWith('@') === true ? fields.shift() : undefined;
    const revoked = marker === '@revoked';
    if (marker !== undefined && !revoked && marker !== '@cert-authority') return;
    const [names, keyType, key] = fields;
    if (names === undefined || names.startsWith('#') || keyType === undefined || key === undefined) return;
    // The beginning of the key has its type too: a line in which the two differ is damaged.
    if (keyTypeOf(Buffer.from(key.slice(0, 96), 'base64')) !== keyType) return;
    const isHashed = names.startsWith('|');
    const line: KnownHostLine = {
      where: `${file}:${index + 1}`,
      revoked,
      keyType,
      key,
      patterns: (isHashed ? names : names.toLowerCase()).split(','),
    };
    if (marker === '@cert-authority') authorities.push(line);
    else if (isHashed) hashed.push(line);
    else if (/[*?!]/.test(names)) patterns.push(line);
    else for (const name of line.patterns) plain.getOrInsert(name, []).push(line);
  });
  return { plain, patterns, hashed, authorities, unhashed: new Map() };
}

const read = new Map<string, { readonly state: string; readonly lines: KnownHostsFile }>();

/** A larger file is refused, because the app stands still while it reads one. There is room for some 100 000 hosts. Bytes. */
export const MAX_KNOWN_HOSTS_SIZE = 16 * 1024 * 1024;

/** The first of the files that is too large to be read, or null. */
export const tooLargeOf = (files: readonly string[]): string | null =>
  files.find((file) => sizeOf(file) > MAX_KNOWN_HOSTS_SIZE) ?? null;

/** A file that may not be read counts as missing, as it does for OpenSSH. */
function sizeOf(file: string): number {
  try {
    return statSync(file).size;
  } catch {
    return 0;
  }
}

/** Reads several files, each again only when it has changed. Missing files are ignored. */
export function readKnownHosts(files: readonly string[]): KnownHostsFile[] {
  return [...new Set(files)].flatMap((file) => {
    try {
      const state = stateOf([file]);
      const before = read.get(file);
      if (before?.state === state) return [before.lines];
      const lines = parseKnownHosts(readFileSync(file, 'utf8'), file);
      read.set(file, { state, lines });
      return [lines];
    } catch {
      return [];
    }
  });
}

/** The name of a server in known_hosts: the address alone on port 22, otherwise `[address]:port`. */
export function hostLabel(address: string, port: number): string {
  const host = address.toLowerCase();
  return port === 22 ? host : `[${host}]:${port}`;
}

/**
 * Compares a key with the records of the server. Any other record means `changed`. As with ssh(1), a record of the address
 * alone counts for a server on another port that has none, if it has the same key. `route`: see routeLabel in credentials.ts.
 */
export async function judgeKey(
  files: readonly KnownHostsFile[],
  hostEntry: string,
  key: Buffer,
  route: string | null = null,
): Promise<KeyVerdict> {
  const blob = key.toString('base64');
  const withKey = (name: string): KnownHostLine[] => recordsAtOnce(files, name, blob).filter((one) => one.key === blob);
  const ofRoute = recordsOfRoute(files, route);
  const own = [...withKey(hostEntry), ...ofRoute.filter((one) => one.key === blob)];
  const address = /^\[(.+)\]:\d+$/.exec(hostEntry)?.[1];
  const ofAddress = address === undefined ? [] : withKey(address);
  const revoked = [...own, ...ofAddress].find((line) => line.revoked);
  if (revoked !== undefined) return { kind: 'changed', line: `${revoked.where} (revoked)`, isRevoked: true };
  if (own.length > 0) return { kind: 'known' };
  const others = [...ofRoute, ...(await recordsOf(files, hostEntry))].filter((line) => !line.revoked);
  const other = others.find((line) => line.keyType === keyTypeOf(key)) ?? others[0];
  if (other !== undefined) return { kind: 'changed', line: other.where };
  return { kind: ofAddress.length > 0 ? 'known' : 'unknown' };
}

/**
 * The recorded key types of a server. They are requested first, so that the server presents a key that can be compared.
 * In a long file with hashed names they are known only after `judgeKey` has searched it.
 */
export function recordedTypes(
  files: readonly KnownHostsFile[],
  hostEntry: string,
  route: string | null = null,
): string[] {
  const address = /^\[(.+)\]:\d+$/.exec(hostEntry)?.[1];
  const own = [...recordsOfRoute(files, route), ...recordsAtOnce(files, hostEntry)];
  const records = own.length > 0 || address === undefined ? own : recordsAtOnce(files, address);
  return [...new Set(records.filter((line) => !line.revoked).map((line) => line.keyType))];
}

/** The certificate authorities of a server. As with its keys, those of the address alone count for every port. */
export function listAuthorities(files: readonly KnownHostsFile[], hostEntry: string): KnownHostLine[] {
  const names = [hostEntry, hostEntry.replace(/^\[(.+)\]:\d+$/, '$1')];
  return files
    .flatMap(({ authorities }) => authorities)
    .filter((line) => names.some((name) => hashMatches(line, name) || matchesList(line.patterns, name)));
}

/** The app never hashes the name of a route, so only the plain names are searched. */
const recordsOfRoute = (files: readonly KnownHostsFile[], route: string | null): KnownHostLine[] =>
  route === null ? [] : files.flatMap(({ plain }) => plain.get(route) ?? []);

/** All records of a server. */
export async function recordsOf(files: readonly KnownHostsFile[], hostEntry: string): Promise<KnownHostLine[]> {
  for (const file of files) await searchHashed(file, hostEntry);
  return recordsAtOnce(files, hostEntry);
}

/** This many hashed names can be searched within a few milliseconds. */
const FEW_NAMES = 500;

/** All records of a host that can be found without a long search; with `key` also all that have this key. */
function recordsAtOnce(files: readonly KnownHostsFile[], hostEntry: string, key?: string): KnownHostLine[] {
  return files.flatMap(({ plain, patterns, hashed, unhashed }) => {
    const withKey = (): KnownHostLine[] => (key === undefined ? [] : hashed.filter((line) => line.key === key));
    const candidates = hashed.length <= FEW_NAMES ? hashed : withKey();
    return [
      ...(plain.get(hostEntry) ?? []),
      ...patterns.filter((line) => matchesList(line.patterns, hostEntry)),
      ...(unhashed.get(hostEntry) ?? candidates.filter((line) => hashMatches(line, hostEntry))),
    ];
  });
}

const inTurn = pLimit(1);

/** Searches the hashed names for one host after the other, in pieces, so that the app can work in between. */
function searchHashed({ hashed, unhashed }: KnownHostsFile, hostEntry: string): Promise<void> {
  if (hashed.length <= FEW_NAMES || unhashed.has(hostEntry)) return Promise.resolve();
  return inTurn(async () => {
    const found: KnownHostLine[] = [];
    for (let at = 0; at < hashed.length && !unhashed.has(hostEntry); at += FEW_NAMES) {
      found.push(...hashed.slice(at, at + FEW_NAMES).filter((line) => hashMatches(line, hostEntry)));
      await new Promise((resolve) => setImmediate(resolve));
    }
    if (!unhashed.has(hostEntry)) unhashed.set(hostEntry, found);
  });
}

/** The known_hosts line for a key, without a line end. */
export const knownHostsLine = (hostEntry: string, key: Buffer): string =>
  `${hostEntry} ${keyTypeOf(key)} ${key.toString('base64')}`;

/** `SHA256:…` without padding, as ssh-keygen -l prints it. */
export const fingerprintOf = (key: Buffer): string =>
  `SHA256:${createHash('sha256').update(key).digest('base64').replace(/=+$/, '')}`;

/** The key type inside a public key blob (RFC 4253, 6.6); '' when it is invalid. */
export function keyTypeOf(blob: Buffer): string {
  if (blob.length < 4) return '';
  const length = blob.readUInt32BE(0);
  return length > 64 || blob.length < 4 + length ? '' : blob.toString('latin1', 4, 4 + length);
}

/** `|1|base64(salt)|base64(HMAC-SHA1(salt, host))`, what `ssh-keygen -H` writes. */
function hashMatches({ patterns }: KnownHostLine, hostEntry: string): boolean {
  const [empty, version, salt, hash] = patterns[0]?.split('|') ?? [];
  if (empty !== '' || version !== '1' || salt === undefined || hash === undefined) return false;
  return createHmac('sha1', Buffer.from(salt, 'base64')).update(hostEntry).digest('base64') === hash;
}
