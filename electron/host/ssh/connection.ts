/** One SSH connection to a host, whose commands run as root. */
import type { Readable } from 'node:stream';
import {
  asAccount,
  asRootAfterGreeting,
  becomeRoot,
  refusalWords,
  type RootRefusal,
  skipGreeting,
  skipGreetings,
} from '../../../agent/os/sudo.ts';
import { messageOf, err, ok, type Result } from '../../../agent/core/result.ts';
import type { SecretQuestion, TerminalSize } from '../api.ts';
import { ChannelPool } from './channel-pool.ts';
import { type Executed, finish, lossOf, type OpenedCommand, start } from './command.ts';
import { type ConnectOptions, openSession } from './log-in.ts';
import type { ConnectFailure } from './login-failures.ts';
import { isMonitoringAnswer, readCapturesOnly } from './monitoring-connection.ts';
import type { Session } from './sessions.ts';
import type { Silence } from './silence.ts';
import { openTerminal, type Terminal } from './terminal.ts';
import type { SshTarget } from './target.ts';

export type { ConnectFailure, ConnectOptions, Executed, OpenedCommand, SshTarget };

/** Commands are POSIX shell. They run as root, with sudo if needed. */
export interface SshConnection {
  /** Runs a command to its end. Rejects when the connection is lost. `onProgress` gets bytes of stdin sent so far. */
  exec(command: string, stdin?: Buffer | Readable, onProgress?: (bytes: number) => void): Promise<Executed>;
  /** Starts a command with open streams. The caller must read or resume stdout and stderr, and end stdin. */
  open(command: string): Promise<OpenedCommand>;
  /**
   * Opens the account's shell on a terminal, or root's shell: where that takes sudo, sudo asks on the terminal. `program`: a command
   * that runs in place of the shell.
   */
  terminal(size: TerminalSize, asRoot: boolean, program?: string): Promise<Terminal>;
  /** Wraps each call of the agent. A simulated host needs to know when somebody waits for it (demo/pace.ts). */
  readonly duringCall?: <T>(call: () => Promise<T>, name: string) => Promise<T>;
  /** Set for a monitoring key, with which `exec`, `open` and `terminal` reject. */
  readonly readCapture?: () => Promise<string>;
  /** Commands run as root through sudo. */
  readonly usesSudo: boolean;
  /** Its login took a one-time code or a hardware key. */
  readonly neededUser?: boolean;
  /** While the host is silent, running commands and terminals wait, and new ones are refused. */
  readonly silence?: Silence;
  close(): void;
  /** Closes the connection when its commands and terminals have ended. */
  readonly drain?: () => void;
  /** Resolves with the reason when the connection has ended. Never rejects. */
  readonly closed: Promise<string>;
}

/** Connects, verifies the host key, logs in, and determines how to become root. */
export async function openConnection(
  target: SshTarget,
  options: ConnectOptions,
): Promise<Result<SshConnection, ConnectFailure>> {
  const opened = await openSession(target, options);
  if (!opened.ok) return opened;
  const session = opened.value;
  const logInAgain = async (): Promise<Session | null> => {
    const again = await openSession(target, { ...options, attendant: undefined, isNewLogin: true });
    return again.ok ? again.value : null;
  };
  const link = { session, pool: new ChannelPool(session, session.neededUser ? null : logInAgain) };
  try {
    const first = await openAsAccount(link, 'id -u; printf "%s\\n" "${RINGMASTER_ROOT:-}"');
    if (!first.ok) {
      session.end();
      return err({ kind: 'login-refused', reason: first.error });
    }
    const probe = await finish(first.value, session.closed);
    const [uid, root] = probe.stdout.split('\n');
    const open = async (command: string): Promise<OpenedCommand> => {
      const running = await openAsAccount(link, command);
      if (running.ok) return running.value;
      // A new login tells the user that a monitoring key was revoked.
      if (isMonitoringAnswer(probe)) session.end();
      throw new Error(running.error);
    };
    const plain = connectionOf(link, false, open);
    if (isMonitoringAnswer(probe)) return ok({ ...plain, ...readCapturesOnly(probe, () => plain.exec(':')) });
    if (probe.code !== 0 || uid === '0' || root !== '') return ok(plain);

    const question: SecretQuestion = { kind: 'sudo', target: session.account };
    const password =
      options.secrets?.(question) ?? options.secrets?.({ kind: 'password', target: session.account }) ?? null;
    const tried = await openAsRoot(link, password, 'exit 0');
    if (!tried.ok) {
      // The attempt with the password of sudo needs no second code.
      session.release();
      return err(failureOf(tried.error, session, question));
    }
    await finish(tried.value, session.closed);
    return ok(
      connectionOf(link, true, async (command) => {
        const running = await openAsRoot(link, password, command);
        if (running.ok) return running.value;
        // sudo worked before and fails now: reconnecting determines what is missing, and asks the user.
        session.end();
        throw new Error(refusalWords(running.error, session.user, session.host));
      }),
    );
  } catch (error) {
    session.end();
    return err({ kind: 'unreachable', reason: messageOf(error) });
  }
}

interface Link {
  readonly session: Session;
  readonly pool: ChannelPool;
}

const startInPool = (pool: ChannelPool, commandLine: string): Promise<OpenedCommand> =>
  pool.use(
    ({ client, closed }) => start(client, closed, commandLine),
    ({ closed }) => closed,
  );

function connectionOf({ pool, session }: Link, usesSudo: boolean, open: SshConnection['open']): SshConnection {
  return {
    exec: async (command, stdin, onProgress) => finish(await open(command), session.closed, stdin, onProgress),
    open,
    terminal: (size, asRoot, program) =>
      pool.use(
        ({ client, closed }) => openTerminal(client, closed, size, asRoot && usesSudo, program ?? null),
        ({ ended }) => ended,
      ),
    usesSudo,
    neededUser: session.neededUser,
    silence: session.silence,
    close: session.end,
    drain: () => pool.drain(),
    closed: session.closed,
  };
}

const runsNoCommands = (host: string, user: string, said: string): string =>
  `The login shell of ${user} at ${host} does not run commands. ${said === '' ? 'It printed no error.' : `Output: ${said}`}`;

/** Fails with a sentence when the login shell runs no commands. Rejects when the connection is lost. */
async function openAsAccount({ pool, session }: Link, command: string): Promise<Result<OpenedCommand, string>> {
  const running = await startInPool(pool, asAccount(command));
  const said = await skipGreetings(running);
  if (said === null) return ok(running);
  const loss = await lossOf(session.closed);
  if (loss !== null) throw new Error(loss);
  return err(runsNoCommands(session.host, session.user, said));
}

/**
 * sudo may ask for the password for every command, if its cache is disabled. After one wrong answer it is not tried
 * again.
 */
async function openAsRoot(
  { pool }: Link,
  password: string | null,
  command: string,
): Promise<Result<OpenedCommand, RootRefusal>> {
  const running = await startInPool(pool, asRootAfterGreeting(command));
  const refusal = await becomeRoot(running, { password: (asked) => (asked === 1 ? password : null) });
  if (refusal === null) {
    await skipGreeting(running.stdout);
    return ok(running);
  }
  running.close();
  return err(refusal);
}

function failureOf(refusal: RootRefusal, { user, host }: Session, question: SecretQuestion): ConnectFailure {
  const reason = refusalWords(refusal, user, host);
  return refusal.kind === 'password'
    ? { kind: 'needs-credentials', question, refused: refusal.tried, reason }
    : { kind: 'sudo-refused', why: refusal.kind, reason };
}
