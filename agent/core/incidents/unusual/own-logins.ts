/** Recognizes the SSH logins of the app that reads a log, and those of the cluster's nodes. Our own checks make them, so they explain nothing. */
import type { LogLine } from '../lines/parse-lines.ts';

const ACCEPTED = /^Accepted \S+ for (\S+) from (\S+) port /;
const NEW_SESSION = /^New session \S+ of user '?([^\s']+?)'?(?:\.$| |$)/;
/** systemd-logind logs the sessions of a login within this time. */
const SESSION_MS = 5_000;
const MOST_KNOWN = 5_000;

const keyOf = (user: string, address: string): string => `${user} ${address.replace(/^::ffff:/, '').toLowerCase()}`;

export class OwnLogins {
  readonly #known = new Set<string>();
  #last: { readonly user: string; readonly timeMs: number } | null = null;

  /** The script that reads a node names them before the first line (nodes/log-scripts.ts). */
  add(user: string, address: string): void {
    if (this.#known.size < MOST_KNOWN) this.#known.add(keyOf(user, address));
  }

  /** Call this for each line, in order. */
  has({ message, program, timeMs }: LogLine): boolean {
    if (this.#known.size === 0) return false;
    if (program === 'systemd-logind') {
      const last = this.#last;
      return last !== null && timeMs - last.timeMs < SESSION_MS && NEW_SESSION.exec(message)?.[1] === last.user;
    }
    const [, user, address = ''] = (program.startsWith('sshd') ? ACCEPTED.exec(message) : null) ?? [];
    if (user === undefined) return false;
    this.#last = this.#known.has(keyOf(user, address)) ? { user, timeMs } : null;
    return this.#last !== null;
  }
}
