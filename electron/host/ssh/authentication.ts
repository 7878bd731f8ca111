/**
 * The course of one login: which method comes next, and who answers the prompts of keyboard-interactive (RFC 4256). The app answers
 * a prompt for the password if it has one. The user answers all others, such as one-time codes, while the server waits.
 */
import type { AnyAuthMethod, Prompt } from 'ssh2';
import { visibleText } from '../../../agent/core/visible-text.ts';
import type { SecretQuestion } from '../api.ts';
import { isAgentSigning } from './agent-keys.ts';
import { accountOf, type Credentials, gatherCredentials, type ReadSecret } from './credentials.ts';
import { type ConnectFailure, refusalOf } from './login-failures.ts';
import type { ResolvedTarget } from './target.ts';
import type { LoginListener } from './wire.ts';

/** The user, as a login reaches them. */
export interface Attendant {
  /** Resolves to the answer, or to null when there will be none. `over` aborts when the login has ended. */
  ask(question: SecretQuestion, reason: string, over: AbortSignal): Promise<string | null>;
  /** Names the hardware key that waits for a touch; null when it no longer does. */
  awaitsTouch(key: string | null): void;
}

interface Surroundings {
  readonly secrets: ReadSecret;
  readonly agent: string | null;
  readonly attendant: Attendant | undefined;
  /** Starts the time limit anew: the long one while a person may have to act. */
  readonly waits: (isForUser: boolean) => void;
  /** Ends the login as a refused one. */
  readonly giveUp: () => void;
}

/** The prompt of pam_unix, in the languages that servers have most often, and that of sssd beside a second factor. */
const PASSWORD =
  /password|passwort|mot de passe|contraseña|senha|wachtwoord|hasło|пароль|密码|パスワード|first factor/i;
/** pam_oath asks for a "One-time password", and pam_google_authenticator may ask for "Password & verification code". */
const ONE_TIME = /\b(?:one[- ]?time|[th]?otp|code|token|new)\b/i;

/** The names in "Password for ann@example.org" say nothing about the prompt. */
const asksForPassword = ({ prompt, echo }: Prompt): boolean =>
  echo !== true && PASSWORD.test(prompt) && !ONE_TIME.test(prompt.replace(/\S+@\S+/g, ''));

/** The most characters of a server's text that are shown. */
const MAX_TEXT = 2000;

const linesOf = (text: string): string[] =>
  visibleText(text.slice(-MAX_TEXT).replaceAll('\r', ''))
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');

interface Asked {
  readonly question: SecretQuestion;
  readonly reason: string;
}

/** One run of keyboard-interactive. */
interface Round {
  hasPrompts: boolean;
  hasPassword: boolean;
  hasCode: boolean;
  /** The last question that the user has answered. */
  answered: SecretQuestion | null;
}

export class Authentication implements LoginListener {
  /** The method that was tried last; null before the first one. */
  last: AnyAuthMethod['type'] | null = null;
  /** The user has entered a code or touched a key, and would have to do so again for another login. */
  neededUser = false;

  readonly #target: ResolvedTarget;
  readonly #around: Surroundings;
  readonly #credentials: Credentials;
  readonly #ending = new AbortController();
  readonly #passwordQuestion: SecretQuestion;
  /** The methods that the server takes now; null until it has said so. */
  #methods: readonly string[] | null = null;
  /** The methods that are not tried again. */
  readonly #done = new Set<'password' | 'keyboard-interactive'>();
  #hasPassedOne = false;
  #round: Round = { hasPrompts: false, hasPassword: false, hasCode: false, answered: null };
  /** A sentence when the server has refused the answers of the former round. */
  #refusal: string | null = null;
  /** The server's text since the last question. */
  #told = '';
  #unanswered: Asked | null = null;
  #hardwareKey: string | null = null;

  constructor(target: ResolvedTarget, around: Surroundings) {
    this.#target = target;
    this.#around = around;
    this.#passwordQuestion = { kind: 'password', target: accountOf(target) };
    this.#credentials = gatherCredentials(target, around.secrets, around.agent, {
      over: this.#ending.signal,
      signs: (hardwareKey) => {
        around.waits(true);
        this.#hardwareKey = hardwareKey;
        if (hardwareKey === null) return;
        this.neededUser = true;
        around.attendant?.awaitsTouch(hardwareKey);
      },
      signed: (problem) => {
        around.waits(false);
        if (problem !== null) this.#credentials.unsigned.push(problem);
        if (this.#hardwareKey !== null) around.attendant?.awaitsTouch(null);
        this.#hardwareKey = null;
      },
    });
  }

  get isOver(): boolean {
    return this.#ending.signal.aborted;
  }

  /** Withdraws an open question, and a request to the SSH agent. */
  end(): void {
    this.#ending.abort();
  }

  told(text: string): void {
    this.#told = `${this.#told}\n${text}`.slice(-MAX_TEXT);
  }

  wantsMore(methods: readonly string[], isPartial: boolean): void {
    this.#methods = methods;
    this.#hasPassedOne ||= isPartial;
    if (this.last === 'password') this.#done.add('password');
    if (this.last !== 'keyboard-interactive') return;
    this.#around.waits(false);
    const { answered, hasPassword } = this.#round;
    // As with ssh(1), a user who has mistyped is asked again.
    this.#refusal = answered === null || isPartial ? null : this.#wrongAnswer();
    if (this.#refusal === null) this.#done.add('keyboard-interactive');
    // Sending a wrong password again by the other method would count as a second failed login.
    if (hasPassword && !isPartial) this.#done.add('password');
  }

  /** Null when no method is left. */
  async next(): Promise<AnyAuthMethod | null> {
    // `none` asks the server for its methods, and does not count as an attempt.
    if (this.#methods === null) return { type: 'none', username: this.#target.user };
    const method = await this.#choose(this.#methods.filter((type) => !this.#target.disabledMethods.has(type)));
    this.last = method?.type ?? this.last;
    return method;
  }

  /** A password that the user gave comes before the keys, because every refused key is one of six attempts (MaxAuthTries). */
  async #choose(methods: readonly string[]): Promise<AnyAuthMethod | null> {
    const { user: username, identityFiles } = this.#target;
    const isOpen = (type: 'password' | 'keyboard-interactive'): boolean =>
      methods.includes(type) && !this.#done.has(type);
    const password = this.#around.secrets(this.#passwordQuestion);
    // By the method `password`, sshd would answer a prompt of PAM for a code with the password too.
    if (isOpen('keyboard-interactive') && (password !== null || this.#refusal !== null)) return this.#newRound();
    if (isOpen('password') && password !== null) return { type: 'password', username, password };
    if (methods.includes('publickey')) {
      if (isAgentSigning()) this.#around.waits(true);
      const key = await this.#credentials.keys.next();
      if (key.done !== true) return key.value;
      // The user is first asked for the passphrase of a key that they have named.
      if (this.#credentials.locked.some((file) => identityFiles?.includes(file))) return null;
    }
    if (isOpen('keyboard-interactive')) return this.#newRound();
    // These come last, so that they use up no attempt that another method needs. An SSH agent that has refused is not asked again.
    const { rsaAgain, unsigned } = this.#credentials;
    return methods.includes('publickey') && unsigned.length === 0 ? (rsaAgain.shift() ?? null) : null;
  }

  #newRound(): AnyAuthMethod {
    this.#round = { hasPrompts: false, hasPassword: false, hasCode: false, answered: null };
    // The server may wait for an approval on the user's phone, without any prompt.
    this.#around.waits(true);
    return {
      type: 'keyboard-interactive',
      username: this.#target.user,
      prompt: (_name, _instructions, _language, prompts, finish) => void this.#answerAll(prompts, finish),
    };
  }

  async #answerAll(prompts: readonly Prompt[], finish: (answers: string[]) => void): Promise<void> {
    this.#round.hasPrompts = true;
    const answers: string[] = [];
    for (const prompt of prompts) {
      const answer = await this.#answer(prompt);
      if (this.isOver) return;
      if (answer === null) return this.#around.giveUp();
      this.#around.waits(true);
      answers.push(answer);
    }
    finish(answers);
  }

  async #answer(prompt: Prompt): Promise<string | null> {
    const { address, user } = this.#target;
    const round = this.#round;
    if (round.hasPassword || !asksForPassword(prompt)) {
      round.hasCode = true;
      const lines = linesOf(prompt.prompt);
      const label = lines.pop()?.replace(/\s*:$/, '') ?? '';
      const target = accountOf(this.#target);
      const question = { kind: 'code', target, prompt: label, echo: prompt.echo === true } as const;
      return this.#ask(question, `Logging in as ${user} at ${address} requires a verification code.`, lines);
    }
    round.hasPassword = true;
    const known = this.#refusal === null ? this.#around.secrets(this.#passwordQuestion) : null;
    // A login that has cost the user nothing yet ends here, and begins again with the password.
    if (known !== null || !this.neededUser) return known;
    return this.#ask(this.#passwordQuestion, `Logging in as ${user} at ${address} also requires the password.`, []);
  }

  async #ask(question: SecretQuestion, why: string, more: readonly string[]): Promise<string | null> {
    const opening = (this.#round.answered === null ? this.#refusal : null) ?? why;
    const problems = this.#hasPassedOne ? [] : [...this.#credentials.problems, ...this.#credentials.unsigned];
    const reason = [[opening, ...problems].join(' '), ...linesOf(this.#told), ...more].join('\n');
    this.#told = '';
    this.#unanswered = { question, reason };
    const answer = (await this.#around.attendant?.ask(question, reason, this.#ending.signal)) ?? null;
    if (answer === null) return null;
    this.#unanswered = null;
    this.#round.answered = question;
    this.neededUser = true;
    return answer;
  }

  /** PAM does not tell which of its questions had a wrong answer. */
  #wrongAnswer(): string {
    const { address } = this.#target;
    if (!this.#round.hasPassword) return `${address} refused the code. Each code works once: enter a new one.`;
    if (this.#round.hasCode) return `${address} refused the password or the code. Enter both again, with a new code.`;
    return `${address} refused the password.`;
  }

  /** The failure of a login that the server has refused, or for which no method is left. */
  refused(): ConnectFailure {
    if (this.#unanswered !== null) return { kind: 'needs-credentials', ...this.#unanswered, refused: false };
    const { answered, hasPrompts } = this.#round;
    // The server has closed the connection after too many wrong answers.
    if (answered !== null && !this.#done.has('keyboard-interactive'))
      return { kind: 'needs-credentials', question: answered, reason: this.#wrongAnswer(), refused: false };
    // sshd without PAM offers this method too, and has no prompt for it.
    const isEmpty = this.#done.has('keyboard-interactive') && !hasPrompts;
    const methods = (this.#methods ?? []).filter((type) => !isEmpty || type !== 'keyboard-interactive');
    const course = { methods, hasPassedOne: this.#hasPassedOne, said: linesOf(this.#told).join(' ') };
    return this.#attended(refusalOf(this.#target, this.#around.secrets, this.#credentials, course));
  }

  /** The failure of a login whose connection has ended, or whose time is over. `otherwise` holds unless it waited for the user. */
  brokenOff(otherwise: ConnectFailure): ConnectFailure {
    if (this.#unanswered !== null) return this.refused();
    const { address } = this.#target;
    if (this.#hardwareKey !== null) {
      const reason = `The hardware key ${this.#hardwareKey} did not sign the login request for ${address} in time.`;
      return this.#attended({ kind: 'login-refused', reason });
    }
    if (otherwise.kind !== 'unreachable' || !this.#hasPassedOne) return this.#attended(otherwise);
    return this.#attended({
      kind: 'login-refused',
      reason: `The second authentication step at ${address} did not complete.`,
    });
  }

  /** A login that makes a key blink or a phone ring is not repeated unasked. */
  #attended(failure: ConnectFailure): ConnectFailure {
    const mayDisturb = this.neededUser || (this.#hasPassedOne && this.last === 'keyboard-interactive');
    return failure.kind === 'login-refused' && mayDisturb ? { ...failure, attended: accountOf(this.#target) } : failure;
  }
}
