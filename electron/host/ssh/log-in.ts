/** Logs in to an SSH server, directly or through others, after verifying its host key. */
import type { Duplex } from 'node:stream';
import ssh2 from 'ssh2';
import type { Client, ClientChannel, ConnectConfig, NextAuthHandler, VerifyCallback } from 'ssh2';
import { BAN_NOTICE, describeBan } from '../../../agent/os/ssh-ban.ts';
import { quote } from '../../../agent/core/shell-word.ts';
import { messageOf, err, ok, type Result } from '../../../agent/core/result.ts';
import { chooseAlgorithms, describeMismatch } from './algorithms.ts';
import { type Attendant, Authentication } from './authentication.ts';
import { decodeCertificate } from './certificates.ts';
import { parseConfig } from './config-file.ts';
import { accountOf, routeLabel, serverLabel, type ReadSecret } from './credentials.ts';
import { tooLargeOf } from './known-hosts.ts';
import { CONNECTION_CLOSED, describeError, rejectedByPam, withNotes, type ConnectFailure } from './login-failures.ts';
import { hasPenalties, penalties, PENALTY_MS } from './penalties.ts';
import { runProxyCommand } from './proxy-command.ts';
import type { Session, SharedSessions } from './sessions.ts';
import { keepaliveOptions, watchSilence } from './silence.ts';
import { resolveWithSsh } from './ssh-program.ts';
import { nameUnsafeForShells, ownAccount, type ResolvedTarget, type SshTarget } from './target.ts';
import { resolveTarget } from './user-config.ts';
import { listRecordedTypes, verifyHost } from './verify-host.ts';
import { acceptHostCertificates, endConnection, extendLogin, readGreeting } from './wire.ts';

/** sshd closes a login after two minutes (sshd_config(5), LoginGraceTime). */
const USER_ACTS_WITHIN_MS = 110_000;

/**
 * Ends a login that takes longer than `mostMs`. Unlike with the limit of ssh2, the user gets more time: to enter a code, to
 * touch a key, or to allow its use. The returned function starts the time anew.
 */
function loginPatience(client: Client, mostMs: number): (isForUser: boolean) => void {
  let timer: NodeJS.Timeout | undefined;
  let isOver = false;
  const wait = (ms: number): void => {
    clearTimeout(timer);
    if (isOver) return;
    timer = setTimeout(() => {
      client.emit('error', Object.assign(new Error(CONNECTION_CLOSED), { level: 'client-timeout' }));
      client.destroy();
    }, ms);
  };
  const stop = (): void => {
    isOver = true;
    clearTimeout(timer);
  };
  client.once('ready', stop).once('close', stop);
  wait(mostMs);
  return (isForUser) => wait(isForUser ? USER_ACTS_WITHIN_MS : mostMs);
}

export interface ListedLogin {
  readonly target: SshTarget;
  readonly secrets: ReadSecret;
}

export interface ConnectOptions extends Pick<ResolvedTarget, 'isRetest'> {
  /** These files are read before those of the SSH settings, in this order. Missing files are ignored. */
  readonly knownHostsFiles: readonly string[];
  readonly secrets?: ReadSecret | undefined;
  /** For TCP connection, key exchange and login together. */
  readonly timeoutMs: number;
  /** Replaces the contents of ~/.ssh/config and all other SSH settings of this machine. */
  readonly userConfig?: string | undefined;
  /** Socket of the SSH agent, by default SSH_AUTH_SOCK; null for none. */
  readonly agent?: string | null | undefined;
  /** The login for a jump host that is in the list of hosts too: its key, its own route and its secrets. */
  readonly listed?: ((jump: SshTarget) => ListedLogin | undefined) | undefined;
  /** Without it, a login that needs a one-time code fails. */
  readonly attendant?: Attendant | undefined;
  readonly shared?: SharedSessions | undefined;
  /** Logs in to the host itself also when `shared` has a session with it. */
  readonly isNewLogin?: boolean;
}

const CLOSED = CONNECTION_CLOSED;

/** Jump hosts in a row, and jump hosts of jump hosts. */
const MAX_JUMPS = 8;

/** The target with the user's SSH settings, or a sentence that says why it cannot be reached. */
export async function settingsOf(target: SshTarget, options: ConnectOptions): Promise<ResolvedTarget | string> {
  const applied = await applySettings(target, options, 'root');
  const resolved =
    options.isRetest && typeof applied !== 'string' ? { ...applied, isRetest: options.isRetest } : applied;
  const { username } = ownAccount();
  if (typeof resolved === 'string' || target.jump !== undefined || username === 'root') return resolved;
  // A jump host needs no root, so one from ProxyJump gets the default user of ssh(1), unless it is under Hosts.
  const withUser = async (jump: SshTarget): Promise<SshTarget> => {
    if (options.listed?.(jump) !== undefined) return jump;
    const found = await applySettings(jump, options, '');
    return typeof found !== 'string' && found.user === '' ? { ...jump, user: username } : jump;
  };
  return { ...resolved, jumps: await Promise.all(resolved.jumps.map(withUser)) };
}

async function applySettings(
  target: SshTarget,
  { userConfig }: ConnectOptions,
  defaultUser: string,
): Promise<ResolvedTarget | string> {
  const unsafe = nameUnsafeForShells(target);
  if (unsafe !== null) return `"${unsafe}" contains characters that SSH does not allow in a host name or user name.`;
  return userConfig === undefined
    ? resolveWithSsh(target, defaultUser)
    : resolveTarget(target, parseConfig(userConfig), defaultUser);
}

/** `depth` is the number of jump hosts behind which this one lies in the recursion. */
export async function openSession(
  target: SshTarget,
  options: ConnectOptions,
  depth = 0,
): Promise<Result<Session, ConnectFailure>> {
  const resolved = await settingsOf(target, options);
  if (typeof resolved === 'string') return err({ kind: 'unreachable', reason: resolved });

  const large = tooLargeOf([...options.knownHostsFiles, ...resolved.knownHostsFiles]);
  if (large !== null)
    return err({
      kind: 'unreachable',
      reason: `${large} is larger than 16 MiB. Remove the keys of hosts that no longer exist: ssh-keygen -R HOST -f ${quote(large)}`,
    });

  const requested = typesOnRecord(resolved, options).join();
  let session = await connect(resolved, options, depth);
  // A long known_hosts is searched only when the first key is not in it. Then the server is asked for a key that is.
  if (!session.ok && session.error.kind === 'changed-key' && typesOnRecord(resolved, options).join() !== requested) {
    session = await connect(resolved, options, depth);
  }
  return session.ok ? session : err(withNotes(session.error, resolved.notes));
}

const typesOnRecord = (target: ResolvedTarget, options: ConnectOptions): string[] =>
  listRecordedTypes(target, options.knownHostsFiles);

/** The connection to a server that is reached through a jump host or a command. */
interface Route {
  readonly stream: Duplex;
  readonly end: () => void;
  /** The last output of the proxy command. */
  readonly lastWords?: () => Promise<string>;
}

async function connect(
  target: ResolvedTarget,
  options: ConnectOptions,
  depth: number,
): Promise<Result<Session, ConnectFailure>> {
  const shared = options.isNewLogin === true && depth === 0 ? undefined : options.shared;
  const open = shared?.lend(target) ?? null;
  if (open !== null) return ok(open);
  await waitForPenalty(target);
  const found = await routeTo(target, options, depth);
  if (!found.ok) return found;
  const route = found.value;
  const ownLogins: Session[] = [];
  const own = async (): Promise<Result<Session, ConnectFailure>> => {
    const made = await logIn(target, options, route?.stream ?? null);
    if (made.ok) ownLogins.push(made.value);
    return made;
  };
  const session = await (shared?.logIn(target, own) ?? own());
  if (session.ok) {
    // The session of another login does not use this route.
    void Promise.all(ownLogins.map(({ closed }) => closed)).then(route?.end);
    return session;
  }
  const said = session.error.kind === 'unreachable' ? await route?.lastWords?.() : undefined;
  route?.end();
  if (said === undefined || said === '') return session;
  return err({
    kind: 'unreachable',
    reason: `The ProxyCommand for ${target.name} failed to connect. Output: ${said}`,
  });
}

/** Null for a server that is reached directly. */
export async function routeTo(
  target: ResolvedTarget,
  options: ConnectOptions,
  depth: number,
): Promise<Result<Route | null, ConnectFailure>> {
  if (target.proxyCommand !== null) {
    const { stream, lastWords } = runProxyCommand(target.proxyCommand);
    return ok({ stream, lastWords, end: () => stream.destroy() });
  }
  const last = target.jumps.at(-1);
  if (last === undefined) return ok(null);
  if (depth === MAX_JUMPS) {
    return err({ kind: 'unreachable', reason: `The connection to ${target.address} uses too many jump hosts.` });
  }
  // As with `ssh -J a,b host`, the jump hosts before the last one lead to it; the first is reached by its own settings.
  const before = target.jumps.slice(0, -1).map(jumpWords).join(',');
  const listed = before === '' ? options.listed?.(last) : undefined;
  const jump = before === '' ? (listed?.target ?? last) : { ...last, jump: before };
  const secrets: ReadSecret = (question) => options.secrets?.(question) ?? listed?.secrets(question) ?? null;
  const jumpSession = await openSession(jump, { ...options, secrets }, depth + 1);
  if (!jumpSession.ok) {
    return jumpSession.error.kind === 'unreachable'
      ? err({ kind: 'unreachable', reason: `At the jump host ${last.address}: ${jumpSession.error.reason}` })
      : jumpSession;
  }
  const { client, release } = jumpSession.value;
  const through = await new Promise<ClientChannel | Error>((resolve) => {
    client.forwardOut('127.0.0.1', 0, target.address, target.port, (error, channel) => resolve(error ?? channel));
  }).catch((error: unknown) => new Error(messageOf(error)));
  if (!(through instanceof Error)) {
    const end = (): void => {
      // The session with the jump host may go on for other hosts.
      if (jumpSession.value.neededUser) through.destroy();
      release();
    };
    return ok({ stream: through, end });
  }
  release();
  const reason = `${last.address} cannot reach ${target.address}: ${through.message}`;
  return err({ kind: 'unreachable', reason, ...(isRefusal(through) && { refused: true }) });
}

/** A jump host with OpenSSH passes on the text of its errno, and the protocol has no code for it. */
const isRefusal = ({ message: toolError }: Error): boolean => toolError.endsWith('Connection refused');

export const jumpWords = ({ user, address, port }: SshTarget): string =>
  `${user === '' ? '' : `${user}@`}${address.includes(':') ? `[${address}]` : address}:${port}`;

/** OpenSSH for Windows has its agent always in the same place. */
const systemAgent = (): string | null =>
  process.env['SSH_AUTH_SOCK'] ?? (process.platform === 'win32' ? '//./pipe/openssh-ssh-agent' : null);

const penaltyRoute = (target: ResolvedTarget): string => `${routeLabel(target) ?? ''} ${target.address} ${target.port}`;

export const waitForPenalty = (target: ResolvedTarget): Promise<void> => penalties.wait(penaltyRoute(target));

/** For a connection that has ended without a login. The host key tells which addresses belong to one server. */
export function notePenalty(client: Client, target: ResolvedTarget, key: Buffer | null, ms: number): void {
  if (hasPenalties(readGreeting(client))) penalties.add(penaltyRoute(target), ms, key?.toString('base64'));
}

export const describeConnectError = (client: Client, error: Error, target: ResolvedTarget): string =>
  readGreeting(client).includes(BAN_NOTICE)
    ? describeBan(target.address, 'your address')
    : (describeMismatch(error.message, target) ?? describeError(error, target));

function logIn(
  target: ResolvedTarget,
  options: ConnectOptions,
  through: Duplex | null,
): Promise<Result<Session, ConnectFailure>> {
  const algorithms = chooseAlgorithms(target, typesOnRecord(target, options));
  if (typeof algorithms === 'string') return Promise.resolve(err({ kind: 'unreachable', reason: algorithms }));
  const secrets = options.secrets ?? ((): null => null);
  const configuredAgent = target.agent === undefined ? systemAgent() : target.agent;
  const agent = options.agent === undefined ? configuredAgent : options.agent;
  const client = new ssh2.Client();
  // ConnectTimeout of ssh(1) does not include the login, so a short one would be too short here.
  const waits = loginPatience(client, Math.max(options.timeoutMs, target.timeoutMs ?? 0));
  const giveUp = (): void => {
    client.emit('error', Object.assign(new Error(CONNECTION_CLOSED), { level: 'client-authentication' }));
    endConnection(client);
  };
  const course = new Authentication(target, { secrets, agent, attendant: options.attendant, waits, giveUp });
  const label = serverLabel(target);
  let keyFailure: ConnectFailure | null = null;
  let hostKey: Buffer | null = null;

  const verifyKey = async (key: Buffer): Promise<boolean> => {
    hostKey = key;
    keyFailure = await verifyHost(target, options.knownHostsFiles, key).catch((error: unknown): ConnectFailure => ({
      kind: 'login-refused',
      reason: messageOf(error),
    }));
    return keyFailure === null;
  };
  const authHandler = (_methods: unknown, _isPartial: unknown, next: NextAuthHandler): void => {
    void course.next().then((method) => {
      if (course.isOver) return;
      if (method === null) giveUp();
      else next(method);
    });
  };
  const config: ConnectConfig = {
    host: target.address,
    port: target.port,
    username: target.user,
    // Switched off, because loginPatience limits the time.
    readyTimeout: 0,
    ...keepaliveOptions(target),
    hostVerifier: (key: Buffer, done: VerifyCallback) => {
      // At a rekeying the answer must come at once: ssh2 corrupts the packets that are sent while it waits for one.
      if (hostKey !== null) return done(hostKey.equals(key));
      void verifyKey(key).then(done, () => done(false));
    },
    authHandler: authHandler as NonNullable<ConnectConfig['authHandler']>,
    algorithms,
    ...(through === null ? {} : { sock: through }),
    ...(target.bindAddress === null ? {} : { localAddress: target.bindAddress }),
    forceIPv4: target.family === 4,
    forceIPv6: target.family === 6,
  };

  const result = new Promise<Result<Session, ConnectFailure>>((resolve) => {
    let ended: (reason: string) => void = () => undefined;
    const closed = new Promise<string>((done) => (ended = done));
    let lastError: Error | null = null;
    let said = '';
    // A banner after the first attempt is about this login, such as "Your account has expired".
    client.on('banner', (message) => (said = course.last === null ? '' : message.trim()));
    client.on('error', (error: Error & { level?: string; code?: string | number }) => {
      // If the SSH agent does not sign, the other methods are still tried.
      if (error.level === 'agent') return;
      lastError ??= error;
      const isLoggingIn = course.last !== null;
      // After too many attempts the server disconnects; ssh2 then reports the numeric SSH reason code.
      if (error.level === 'client-authentication' || (typeof error.code === 'number' && isLoggingIn)) {
        resolve(err(keyFailure ?? course.refused()));
      } else if (!isLoggingIn || error.level === 'client-timeout') {
        // For ECONNRESET and similar errors during the login, the close event follows.
        const refused = error.code === 'ECONNREFUSED' && ({ refused: true } as const);
        const failure = {
          kind: 'unreachable',
          reason: describeConnectError(client, error, target),
          ...refused,
        } as const;
        resolve(err(keyFailure ?? course.brokenOff(failure)));
      }
      course.end();
    });
    client.on('close', () => {
      const reason = lastError === null ? CLOSED : describeError(lastError, target);
      const failure: ConnectFailure =
        course.last === null ? { kind: 'unreachable', reason } : rejectedByPam(target, said);
      resolve(err(keyFailure ?? course.brokenOff(failure)));
      course.end();
      ended(reason);
    });
    client.on('ready', () => {
      if (through === null) client.setNoDelay(true);
      // ssh2 runs no command any more once the server has ended its side. `close` can be much later.
      client.on('end', () => ended(lastError === null ? CLOSED : describeError(lastError, target)));
      const silence = watchSilence(client);
      // A silent server would not confirm an orderly end.
      const end = (): void => void (silence.isSilent() ? client.destroy() : endConnection(client));
      const { neededUser } = course;
      const account = accountOf(target);
      resolve(ok({ client, closed, silence, user: target.user, host: label, account, neededUser, end, release: end }));
    });
    try {
      client.connect(config);
      extendLogin(client, course);
      acceptHostCertificates(client, (certificate) => decodeCertificate(certificate)?.key);
    } catch (error) {
      resolve(err({ kind: 'unreachable', reason: messageOf(error) }));
    }
  });
  return result.then((session) => {
    if (!session.ok)
      notePenalty(client, target, hostKey, course.last === null ? PENALTY_MS.noauth : PENALTY_MS.authfail);
    return session;
  });
}
