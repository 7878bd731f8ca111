/**
 * A session is a connection after its login. One that took a one-time code or a touch of a hardware key is shared, as with
 * ControlMaster of ssh(1): all hosts behind a jump host then need one code together. Other sessions stay apart, so that an upload
 * to one host does not delay the others.
 */
import type { Client } from 'ssh2';
import { ok, type Result } from '../../../agent/core/result.ts';
import { routeLabel } from './credentials.ts';
import { CONNECTION_CLOSED, type ConnectFailure } from './login-failures.ts';
import type { Silence } from './silence.ts';
import type { ResolvedTarget } from './target.ts';

export interface Session {
  readonly client: Client;
  readonly closed: Promise<string>;
  readonly silence: Silence;
  readonly user: string;
  /** Its name in known_hosts. */
  readonly host: string;
  /** The account that its secrets belong to, `admin@10.0.0.5`. */
  readonly account: string;
  /** Its login took a one-time code or a hardware key. */
  readonly neededUser: boolean;
  /** Ends it, unless others use it. */
  readonly end: () => void;
  /** Like `end`, but a shared session stays for a while, for the next attempt. */
  readonly release: () => void;
}

type Login = Result<Session, ConnectFailure>;

interface Shared {
  readonly session: Session;
  /** Each function tells one user that the session has ended. */
  readonly users: Set<(reason: string) => void>;
  unused?: NodeJS.Timeout;
}

/** The user may meanwhile compare the key of a host behind the jump host, or look for the password of sudo. */
const UNUSED_MS = 10 * 60_000;

const keyOf = (target: ResolvedTarget): string =>
  JSON.stringify([
    target.user,
    target.address,
    target.port,
    routeLabel(target),
    target.proxyCommand,
    target.identityFiles,
  ]);

/** Each host has its own passwords, so another one may get further. */
const holdsForAll = (failure: ConnectFailure): boolean =>
  failure.kind !== 'needs-credentials' || failure.question.kind === 'code';

export class SharedSessions {
  readonly #open = new Map<string, Shared>();
  readonly #underWay = new Map<string, Promise<Login>>();
  readonly #opened: (account: string) => void;
  #isClosed = false;

  /** `opened` is called when there is a new session to share. */
  constructor(opened: (account: string) => void) {
    this.#opened = opened;
  }

  /** Null when no session with this target is shared. */
  lend(target: ResolvedTarget): Session | null {
    const key = keyOf(target);
    const shared = this.#open.get(key);
    if (shared === undefined) return null;
    clearTimeout(shared.unused);
    let tell: (reason: string) => void = () => undefined;
    const closed = new Promise<string>((resolve) => (tell = resolve));
    shared.users.add(tell);
    const leave = (staysMs: number): void => {
      tell(CONNECTION_CLOSED);
      if (!shared.users.delete(tell) || shared.users.size > 0) return;
      if (staysMs === 0) this.#end(key, shared);
      else shared.unused = setTimeout(() => this.#end(key, shared), staysMs).unref();
    };
    return { ...shared.session, closed, end: () => leave(0), release: () => leave(UNUSED_MS) };
  }

  /** First waits for any other login to this target. If that one needs a code or a touch, both share its session. */
  async logIn(target: ResolvedTarget, own: () => Promise<Login>): Promise<Login> {
    const key = keyOf(target);
    for (let other = this.#underWay.get(key); other !== undefined; other = this.#underWay.get(key)) {
      const first = await other;
      if (first.ok) break;
      if (holdsForAll(first.error)) return first;
    }
    const open = this.lend(target);
    if (open !== null) return ok(open);
    const attempt: Promise<Login> = own()
      .finally(() => this.#underWay.get(key) === attempt && this.#underWay.delete(key))
      .then((made) => (made.ok && made.value.neededUser ? ok(this.#share(target, made.value)) : made));
    this.#underWay.set(key, attempt);
    return attempt;
  }

  close(): void {
    this.#isClosed = true;
    for (const [key, shared] of this.#open) this.#end(key, shared);
  }

  #share(target: ResolvedTarget, session: Session): Session {
    const key = keyOf(target);
    if (this.#isClosed || this.#open.has(key)) return session;
    const shared: Shared = { session, users: new Set() };
    this.#open.set(key, shared);
    void session.closed.then((reason) => {
      this.#forget(key, shared);
      for (const tell of shared.users) tell(reason);
      shared.users.clear();
    });
    this.#opened(session.account);
    return this.lend(target) ?? session;
  }

  #end(key: string, shared: Shared): void {
    this.#forget(key, shared);
    shared.session.end();
  }

  #forget(key: string, shared: Shared): void {
    clearTimeout(shared.unused);
    if (this.#open.get(key) === shared) this.#open.delete(key);
  }
}
