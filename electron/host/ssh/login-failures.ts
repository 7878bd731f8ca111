/** Explains why a connection to an SSH server failed, and what to do. */
import type { ConnectionState, SecretQuestion } from '../api.ts';
import { accountOf, type Credentials, type ReadSecret } from './credentials.ts';
import type { KeyReplacement } from './replace-host-key.ts';
import type { ResolvedTarget } from './target.ts';

/** Why a connection failed. Corresponds to ConnectionState. */
export type ConnectFailure =
  /** `refused`: the host is up, but its SSH server does not run. */
  | { readonly kind: 'unreachable'; readonly reason: string; readonly refused?: true }
  /** `line` is added to known_hosts once the user has verified the key. */
  | {
      readonly kind: 'unknown-key';
      readonly server: string;
      readonly keyType: string;
      readonly fingerprint: string;
      readonly line: string;
      readonly note?: string;
    }
  /** `refused`: a secret was given, and it is wrong. */
  | {
      readonly kind: 'needs-credentials';
      readonly question: SecretQuestion;
      readonly refused: boolean;
      readonly reason: string;
    }
  /** `replacement` is carried out once the user has verified the key. */
  | (Extract<ConnectionState, { kind: 'changed-key' }> & { readonly replacement?: KeyReplacement })
  | Extract<ConnectionState, { kind: 'login-refused' | 'sudo-refused' }>;

const refusedLogin = (address: string, user: string, offered: string): string =>
  `${address} refused the login of ${user} (offered: ${offered === '' ? 'nothing' : offered}).`;

/** How far a login has come. */
interface LoginCourse {
  /** The methods that the server would still take. */
  readonly methods: readonly string[];
  /** The server has accepted one method, and wants another. */
  readonly hasPassedOne: boolean;
  readonly said: string;
}

/** Explains a login that the server has refused. */
export function refusalOf(
  target: ResolvedTarget,
  secrets: ReadSecret,
  credentials: Credentials,
  { methods, hasPassedOne, said }: LoginCourse,
): ConnectFailure {
  const isUsable = (method: string): boolean => methods.includes(method) && !target.disabledMethods.has(method);
  const takesPassword = isUsable('password') || isUsable('keyboard-interactive');
  const unused = methods.flatMap((method) => {
    const setting = target.disabledMethods.get(method);
    if (setting !== undefined) return `Your SSH setting ${setting} switches off the method ${method}.`;
    return method === 'gssapi-with-mic' ? 'The app does not support Kerberos (GSSAPIAuthentication).' : [];
  });
  const problems = [...credentials.problems, ...credentials.unsigned, ...unused];
  const ask = (question: SecretQuestion, reason: string): ConnectFailure => {
    const given = secrets(question) !== null;
    return { kind: 'needs-credentials', question, refused: given, reason };
  };
  const locked = isUsable('publickey') ? credentials.locked[0] : undefined;
  if (locked !== undefined && (target.identityFiles?.includes(locked) === true || !takesPassword)) {
    return ask({ kind: 'passphrase', target: locked }, `The key ${locked} needs a passphrase.`);
  }
  if (hasPassedOne) {
    const first = `${target.address} accepted the first authentication step for ${target.user}`;
    if (takesPassword)
      return ask({ kind: 'password', target: accountOf(target) }, `${first}, and now requires the password.`);
    const words = [`${first}, but rejected the next step.`, ...problems];
    return { kind: 'login-refused', reason: [...words, ...(said === '' ? [] : [`Server message: ${said}`])].join(' ') };
  }
  const refusal = refusedLogin(target.address, target.user, credentials.offered.join(', '));
  // Ubuntu installs root without a password, and the app logs in as root unless a user is named.
  const advice =
    target.user === 'root'
      ? [
          'If root login is disabled there, enter a user with sudo rights.',
          'On Proxmox VE, key login also fails while pve-cluster is not running.',
        ]
      : [];
  const reason = [refusal, ...problems, ...advice].join(' ');
  if (takesPassword) return ask({ kind: 'password', target: accountOf(target) }, reason);
  if (credentials.unsigned.length > 0) return { kind: 'login-refused', reason: credentials.unsigned.join(' ') };
  if (!isUsable('publickey')) return { kind: 'login-refused', reason };
  return {
    kind: 'login-refused',
    reason: `${reason} The server accepts only keys: add a public key to ${target.user}'s authorized_keys there.`,
  };
}

/** Adds settings that could not be applied, because they may be the reason. */
export function withNotes(failure: ConnectFailure, notes: readonly string[]): ConnectFailure {
  const asksForPassword = failure.kind === 'needs-credentials' && failure.question.kind === 'password';
  if (failure.kind !== 'unreachable' && failure.kind !== 'login-refused' && !asksForPassword) return failure;
  return { ...failure, reason: [failure.reason, ...notes].join(' ') };
}

/** sshd closes the connection when PAM rejects an account although the key or password is right. */
export function rejectedByPam({ user, address }: ResolvedTarget, said: string): ConnectFailure {
  const why = said === '' ? 'The account may be locked, or the host is still starting.' : `Server message: ${said}`;
  return { kind: 'login-refused', reason: `${address} closed the connection while ${user} was logging in. ${why}` };
}

export const nobodyThere = (at: string, isRetest = false): string =>
  `No response from ${at}.${isRetest ? '' : ' Check the address, and whether the host is on.'}`;

const nameUnknown = (address: string): string => `The name ${address} cannot be resolved.`;

export const closedConnection = (at: string): string => `${at} closed the connection.`;

export const stoppedAnswering = (at: string): string => `${at} has stopped responding.`;

/** Describes a network or ssh2 error. */
export function describeError(
  error: Error & { level?: string; code?: string | number },
  target: Pick<ResolvedTarget, 'address' | 'isRetest' | 'port'>,
  platform = process.platform,
): string {
  const at = `${target.address} port ${target.port}`;
  switch (error.code) {
    case 'ECONNREFUSED':
      return `Cannot connect to ${at}: connection refused.${target.isRetest ? '' : ' Check the port, and whether sshd is running there.'}`;
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return nameUnknown(target.address);
    // The hosts of a network report this when none of them has the address.
    case 'EHOSTUNREACH':
      if (platform !== 'darwin') return nobodyThere(at, target.isRetest);
      // Since version 15, macOS gives the same error to a program that may not use the local network (Apple's TN3179).
      return `macOS cannot reach ${at}. Allow Ringmaster, or the terminal that started it, in System Settings, Privacy & Security, Local Network. If it is allowed there, check the address, and whether the host is on.`;
    case 'ETIMEDOUT':
      return nobodyThere(at, target.isRetest);
    case 'ENETUNREACH':
      return `${at} is unreachable: this machine has no route to that network.`;
    case 'ECONNRESET':
    case 'EPIPE':
      return closedConnection(at);
    default:
  }
  if (error.level === 'client-timeout') {
    const toolError = error.message;
    return toolError.includes('Keepalive') ? stoppedAnswering(at) : nobodyThere(at, target.isRetest);
  }
  return `${at}: ${error.message}.`;
}

export const CONNECTION_CLOSED = 'The connection was closed.';
