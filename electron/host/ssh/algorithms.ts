/** Chooses the algorithms that a connection offers: those that the app supports and the SSH settings allow. */
import type { Algorithms } from 'ssh2';
import constants from 'ssh2/lib/protocol/constants.js';
import { matchesList } from './patterns.ts';
import type { AlgorithmSetting, ResolvedTarget } from './target.ts';
import { certificateAlgorithm } from './wire.ts';

/**
 * The small prime comes before the large ones. Electron tests the prime at every login, and the app is blocked meanwhile: 1 s for
 * 2048 bits, 6 s for 4096, and 54 s for 8192, which a group exchange may get.
 */
const KEY_EXCHANGES = [
  'curve25519-sha256@libssh.org',
  'curve25519-sha256',
  'ecdh-sha2-nistp256',
  'ecdh-sha2-nistp384',
  'ecdh-sha2-nistp521',
  'diffie-hellman-group14-sha256',
  'diffie-hellman-group15-sha512',
  'diffie-hellman-group16-sha512',
  'diffie-hellman-group-exchange-sha256',
  'diffie-hellman-group17-sha512',
  'diffie-hellman-group18-sha512',
];
const SHA1_KEY_EXCHANGES = [
  'diffie-hellman-group14-sha1',
  'diffie-hellman-group-exchange-sha1',
  'diffie-hellman-group1-sha1',
];

const withCertificates = (plain: readonly string[]): string[] => [...plain.map(certificateAlgorithm), ...plain];

const HOST_KEYS = withCertificates([
  'ssh-ed25519',
  'ecdsa-sha2-nistp256',
  'ecdsa-sha2-nistp384',
  'ecdsa-sha2-nistp521',
  'rsa-sha2-512',
  'rsa-sha2-256',
]);
const SHA1_HOST_KEYS = withCertificates(['ssh-rsa']);

function isForCertificate(algorithm: string): boolean {
  return algorithm.includes('-cert-');
}

type Support = Readonly<Record<AlgorithmSetting, { defaults: readonly string[]; all: readonly string[] }>>;

let support: Support | undefined;

/**
 * The algorithms beyond the defaults are obsolete, and are offered only when a setting names them. Reading the lists of ssh2 loads
 * and tests the ciphers, so that waits for the first connection.
 */
function readSupport(): Support {
  // wire.ts acceptHostCertificates() adds what ssh2 lacks for these.
  constants.SUPPORTED_SERVER_HOST_KEY.push(...[...HOST_KEYS, ...SHA1_HOST_KEYS].filter(isForCertificate));
  return {
    KexAlgorithms: { defaults: KEY_EXCHANGES, all: [...KEY_EXCHANGES, ...SHA1_KEY_EXCHANGES] },
    HostKeyAlgorithms: { defaults: HOST_KEYS, all: [...HOST_KEYS, ...SHA1_HOST_KEYS] },
    Ciphers: { defaults: constants.DEFAULT_CIPHER, all: constants.SUPPORTED_CIPHER },
    MACs: { defaults: constants.DEFAULT_MAC, all: constants.SUPPORTED_MAC },
  };
}

const supportOf = (setting: AlgorithmSetting): Support[AlgorithmSetting] => (support ??= readSupport())[setting];

/** A list may replace the defaults, add to them with `+` or `^`, or remove from them with `-` (ssh_config(5)). */
function listAllowed(setting: AlgorithmSetting, { algorithms }: Pick<ResolvedTarget, 'algorithms'>): string[] {
  const { all, defaults } = supportOf(setting);
  const [, sign, list = ''] = /^([-+^]?)(.+)$/.exec(algorithms[setting] ?? '') ?? [];
  const isNamed = (algorithm: string): boolean => matchesList(list.split(','), algorithm);
  if (sign === '-') return defaults.filter((algorithm) => !isNamed(algorithm));
  return all.filter((algorithm) => isNamed(algorithm) || (sign !== '' && defaults.includes(algorithm)));
}

/**
 * Sorts the host key algorithms by the HostKeyAlgorithms setting, and then moves the key types found in known_hosts (`recorded`) to the
 * front. A server uses the first algorithm that it has a key for, so this makes it present a key that can be verified.
 */
function orderHostKeys(target: ResolvedTarget, recorded: readonly string[]): string[] {
  const supported = listAllowed('HostKeyAlgorithms', target);
  // A list that begins with `+` or `-` keeps the default order.
  const patterns = /^\^?([^-+].*)/.exec(target.algorithms.HostKeyAlgorithms ?? '')?.[1]?.split(',') ?? [];
  const preferred = patterns.flatMap((pattern) => supported.filter((algorithm) => matchesList([pattern], algorithm)));
  const allowed = [...new Set([...preferred, ...supported])];
  const isRecorded = (algorithm: string): boolean =>
    (recorded.includes(ANY_CERTIFICATE) && isForCertificate(algorithm)) ||
    recorded.includes(algorithm.startsWith('rsa-') ? 'ssh-rsa' : algorithm.replace(/-cert-.*/, ''));
  return [...allowed.filter(isRecorded), ...allowed.filter((algorithm) => !isRecorded(algorithm))];
}

/** The recorded key type of a server that has a certificate authority in known_hosts. */
export const ANY_CERTIFICATE = 'certificate';

/** Returns an error message when a setting allows nothing that the app supports. */
export function chooseAlgorithms(target: ResolvedTarget, recordedTypes: readonly string[]): Algorithms | string {
  const unusable = (['KexAlgorithms', 'HostKeyAlgorithms', 'Ciphers'] as const).find(
    (setting) => listAllowed(setting, target).length === 0,
  );
  if (unusable !== undefined)
    return `${unusable} in the SSH settings of ${target.name} allows only algorithms that the app does not support. Add ${supportOf(unusable).defaults.find((name) => !isForCertificate(name))}.`;
  const macs = listAllowed('MACs', target);
  const ciphers = listAllowed('Ciphers', target).filter((cipher) => macs.length > 0 || /gcm|poly1305/.test(cipher));
  if (ciphers.length === 0)
    return `MACs in the SSH settings of ${target.name} allows only algorithms that the app does not support. Add ${supportOf('MACs').defaults[0]}.`;
  // The types of ssh2 list its own names only.
  return {
    kex: listAllowed('KexAlgorithms', target),
    serverHostKey: orderHostKeys(target, recordedTypes),
    cipher: ciphers,
    ...(macs.length > 0 && { hmac: macs }),
  } as Algorithms;
}

const MISMATCHES: readonly (readonly [RegExp, AlgorithmSetting])[] = [
  [/no matching key exchange/, 'KexAlgorithms'],
  [/no matching host key/, 'HostKeyAlgorithms'],
  [/no matching \S+ cipher/, 'Ciphers'],
  [/no matching \S+ MAC/, 'MACs'],
];

/** Names the setting behind a failed negotiation; null for any other error of ssh2. */
export function describeMismatch(toolError: string, target: ResolvedTarget): string | null {
  const setting = MISMATCHES.find(([pattern]) => pattern.test(toolError))?.[1];
  if (setting === undefined) return null;
  const offered = listAllowed(setting, target).filter((name) => !isForCertificate(name));
  return `The sshd setting ${setting} on ${target.address} allows none of the algorithms that the app can offer: ${offered.join(', ')}.`;
}
