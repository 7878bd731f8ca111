/**
 * Runs commands through any login shell, also as root through an account that may use sudo, over pipes and without a
 * terminal. sudo reads the password from standard input (`-S`), where the command's own input follows. So the remote side
 * prints markers: the password is sent only when sudo asks, and the command's input only after the command has started.
 * A login shell may print a greeting first (.bashrc): it does not belong to the output of the command.
 */
import type { Readable, Writable } from 'node:stream';

/** The markers contain no `%`, which sudo expands in its prompt (sudo(8), -p). */
const ASKS = Buffer.from('[ringmaster: sudo asks]');
/** The installed scripts of monitoring keys print this too, so it must not change. */
export const OUTPUT_MARK = '[ringmaster: begins]';
const BEGINS = Buffer.from(OUTPUT_MARK);
const NO_SUDO = Buffer.from('[ringmaster: no sudo]');
const SIGNS = [ASKS, BEGINS, NO_SUDO];
/** Marks the beginning of a script's output on standard output. */
const MARK_OUTPUT = `printf %s '${BEGINS}'; `;
const MARK_ERRORS = `printf %s '${BEGINS}' >&2; `;

export type RootRefusal =
  | { readonly kind: 'no-sudo' }
  /** `tried`: a wrong password was given. */
  | { readonly kind: 'password'; readonly tried: boolean }
  /** `said`: sudo's message, in English. */
  | { readonly kind: 'not-allowed' | 'needs-terminal' | 'failed'; readonly said: string };

interface RootStreams {
  readonly stdin: Writable;
  readonly stderr: Readable;
}

interface OutputStreams {
  readonly stdout: Readable;
  readonly stderr: Readable;
}

interface RootCaller {
  /** Called each time sudo asks; null gives up. */
  readonly password: (asked: number) => string | null | Promise<string | null>;
  /** Receives the output of the remote side before the command starts. */
  readonly onSaid?: (text: string) => void;
}

/** The longest word. The C shell of BSD takes no longer one than 8192 characters. */
const MAX_WORD_LENGTH = 1000;

/**
 * A script as words that all login shells read alike. They differ in quotes, backslashes, exclamation marks and line ends,
 * so these are sent as numbers, which `printf %b` changes back.
 */
function inWords(script: string): string {
  const words = [''];
  for (const byte of Buffer.from(script)) {
    const character = String.fromCharCode(byte);
    const safe = /^[ -~]$/.test(character) && !/['\\!]/.test(character);
    const next = safe ? character : `\\0${byte.toString(8).padStart(3, '0')}`;
    const last = words.at(-1) ?? '';
    if (last.length + next.length > MAX_WORD_LENGTH) words.push(next);
    else words[words.length - 1] = last + next;
  }
  return words.map((word) => `'${word}'`).join(' ');
}

/** The command line, for any login shell, that runs a POSIX script. */
// shellcheck allow unquoted inWords: It quotes for every login shell.
export const forAnyShell = (script: string): string =>
  `exec sh -c 'exec sh -c "$(printf %b "$@")"' sh ${inWords(script)}`;

/**
 * sudo has one exit code for all refusals, so its message is read; LC_ALL=C makes it English. Any login shell must be able
 * to read this, so it has none of the characters that `inWords` replaces.
 */
const BECOME_ROOT = [
  // A lab node without root needs no sudo.
  '{ [ "$(id -u)" = 0 ] || [ -n "${RINGMASTER_ROOT:-}" ]; } && exec sh -c "$1"',
  `command -v sudo >/dev/null || { printf %s "${NO_SUDO}" >&2; exit 127; }`,
  `LC_ALL=C exec sudo -S -p "${ASKS}" sh -c "unset LC_ALL; $1"`,
].join('; ');

/** The command line, for any login shell, that runs a script as root. Pass its streams to `becomeRoot` first. */
// shellcheck allow unquoted inWords: It quotes for every login shell.
const asRoot = (script: string): string =>
  `exec sh -c 'set -- "$(printf %b "$@")"; ${BECOME_ROOT}' sh ${inWords(`${MARK_ERRORS}${script}`)}`;

/** The same, for `becomeRoot` and then `skipGreeting` on standard output. */
export const asRootAfterGreeting = (script: string): string => asRoot(`${MARK_OUTPUT}${script}`);

/** The command line, for any login shell, that runs a script as the account itself. Pass its streams to `skipGreetings`. */
export const asAccount = (script: string): string => forAnyShell(`${MARK_ERRORS}${MARK_OUTPUT}${script}`);

/** Resolves to null when the output of the script begins, or to what was printed instead of it. */
export async function skipGreeting(stream: Readable): Promise<string | null> {
  let said = '';
  const sign = await nextSign(stream, (text) => (said += text));
  return sign === null ? said : null;
}

/** `skipGreeting` for both streams. */
export async function skipGreetings({ stdout, stderr }: OutputStreams): Promise<string | null> {
  const said = await Promise.all([skipGreeting(stdout), skipGreeting(stderr)]);
  return said.every((one) => one === null) ? null : said.join('').trim();
}

/**
 * Answers sudo until the command starts, and then resolves to null: from then on both streams belong to the command.
 * Resolves to the refusal if the command does not start.
 */
export async function becomeRoot({ stdin, stderr }: RootStreams, caller: RootCaller): Promise<RootRefusal | null> {
  let said = '';
  for (let asked = 1; ; asked += 1) {
    const sign = await nextSign(stderr, (text) => {
      said += text;
      caller.onSaid?.(text);
    });
    if (sign === BEGINS) return null;
    if (sign === NO_SUDO) return { kind: 'no-sudo' };
    if (sign === null) return refusalOf(said, asked > 1);
    const password = await caller.password(asked);
    if (password === null) {
      stdin.end();
      return { kind: 'password', tried: asked > 1 };
    }
    stdin.write(`${password}\n`);
  }
}

/** Explains why `user` cannot become root on `host`, and what to do. */
export function refusalWords(refusal: RootRefusal, user: string, host: string): string {
  switch (refusal.kind) {
    case 'password':
      return refusal.tried
        ? `sudo on ${host} did not accept the password of ${user}.`
        : `sudo on ${host} requires the password of ${user}.`;
    case 'no-sudo':
      return `${user} is not root on ${host}, and sudo is not installed there. Install sudo, or log in as root.`;
    case 'not-allowed':
      return `${user} is not allowed to become root with sudo on ${host}. Add this user to the group "sudo" there ("wheel" on Red Hat and SUSE), or log in as another user.`;
    case 'needs-terminal':
      return `sudo on ${host} requires a terminal. Run visudo there as root and remove "requiretty", or log in as root.`;
    case 'failed': {
      const last = refusal.said.split('\n').at(-1) ?? '';
      return `sudo on ${host} failed for ${user}. ${last === '' ? 'There was no error message.' : `Its output: ${last}`}`;
    }
  }
}

function refusalOf(said: string, answered: boolean): RootRefusal {
  const words = said.trim();
  // sudo-rs, the sudo of Ubuntu since 25.10, has words of its own (its src/common/error.rs and src/pam/error.rs).
  if (answered && /incorrect (?:password|authentication) attempt/i.test(words))
    return { kind: 'password', tried: true };
  if (/must have a tty/.test(words)) return { kind: 'needs-terminal', said: words };
  const forbidden = /not in the sudoers file|not allowed to (?:run|execute)|may not run |afraid I can't do that/.test(
    words,
  );
  return { kind: forbidden ? 'not-allowed' : 'failed', said: words };
}

/** Reads up to the next marker and puts back the rest. Resolves to null at the end of the stream. */
function nextSign(stream: Readable, onSaid: (text: string) => void): Promise<Buffer | null> {
  return new Promise((resolve) => {
    let heard = Buffer.alloc(0);
    /** Passes on whole lines at once: ssh may ask there to touch a security key. */
    const pass = (end: number): void => {
      if (end > 0) onSaid(heard.toString('utf8', 0, end));
      heard = heard.subarray(end);
    };
    const done = (sign: Buffer | null): void => {
      stream.off('readable', read).off('end', ended).off('close', ended);
      resolve(sign);
    };
    const ended = (): void => {
      pass(heard.length);
      done(null);
    };
    const read = (): void => {
      for (let chunk: unknown = stream.read(); Buffer.isBuffer(chunk); chunk = stream.read()) {
        heard = Buffer.concat([heard, chunk]);
        const sign = SIGNS.find((one) => heard.includes(one));
        if (sign === undefined) {
          pass(heard.lastIndexOf('\n') + 1);
          continue;
        }
        pass(heard.indexOf(sign));
        const rest = heard.subarray(sign.length);
        if (rest.length > 0) stream.unshift(rest);
        done(sign);
        return;
      }
    };
    if (stream.readableEnded || stream.destroyed) {
      ended();
      return;
    }
    stream.on('readable', read).on('end', ended).on('close', ended);
    read();
  });
}
