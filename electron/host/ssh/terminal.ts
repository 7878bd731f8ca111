/** Shells on a terminal of a host, for the consoles of the page. */
import type { Client, ClientChannel } from 'ssh2';
import type { Readable } from 'node:stream';
import { forAnyShell } from '../../../agent/os/sudo.ts';
import type { TerminalSize } from '../api.ts';
import { describeRefusal, finish, lossOf, sendingVariable, start, type Variable } from './command.ts';
import { watchClose } from './watch-close.ts';

// Chooses the language and character set of a shell on a host. Without UTF-8, its programs would garble umlauts and
// line-drawing characters.

/** Prints the character set that a login shell has. musl has no locale(1). */
const CHARACTER_SET = `sh -lc 'locale charmap 2>/dev/null || echo "\${LC_ALL:-\${LC_CTYPE:-$LANG}}"' </dev/null`;
/** Limits the question, because the profile of an account may run anything. */
const ANSWERS_WITHIN_MS = 3000;
const FALLBACK = 'C.UTF-8';

/**
 * Picks the locale variable to send to the host. ssh usually sends all of them (`SendEnv LANG LC_*` in ssh_config), but ssh2 can
 * send only one (see `sendingVariable`).
 */
function localeOf(env: NodeJS.ProcessEnv): Variable | null {
  const name = ['LC_ALL', 'LANG', 'LC_CTYPE'].find((one) => env[one]);
  return name === undefined ? null : { name, value: env[name] ?? '' };
}

interface ShellLocale {
  /** A variable that the host accepts. */
  readonly variable: Variable | null;
  /** The host refuses variables and has no UTF-8 by itself, so that the command has to set this; null otherwise. */
  readonly inCommand: string | null;
}

/**
 * Chooses this computer's locale where the host has it, as ssh does. Otherwise takes that of the host, or else one that every
 * host has.
 */
async function chooseLocale(client: Client, closed: Promise<string>, own: Variable | null): Promise<ShellLocale> {
  for (const variable of new Set([own, null, { name: 'LANG', value: FALLBACK }])) {
    // A host that is too slow to answer once is not asked again.
    const isUtf8 = await hasUtf8(client, closed, variable);
    if (isUtf8 !== false) return { variable, inCommand: null };
  }
  return { variable: null, inCommand: FALLBACK };
}

/**
 * Tests whether a login shell on the host uses UTF-8 when `variable` is sent. Returns false if it does not, or if the host refuses the
 * variable. Returns null if the host does not answer in time.
 */
async function hasUtf8(client: Client, closed: Promise<string>, variable: Variable | null): Promise<boolean | null> {
  const running = await start(client, closed, CHARACTER_SET, variable).catch(() => null);
  if (running === null) return variable === null ? null : false;
  const timer = setTimeout(() => running.close(), ANSWERS_WITHIN_MS);
  const done = await finish(running, closed).catch(() => null);
  clearTimeout(timer);
  return done === null ? null : /utf-?8\s*$/i.test(done.stdout);
}

export interface Terminal {
  /** The host waits while it is paused. */
  readonly output: Readable;
  /** Resolves when the host has room for more input, or the terminal is closed. */
  write(text: string): Promise<void>;
  resize(size: TerminalSize): void;
  close(): void;
  /** Resolves after the last output: to null when the shell has ended, or to the reason why the connection was lost. */
  readonly ended: Promise<string | null>;
}

/** A locked root account may have no usable login shell, which `sudo -i` would start. */
const ROOT_SHELL = `case "$(getent passwd 0)" in
  *nologin | */false) SHELL=$(command -v bash || command -v sh) exec sudo -s ;;
  *) exec sudo -i ;;
esac`;

/**
 * Opens the account's login shell, or with `asRoot` root's by sudo. `program`: a command that runs in place of the shell. Rejects when
 * the server gives no terminal.
 */
export async function openTerminal(
  client: Client,
  connectionClosed: Promise<string>,
  size: TerminalSize,
  asRoot: boolean,
  program: string | null = null,
): Promise<Terminal> {
  const { variable, inCommand } = await chooseLocale(client, connectionClosed, localeOf(process.env));
  const language = inCommand === null ? '' : `export LANG=${inCommand}; `;
  // shellcheck allow unquoted program: It is a command of the driver, with its arguments.
  const shell = program !== null ? `exec ${asRoot ? 'sudo ' : ''}${program}` : asRoot ? ROOT_SHELL : 'exec "$SHELL" -l';
  const command = asRoot || program !== null || inCommand !== null ? forAnyShell(`${language}${shell}`) : null;
  const pty = { term: 'xterm-256color', cols: size.columns, rows: size.rows };
  return new Promise((resolve, reject) => {
    const stopWatching = watchClose(connectionClosed, (reason) => reject(new Error(reason)));
    const opened = (error: Error | undefined, channel: ClientChannel): void => {
      stopWatching();
      if (error === undefined) resolve(terminalOf(channel, connectionClosed));
      else reject(describeRefusal(error, 'The host could not open a terminal'));
    };
    try {
      if (command === null) client.shell(pty, sendingVariable(variable), opened);
      else client.exec(command, { pty, ...sendingVariable(variable) }, opened);
    } catch (error) {
      reject(error as Error);
    }
  });
}

function terminalOf(channel: ClientChannel, connectionClosed: Promise<string>): Terminal {
  const ended = new Promise<string | null>((done) => {
    const end = (): void => done(lossOf(connectionClosed));
    channel.once('end', end).once('error', end);
  });
  channel.on('error', () => channel.destroy());
  // A terminal has one stream for all output.
  channel.stderr.resume();
  return {
    output: channel,
    write: async (text) => {
      if (channel.writable) await Promise.race([new Promise<void>((sent) => channel.write(text, () => sent())), ended]);
    },
    resize: ({ columns, rows }) => {
      if (channel.writable) channel.setWindow(rows, columns, 0, 0);
    },
    close: () => channel.close(),
    ended,
  };
}
