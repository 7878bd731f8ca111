/**
 * Passwords and passphrases that the user wants remembered, in secrets.json of the settings directory. They are encrypted
 * with a key that only the system's keychain holds. Without a keychain nothing is remembered.
 */
import { join } from 'node:path';
import * as z from 'zod';
import { withinOr } from '../../../agent/os/wait.ts';
import { messageOf } from '../../../agent/core/result.ts';
import type { LastingQuestion, SecretQuestion } from '../api.ts';
import { decodeJson } from '../stores/formats.ts';
import { readStore, updateStore, type Store } from '../stores/store.ts';
import { sameQuestion } from './credentials.ts';

/** Given by the shell that the app runs in. */
export interface Keychain {
  /** False where secrets would be stored without real protection. */
  available(): Promise<boolean>;
  encrypt(text: string): Promise<Buffer>;
  decrypt(sealed: Buffer): Promise<string>;
  /** True for a secret that an earlier release has encrypted with a key that everybody knows. */
  isExposed?(sealed: Buffer): boolean;
}

const VERSION = 1;
/** The system may ask the user to unlock the keychain. Meanwhile hosts wait, but not for ever. */
const UNLOCK_WITHIN_MS = 60_000;

const file = z.object({
  version: z.literal(VERSION),
  secrets: z.array(
    z.object({
      host: z.string(),
      question: z.object({ kind: z.enum(['password', 'passphrase', 'sudo']), target: z.string() }),
      /** In base64. */
      sealed: z.string(),
    }),
  ),
});

export const SECRETS: Store<z.infer<typeof file>> = {
  name: 'secrets.json',
  loss: 'You may have to enter saved passwords again.',
  decode: decodeJson(file, VERSION),
};
type Sealed = z.infer<typeof file>['secrets'][number];

export class RememberedSecrets {
  readonly #directory: string;
  readonly #keychain: Keychain | null;
  #secrets: readonly Sealed[];
  /** Exposed secrets that were taken off the disk. They serve until the app ends. */
  #inMemory: readonly Sealed[] = [];
  #isAvailable = false;

  /** `changed` is called with null when it is known whether there is a keychain, and with a sentence about exposed secrets. */
  constructor(directory: string, keychain: Keychain | null, changed: (warning: string | null) => void) {
    this.#directory = directory;
    this.#keychain = keychain;
    this.#secrets = keychain === null ? [] : load(directory);
    void keychain
      ?.available()
      .catch(() => false)
      .then(async (isAvailable) => {
        this.#isAvailable = isAvailable;
        const warning = await this.#protectExposed(keychain);
        if (warning !== null) changed(warning);
        changed(null);
      });
  }

  /** Encrypts exposed secrets with the keychain, or takes them off the disk. Resolves to a sentence when there were any. */
  async #protectExposed(keychain: Keychain): Promise<string | null> {
    const exposed = this.#secrets.filter(({ sealed }) => keychain.isExposed?.(Buffer.from(sealed, 'base64')) === true);
    if (exposed.length === 0) return null;
    const anew = new Map<string, string | null>();
    for (const { sealed } of exposed) {
      const resealed = keychain.decrypt(Buffer.from(sealed, 'base64')).then((value) => this.seal(value));
      anew.set(sealed, await resealed.catch(() => null));
    }
    const fault = `An earlier version stored passwords in ${join(this.#directory, SECRETS.name)} without a keychain, so anyone who can read that file or a copy of it can read them.`;
    try {
      this.#change((secrets) =>
        secrets.flatMap((one) => {
          const sealed = anew.get(one.sealed);
          return sealed === null ? [] : [{ ...one, sealed: sealed ?? one.sealed }];
        }),
      );
    } catch (error) {
      return `${fault} ${messageOf(error)}`;
    }
    this.#inMemory = exposed.filter(({ sealed }) => anew.get(sealed) === null);
    const outcome =
      this.#inMemory.length === 0
        ? 'The keychain protects them now.'
        : 'They were removed from the file, and you will be asked for them at the next start.';
    return `${fault} ${outcome} Change these passwords if that file was ever backed up.`;
  }

  get isAvailable(): boolean {
    return this.#isAvailable;
  }

  has(host: string): boolean {
    return this.#secrets.some((one) => one.host === host);
  }

  /** The secrets of a host. One that cannot be decrypted is left out: the user is asked again. */
  async of(host: string): Promise<{ question: LastingQuestion; value: string }[]> {
    const own = [...this.#inMemory, ...this.#secrets].filter((one) => one.host === host);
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
    if (this.#keychain === null || !this.#isAvailable) throw new Error('The system keychain is not available.');
    return (await this.#keychain.encrypt(value)).toString('base64');
  }

  keep(host: string, question: LastingQuestion, sealed: string): void {
    this.#change((secrets) => [...without(secrets, host, question), { host, question, sealed }]);
  }

  /** Without a question: all of the host. */
  forget(host: string, question?: SecretQuestion): void {
    this.#inMemory = without(this.#inMemory, host, question);
    // The browser has no keychain. A host that is removed there leaves no secrets of the window behind.
    const stored = this.#keychain === null && question === undefined ? load(this.#directory) : this.#secrets;
    if (without(stored, host, question).length < stored.length)
      this.#change((secrets) => without(secrets, host, question));
  }

  /** Another running app may have remembered other secrets meanwhile: they stay. */
  #change(edit: (secrets: readonly Sealed[]) => readonly Sealed[]): void {
    let secrets = this.#secrets;
    updateStore(this.#directory, SECRETS, ({ value }) => {
      secrets = edit(value?.secrets ?? []);
      return { version: VERSION, secrets };
    });
    if (this.#keychain !== null) this.#secrets = secrets;
  }
}

const without = (secrets: readonly Sealed[], host: string, question?: SecretQuestion): Sealed[] =>
  secrets.filter((one) => one.host !== host || (question !== undefined && !sameQuestion(one.question, question)));

const load = (directory: string): readonly Sealed[] => readStore(directory, SECRETS).value?.secrets ?? [];
