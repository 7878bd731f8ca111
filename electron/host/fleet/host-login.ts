/** The user's part in the logins of one host: its secrets, its host key, and the question for which a login waits. */
import type { ConnectionState, LoginState, SecretQuestion } from '../api.ts';
import { saveLine } from '../saving.ts';
import type { Attendant } from '../ssh/authentication.ts';
import type { ConnectFailure, SshConnection } from '../ssh/connection.ts';
import { Secrets, sameQuestion } from '../ssh/credentials.ts';
import { replaceHostKey, type KeyReplacement } from '../ssh/replace-host-key.ts';

type PresentedKey = { readonly fingerprint: string } & (
  | { readonly kind: 'unknown'; readonly line: string }
  | ({ readonly kind: 'changed' } & KeyReplacement)
);

/**
 * A node of Proxmox VE refuses root's keys while /etc/pve is not mounted: at boot, and when an address change or its rollback restarts
 * pmxcfs. Its peers show when that is over.
 */
export type MountSign = 'membership' | 'address-change';

export const asksFor = (state: ConnectionState | null, question: SecretQuestion): boolean =>
  state?.kind === 'needs-credentials' && sameQuestion(state.question, question);

export const toConnectedState = ({ readCapture, usesSudo }: SshConnection): ConnectionState => ({
  kind: 'connected',
  sudo: usesSudo,
  ...(readCapture && { isMonitoring: true }),
});

export class HostLogin {
  readonly secrets = new Secrets();
  /** Removes a refused secret from the keychain. */
  readonly #forget: (question: SecretQuestion) => void;
  /** The host key that the user must verify. */
  #presentedKey: PresentedKey | null = null;
  #open: { readonly question: SecretQuestion; readonly answer: (value: string | null) => void } | null = null;
  /** A code that came after its login had given up. Only the next attempt gets it. */
  #lateCode: { readonly question: SecretQuestion; readonly value: string } | null = null;
  #isStopped = false;
  /** The last attempt has asked for a code or a touch. */
  #wasAttended = false;
  /** Why the last attempt has failed; null during an attempt, and after a success. */
  #failure: ConnectFailure | null = null;
  readonly #badSigns = new Set<MountSign>();

  constructor(forget: (question: SecretQuestion) => void) {
    this.#forget = forget;
  }

  /** A login waits for an answer. */
  get isAsking(): boolean {
    return this.#open !== null;
  }

  /** The server has refused the keys, with or without offering a password login. Another attempt asks nothing of the user. */
  get mayRetryKeys(): boolean {
    const failure = this.#failure;
    if (failure?.kind === 'login-refused') return failure.attended === undefined;
    return this.#offeredPassword !== null && !this.hasUntriedPassword;
  }

  /** Records the sign. */
  hasTurnedGood(sign: MountSign, isGood: boolean): boolean {
    if (!isGood) this.#badSigns.add(sign);
    return isGood && this.#badSigns.delete(sign);
  }

  /** The user has entered the password while an attempt without it was running. */
  get hasUntriedPassword(): boolean {
    return this.#offeredPassword !== null && this.secrets.read(this.#offeredPassword) !== null;
  }

  get #offeredPassword(): Exclude<SecretQuestion, { kind: 'code' }> | null {
    const failure = this.#failure;
    const isOffered = failure?.kind === 'needs-credentials' && !failure.refused && !this.#wasAttended;
    return isOffered && failure.question.kind === 'password' ? failure.question : null;
  }

  /** Makes one attempt to log in. `show` gets what it waits for. */
  async attend<T>(logIn: (attendant: Attendant) => Promise<T>, show: (state: LoginState) => void): Promise<T> {
    let lateCode = this.#lateCode;
    this.#lateCode = null;
    this.#failure = null;
    this.#wasAttended = false;
    return logIn({
      awaitsTouch: (key) => {
        this.#wasAttended ||= key !== null;
        show({ kind: 'connecting', ...(key !== null && { hardwareKey: key }) });
      },
      ask: async (question, reason, over) => {
        this.#wasAttended = true;
        if (lateCode !== null && sameQuestion(lateCode.question, question)) {
          const { value } = lateCode;
          lateCode = null;
          return value;
        }
        if (this.#isStopped || over.aborted) return null;
        this.#open?.answer(null);
        return new Promise<string | null>((resolve) => {
          const withdraw = (): void => answer(null);
          const answer = (given: string | null): void => {
            over.removeEventListener('abort', withdraw);
            this.#open = null;
            if (given !== null) show({ kind: 'connecting' });
            resolve(given);
          };
          over.addEventListener('abort', withdraw);
          this.#open = { question, answer };
          show({ kind: 'needs-credentials', question, reason });
        });
      },
    });
  }

  /** Returns true when a login has waited for this answer, and false when it is for the next attempt. */
  answer(question: SecretQuestion, value: string): boolean {
    if (question.kind !== 'code') this.secrets.give(question, value);
    if (this.#open !== null && sameQuestion(this.#open.question, question)) {
      this.#open.answer(value);
      return true;
    }
    if (question.kind === 'code') this.#lateCode = { question, value };
    return false;
  }

  /** The approval of a first key never replaces a recorded one. Returns the path of the backup that a replacement has made. */
  trustKey(kind: 'unknown' | 'changed', fingerprint: string, knownHostsFile: string): string | null {
    const presented = this.#presentedKey;
    if (presented?.kind !== kind || presented.fingerprint !== fingerprint)
      throw new Error('The host key has changed. Compare the fingerprint again.');
    let backup: string | null = null;
    if (presented.kind === 'unknown') saveLine(knownHostsFile, presented.line);
    else backup = replaceHostKey(knownHostsFile, presented);
    this.#presentedKey = null;
    return backup;
  }

  stop(): void {
    this.#isStopped = true;
    this.#open?.answer(null);
  }

  /** Forgets a secret that was refused, and returns the state of the connection after this failure. */
  failed(failure: ConnectFailure, before: ConnectionState): ConnectionState {
    this.#presentedKey = null;
    this.#failure = failure;
    switch (failure.kind) {
      case 'unreachable':
        return { ...failure, sinceMs: before.kind === 'unreachable' ? before.sinceMs : Date.now() };
      case 'unknown-key': {
        const { line, ...shown } = failure;
        this.#presentedKey = { kind: 'unknown', fingerprint: shown.fingerprint, line };
        return shown;
      }
      case 'changed-key': {
        const { replacement, ...shown } = failure;
        if (replacement !== undefined)
          this.#presentedKey = { kind: 'changed', fingerprint: shown.fingerprint, ...replacement };
        return shown;
      }
      case 'login-refused':
      case 'sudo-refused':
        return failure;
      case 'needs-credentials': {
        const { refused, ...state } = failure;
        if (!refused) return state;
        this.secrets.forget(state.question);
        this.#forget(state.question);
        const { kind } = state.question;
        // The reason of a sudo failure already says this.
        return kind === 'sudo' ? state : { ...state, reason: `Wrong ${kind}. ${state.reason}` };
      }
    }
  }
}
