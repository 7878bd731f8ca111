/** Describes how to reach a host: the address from the app, completed by the SSH settings for that host. */
import { homedir, hostname, userInfo, type UserInfo } from 'node:os';

/** The target as the user entered it. An empty `user` means the configured one, else root. */
export interface SshTarget {
  readonly address: string;
  readonly port: number;
  readonly user: string;
  readonly identityFile: string | null;
  /** Jump hosts, the nearest first: `[user@]host[:port]`, separated by commas. Undefined means the configured ones. */
  readonly jump?: string | undefined;
}

/** The SSH settings for one host, by their names in lower case. */
export type Settings = ReadonlyMap<string, readonly string[]>;

export type AlgorithmSetting = 'KexAlgorithms' | 'HostKeyAlgorithms' | 'Ciphers' | 'MACs';
export type SignatureSetting = 'PubkeyAcceptedAlgorithms' | 'CASignatureAlgorithms';

/** The target after applying the SSH settings. */
export interface ResolvedTarget {
  /** A connection to it is open, so a failure is not due to a mistyped address or a host that is off. */
  readonly isRetest?: true;
  /** The name or address as entered. */
  readonly name: string;
  readonly address: string;
  readonly port: number;
  readonly user: string;
  /** Explicitly configured keys; null means the default keys. */
  readonly identityFiles: readonly string[] | null;
  /** The key was entered in the app, and is therefore tried before all others. */
  readonly isKeyEntered: boolean;
  readonly certificateFiles: readonly string[];
  /** Do not try other keys of the SSH agent. */
  readonly identitiesOnly: boolean;
  /** Socket of the SSH agent; null for none, undefined for that of the session. */
  readonly agent: string | null | undefined;
  /** Its name in known_hosts, in place of the address. */
  readonly hostKeyAlias: string | null;
  readonly knownHostsFiles: readonly string[];
  /** StrictHostKeyChecking is `accept-new` or `no`. */
  readonly acceptsNewKeys: boolean;
  readonly revokedKeysFile: string | null;
  /** Sentences on the settings by which ssh(1) may trust a key that the app does not. */
  readonly hostKeyNotes: readonly string[];
  /** The lists as they are configured; null for the defaults. */
  readonly algorithms: Readonly<Record<AlgorithmSetting | SignatureSetting, string | null>>;
  /** RequiredRSASize. */
  readonly minRsaBits: number;
  /** The login methods that the settings switch off, each with the name of its setting. */
  readonly disabledMethods: ReadonlyMap<string, string>;
  /** The connection ends when the server is silent for this time; null without ServerAliveInterval. */
  readonly silenceTimeoutMs: number | null;
  /** The jump hosts, the nearest first. */
  readonly jumps: readonly SshTarget[];
  /** A shell command whose input and output are the connection. */
  readonly proxyCommand: string | null;
  readonly timeoutMs: number | null;
  readonly family: 4 | 6 | null;
  /** The address of this machine to connect from. */
  readonly bindAddress: string | null;
  /** Sentences, one for each setting that could not be applied. */
  readonly notes: readonly string[];
}

/** `ssh -G` prints its default keys like configured ones. Which they are depends on its version, but it names at least four. */
const areDefaultKeys = (files: readonly string[]): boolean =>
  files.length === 0 ||
  (files.length >= 4 && files.every((file) => /^~\/\.ssh\/id_(?:rsa|dsa|xmss|(?:ecdsa|ed25519)(?:_sk)?)$/.test(file)));

const METHOD_SETTINGS = [
  ['publickey', 'PubkeyAuthentication'],
  ['password', 'PasswordAuthentication'],
  ['keyboard-interactive', 'KbdInteractiveAuthentication'],
] as const;

const isOff = (value: string | null): boolean => /^(?:no|false|off)$/i.test(value ?? '');

function findDisabledMethods(read: (name: string) => string | null): Map<string, string> {
  const preferred = read('preferredauthentications')?.split(',');
  return new Map(
    METHOD_SETTINGS.flatMap(([method, setting]): [string, string][] => {
      if (isOff(read(setting.toLowerCase()))) return [[method, setting]];
      return preferred?.includes(method) === false ? [[method, 'PreferredAuthentications']] : [];
    }),
  );
}

/** With these settings, ssh(1) may log in where the app cannot. */
const UNSUPPORTED_FOR_LOGIN = ['PKCS11Provider', 'HostbasedAuthentication', 'BindInterface', 'ControlPath'];
const UNSUPPORTED_FOR_HOST_KEY = ['KnownHostsCommand', 'VerifyHostKeyDNS', 'NoHostAuthenticationForLocalhost'];

function noteUnsupported(names: readonly string[], read: (name: string) => string | null): string[] {
  const used = names.filter((name) => !isOff(read(name.toLowerCase()) ?? 'no'));
  return used.length === 0 ? [] : [`The app does not support these SSH settings: ${used.join(', ')}.`];
}

/**
 * Values entered in the app take precedence over the settings; port 22 counts as not entered. Returns a sentence when the
 * settings make no sense.
 */
export function resolvedTarget(entered: SshTarget, settings: Settings, defaultUser: string): ResolvedTarget | string {
  const all = (name: string): readonly string[] => settings.get(name) ?? [];
  const one = (name: string): string | null => {
    const value = all(name)[0] ?? '';
    return value === '' || value === 'none' ? null : value;
  };
  const address = one('hostname') ?? entered.address;
  const configuredPort = Number(one('port') ?? 22);
  const validPort = Number.isInteger(configuredPort) && configuredPort > 0 && configuredPort < 65536;
  const port = entered.port !== 22 ? entered.port : validPort ? configuredPort : 22;
  const user = entered.user !== '' ? entered.user : (one('user') ?? defaultUser);

  const forRoute = { h: address, n: entered.address, p: String(port), r: user };
  const alias = one('hostkeyalias');
  const path = (file: string): string => {
    const plain = withVariables(inHome(file));
    return plain.includes('%')
      ? withTokens(plain, { ...forRoute, ...ownTokens(), k: alias ?? entered.address })
      : plain;
  };

  const jumpWords = entered.jump ?? one('proxyjump');
  const jumps = jumpWords === null ? [] : withTokens(jumpWords, forRoute).split(',').map(jumpOf);
  if (jumps.includes(null))
    return `"${jumpWords ?? ''}" is not a valid list of jump hosts. Use [user@]host[:port], separated by commas.`;
  const proxyCommand = jumps.length > 0 ? null : one('proxycommand');
  if (proxyCommand !== null && one('proxyusefdpass') === 'yes')
    return `The SSH settings of ${entered.address} use ProxyUseFdpass, which this app does not support. Use a ProxyCommand without it, or ProxyJump.`;

  const configuredKeys = all('identityfile');
  const keys =
    entered.identityFile === null ? configuredKeys.filter((file) => file !== 'none') : [entered.identityFile];
  const agent = one('identityagent');
  const seconds = Number(one('connecttimeout') ?? 0);
  const family = one('addressfamily');
  const strictness = one('stricthostkeychecking');
  const revokedKeysFile = one('revokedhostkeys');
  // ssh(1) gives up one interval after the last unanswered keepalive.
  const silenceS = Number(one('serveraliveinterval') ?? 0) * (Number(one('serveralivecountmax') ?? 3) + 1);
  return {
    name: entered.address,
    address,
    port,
    user,
    identityFiles: entered.identityFile === null && areDefaultKeys(configuredKeys) ? null : keys.map(path),
    isKeyEntered: entered.identityFile !== null,
    certificateFiles: all('certificatefile').map(path),
    identitiesOnly: one('identitiesonly') === 'yes',
    agent: all('identityagent')[0] === 'none' ? null : agent === null ? undefined : agentSocket(agent, path),
    hostKeyAlias: alias === null ? null : alias.toLowerCase(),
    knownHostsFiles: [...all('userknownhostsfile'), ...all('globalknownhostsfile')]
      .filter((file) => file !== 'none')
      .map(path),
    acceptsNewKeys: strictness === 'accept-new' || isOff(strictness),
    revokedKeysFile: revokedKeysFile === null ? null : path(revokedKeysFile),
    hostKeyNotes: noteUnsupported(UNSUPPORTED_FOR_HOST_KEY, one),
    algorithms: {
      KexAlgorithms: one('kexalgorithms'),
      HostKeyAlgorithms: one('hostkeyalgorithms'),
      Ciphers: one('ciphers'),
      MACs: one('macs'),
      // The second name is that of OpenSSH before 8.5.
      PubkeyAcceptedAlgorithms: one('pubkeyacceptedalgorithms') ?? one('pubkeyacceptedkeytypes'),
      CASignatureAlgorithms: one('casignaturealgorithms'),
    },
    minRsaBits: Number(one('requiredrsasize') ?? 1024),
    disabledMethods: findDisabledMethods(one),
    silenceTimeoutMs: silenceS > 0 ? silenceS * 1000 : null,
    jumps: jumps.filter((jump) => jump !== null),
    proxyCommand: proxyCommand === null ? null : withTokens(proxyCommand, forRoute),
    timeoutMs: Number.isInteger(seconds) && seconds > 0 ? seconds * 1000 : null,
    family: family === 'inet' ? 4 : family === 'inet6' ? 6 : null,
    bindAddress: one('bindaddress'),
    notes: noteUnsupported(UNSUPPORTED_FOR_LOGIN, one),
  };
}

/**
 * Names reach the shell in a ProxyCommand and a `Match exec`, so ssh(1) refuses the same ones (its ssh.c, valid_hostname and
 * valid_ruser). Null when both are allowed.
 */
export function nameUnsafeForShells({ address, user }: Pick<SshTarget, 'address' | 'user'>): string | null {
  if (/^-|['"`$\\;&<>|(){}\s\p{Cc}]/u.test(address)) return address;
  return /^-|['"`$;&<>|(){}\p{Cc}]|\s-|\\$/u.test(user) ? user : null;
}

/** `[user@]host[:port]`, also as a URI; null when it is neither. The name of a user may have an `@`. */
export function jumpOf(given: string): SshTarget | null {
  const [whole, scheme, user = '', host, port] =
    /^(ssh:\/\/)?(?:([^\s,/]+)@)?(\[[^\]\s]+\]|[^:@,/\s]+)(?::(\d+))?\/?$/.exec(given.trim()) ?? [];
  if (whole === undefined || host === undefined || host.startsWith('-')) return null;
  return {
    address: host.replace(/^\[|\]$/g, ''),
    port: Number(port ?? 22),
    user: scheme === undefined ? user : Buffer.from(user.replace(ENCODED, decoded), 'latin1').toString(),
    identityFile: null,
  };
}

/** A character in a URI (RFC 3986, 2.1). */
const ENCODED = /%([0-9a-f]{2})/gi;
const decoded = (_: string, code: string): string => String.fromCharCode(Number.parseInt(code, 16));

/** `SSH_AUTH_SOCK` and `$NAME` stand for the value of a variable. */
function agentSocket(value: string, path: (file: string) => string): string | null | undefined {
  if (value === 'SSH_AUTH_SOCK') return undefined;
  const name = /^\$(\w+)$/.exec(value)?.[1];
  return name === undefined ? path(value) : (process.env[name] ?? null);
}

/** The account that runs the app. In a container it may be missing from the password database. */
export function ownAccount(): Pick<UserInfo<string>, 'username' | 'uid' | 'homedir'> {
  try {
    return userInfo();
  } catch {
    return { username: process.env['USER'] ?? '', uid: process.getuid?.() ?? -1, homedir: homedir() };
  }
}

function ownTokens(): Readonly<Record<string, string>> {
  const { username, uid } = ownAccount();
  return { d: homedir(), u: username, i: String(uid), l: hostname(), L: hostname().split('.')[0] ?? '' };
}

const inHome = (file: string): string => file.replace(/^~(?=[/\\]|$)/, () => homedir());

const withVariables = (text: string): string =>
  text.replace(/\$\{(\w+)\}/g, (whole, name: string) => process.env[name] ?? whole);

/** Replaces the tokens of ssh_config(5), such as `%h`. */
export const withTokens = (text: string, values: Readonly<Record<string, string>>): string =>
  text.replace(/%(.)/g, (whole, token: string) => (token === '%' ? '%' : (values[token] ?? whole)));
