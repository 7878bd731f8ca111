/**
 * Passwords and passphrases that the user wants remembered, in secrets.json of the settings directory. They are encrypted
 * with a key that only the system's keychain holds. Without a keychain nothing is remembered.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { withinOr } from '../../../agent/os/wait.ts';
import type { SecretQuestion } from '../api.ts';
import { SECRETS_VERSION, writeSettings } from '../settings.ts';
import { sameQuestion } from './credentials.ts';

/** Given by the shell that the app runs in. */
export interface Keychain {
  /** False where secrets would be stored without real protection. */
  available(): Promise<boolean>;
  encrypt(text: string): Promise<Buffer>;
  decrypt(sealed: Buffer): Promise<string>;
}

const FILE = 'secrets.json';
/** The system may ask the user to unlock the keychain. Meanwhile hosts wait, but not for ever. */
const UNLOCK_WITHIN_MS = 60_000;

const file = z.object({
  version: z.literal(SECRETS_VERSION),
  secrets: z.array(
    z.object({
      host: z.string(),
      question: z.object({ kind: z.enum(['password', 'passphrase', 'sudo']), target: z.string() }),
      /** In base64. */
      sealed: z.string(),
    }),
  ),
});
type Sealed = z.infer<typeof file>['secrets'][number];

export class RememberedSecrets {
  readonly #directory: string;
  readonly #keychain: Keychain | null;
  #secrets: readonly Sealed[];
  #isAvailable = false;

  /** `changed` is called when it is known whether there is a keychain. */
  constructor(directory: string, keychain: Keychain | null, changed: () => void) {
    this.#directory = directory;
    this.#keychain = keychain;
    this.#secrets = keychain === null ? [] : load(directory);
    void keychain?.available().then(
      (isAvailable) => {
        this.#isAvailable = isAvailable;
        changed();
      },
      () => undefined,
    );
  }

  get isAvailable(): boolean {
    return this.#isAvailable;
  }

  has(host: string): boolean {
    return this.#secrets.some((one) => one.host === host);
  }

  /** The secrets of a host. One that cannot be decrypted is left out: the user is asked again. */
  async of(host: string): Promise<{ question: SecretQuestion; value: string }[]> {
    const own = this.#secrets.filter((one) => one.host === host);
    if (own.length === 0 || this.#keychain === null) return [];
    const { decrypt } = this.#keychain;
    const read = own.map(async ({ question, sealed }) =>
      decrypt(Buffer.from(sealed, 'base64')).then(
        (value) => [{ question, value }],
        () => [],
      ),
    );
    return (await withinOr(Promise.all(read), UNLOCK_WITHIN_MS, [])).flat();
  }

  /** Encrypts a secret for `keep`. */
  async seal(value: string): Promise<string> {
    if (this.#keychain === null || !this.#isAvailable) throw new Error('The keychain of the system is not available.');
    return (await this.#keychain.encrypt(value)).toString('base64');
  }

  keep(host: string, question: SecretQuestion, sealed: string): void {
    this.#change((secrets) => [...without(secrets, host, question), { host, question, sealed }]);
  }

  /** Without a question: all of the host. */
  forget(host: string, question?: SecretQuestion): void {
    if (without(this.#secrets, host, question).length < this.#secrets.length)
      this.#change((secrets) => without(secrets, host, question));
  }

  /** Another running app may have remembered other secrets meanwhile: they stay. */
  #change(edit: (secrets: readonly Sealed[]) => readonly Sealed[]): void {
    let secrets = this.#secrets;
    writeSettings(this.#directory, FILE, () => {
      secrets = edit(load(this.#directory));
      return { version: SECRETS_VERSION, secrets };
    });
    this.#secrets = secrets;
  }
}

const without = (secrets: readonly Sealed[], host: string, question?: SecretQuestion): Sealed[] =>
  secrets.filter((one) => one.host !== host || (question !== undefined && !sameQuestion(one.question, question)));

/** A damaged file is ignored: the user is asked again. */
function load(directory: string): readonly Sealed[] {
  try {
    return file.parse(JSON.parse(readFileSync(join(directory, FILE), 'utf8'))).secrets;
  } catch {
    return [];
  }
}
