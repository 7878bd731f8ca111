/**
 * Finds room for each command and terminal. sshd allows only so many on one connection (sshd_config(5), MaxSessions: 10 by default).
 * At that limit a command waits briefly for a free place, and then takes an additional connection.
 */
import { withinOr } from '../../../agent/os/wait.ts';
import { ChannelRefused } from './command.ts';
import { stoppedAnswering } from './login-failures.ts';
import type { Session } from './sessions.ts';

/** Most commands end within this time, which is less than a login takes. */
const BRIEF_WAIT_MS = 250;
const MAX_WAIT_MS = 30_000;
const MAX_CONNECTIONS = 8;
const IDLE_MS = 60_000;
/** sshd frees a place a moment after its command has ended, so one refusal on an unused connection proves nothing. */
const MAX_IDLE_REFUSALS = 4;

interface Member {
  readonly session: Session;
  used: number;
  /** The number of channels that were in use at the last refusal. */
  limit: number;
  idle?: NodeJS.Timeout;
}

export class ChannelPool {
  readonly #first: Member;
  readonly #members = new Set<Member>();
  readonly #logInAgain: (() => Promise<Session | null>) | null;
  #freed = Promise.withResolvers<void>();
  #isAdding = false;
  #state: 'open' | 'draining' | 'closed' = 'open';

  /** `logInAgain` is null where a login would need the user. It resolves to null when the login fails. */
  constructor(session: Session, logInAgain: (() => Promise<Session | null>) | null) {
    this.#first = { session, used: 0, limit: Infinity };
    this.#members.add(this.#first);
    this.#logInAgain = logInAgain;
    void session.closed.then(() => {
      this.#state = 'closed';
      for (const member of this.#members) if (member !== this.#first) member.session.end();
      this.#wake();
    });
  }

  /** `open` rejects with ChannelRefused at the limit. The place is free again when the promise of `ended` settles. */
  async use<T>(open: (session: Session) => Promise<T>, ended: (opened: T) => Promise<unknown>): Promise<T> {
    const { closed, host, silence } = this.#first.session;
    const begunMs = performance.now();
    for (let idleRefusals = 0; idleRefusals < MAX_IDLE_REFUSALS;) {
      if (this.#state === 'closed') throw new Error(await closed);
      // A command that is sent now could run much later, when its sender has given up.
      if (silence.isSilent()) throw new Error(stoppedAnswering(host));
      const member = [...this.#members].find(({ limit, used }) => used < limit);
      if (member !== undefined) {
        const opened = await this.#openOn(member, open, ended);
        if (opened !== null) return opened.value;
        if (member.used === 0) idleRefusals += 1;
      }
      const waitedMs = performance.now() - begunMs;
      if (waitedMs > MAX_WAIT_MS) break;
      if (waitedMs >= BRIEF_WAIT_MS && member === undefined) this.#addConnection();
      await withinOr(this.#freed.promise, BRIEF_WAIT_MS, undefined);
    }
    const advice = this.#first.used === 0 ? '' : ', or close a console';
    throw new Error(`sshd on ${host} allows no more sessions. Raise MaxSessions in its sshd_config${advice}.`);
  }

  /** Ends the connection as soon as nothing runs on it. */
  drain(): void {
    if (this.#state === 'open') this.#state = 'draining';
    this.#endIfDrained();
  }

  async #openOn<T>(
    member: Member,
    open: (session: Session) => Promise<T>,
    ended: (opened: T) => Promise<unknown>,
  ): Promise<{ readonly value: T } | null> {
    clearTimeout(member.idle);
    member.used += 1;
    try {
      const value = await open(member.session);
      const release = (): void => this.#release(member);
      ended(value).then(release, release);
      return { value };
    } catch (error) {
      if (!(error instanceof ChannelRefused)) {
        this.#release(member);
        throw error;
      }
      member.used -= 1;
      member.limit = Math.max(1, member.used);
      this.#endWhenIdle(member);
      return null;
    }
  }

  #release(member: Member): void {
    member.used -= 1;
    this.#endWhenIdle(member);
    this.#endIfDrained();
    this.#wake();
  }

  #endWhenIdle(member: Member): void {
    if (member === this.#first || member.used > 0) return;
    member.idle = setTimeout(() => {
      this.#members.delete(member);
      member.session.end();
      // The limit may have been underestimated.
      this.#first.limit = Infinity;
    }, IDLE_MS).unref();
  }

  #endIfDrained(): void {
    if (this.#state === 'draining' && [...this.#members].every(({ used }) => used === 0)) this.#first.session.end();
  }

  /** After a failed login the next one waits, because failed logins can get this computer banned. */
  #addConnection(): void {
    if (this.#logInAgain === null || this.#isAdding || this.#members.size >= MAX_CONNECTIONS) return;
    this.#isAdding = true;
    void this.#logInAgain().then((session) => {
      if (session === null) return void setTimeout(() => (this.#isAdding = false), IDLE_MS).unref();
      this.#isAdding = false;
      if (this.#state === 'closed') return session.end();
      const member: Member = { session, used: 0, limit: Infinity };
      this.#members.add(member);
      void session.closed.then(() => this.#members.delete(member));
      this.#endWhenIdle(member);
      this.#wake();
    });
  }

  #wake(): void {
    this.#freed.resolve();
    this.#freed = Promise.withResolvers();
  }
}
