/**
 * The authentication methods for a server: the password if the user gave one, then in the order of ssh(1) the named
 * keys, the SSH agent, and the default keys if none was named. Also keeps the secrets that the user gave.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import ssh2 from 'ssh2';
import type { AnyAuthMethod, ParsedKey } from 'ssh2';
import {
  type Certificate,
  CertifyingAgent,
  certified,
  isValid,
  publicPartOf,
  readCertificate,
} from './certificates.ts';
import { hostLabel } from './known-hosts.ts';
import type { ResolvedTarget } from './target.ts';
import type { SecretQuestion } from '../api.ts';

/** The name of a server in known_hosts. */
export const serverLabel = ({ hostKeyAlias, address, port }: ResolvedTarget): string =>
  hostKeyAlias ?? hostLabel(address, port);

/**
 * The name in known_hosts of a server behind jump hosts, such as `10.0.0.2/via/first.example.org`; null without jump hosts. A key under
 * this name is trusted only through those jump hosts, because behind others the same private address may be another machine.
 */
export const routeLabel = (target: ResolvedTarget): string | null =>
  target.jumps.length === 0
    ? null
    : [serverLabel(target), ...target.jumps.map(({ address, port }) => hostLabel(address, port))].join('/via/');

/** The account that a password belongs to: `admin@10.0.0.5`, or `admin@[10.0.0.5]:2222`. */
export const accountOf = (target: ResolvedTarget): string => `${target.user}@${serverLabel(target)}`;

export interface Credentials {
  readonly methods: readonly AnyAuthMethod[];
  /** Encrypted keys with a missing or wrong passphrase. */
  readonly locked: readonly string[];
  /** One sentence for each named key that cannot be read. */
  readonly problems: readonly string[];
  /** The offered methods in words, for the error message. */
  readonly offered: readonly string[];
}

const DEFAULT_KEYS = ['id_ed25519', 'id_ecdsa', 'id_rsa'];

/** Reads the key files. Asks nobody. `signing` tells when the SSH agent signs. */
export function gatherCredentials(
  target: ResolvedTarget,
  secrets: ReadSecret,
  agent: string | null,
  signing: (isSigning: boolean) => void,
): Credentials {
  const username = target.user;
  const methods: AnyAuthMethod[] = [];
  const locked: string[] = [];
  const problems: string[] = [];
  const offered: string[] = [];
  const tried: Buffer[] = [];

  // The password comes first, because every refused key counts as an attempt, and OpenSSH allows six (MaxAuthTries).
  const password = secrets({ kind: 'password', target: accountOf(target) });
  if (password !== null) {
    methods.push({ type: 'password', username, password });
    methods.push({
      type: 'keyboard-interactive',
      username,
      // A single hidden prompt asks for the password. Other prompts, such as one-time codes, cannot be answered.
      prompt: (_name, _instructions, _language, prompts, finish) =>
        finish(prompts.length === 1 && prompts[0]?.echo !== true ? [password] : []),
    });
    offered.push('the password');
  }

  const certificatesFor = (file: string): Certificate[] => {
    const found = readCertificate(file);
    if (found === null) return [];
    const now = Date.now();
    if (isValid(found, now)) return [found];
    problems.push(`The certificate ${file} ${now < found.validFromMs ? 'is not valid yet' : 'has expired'}.`);
    return [];
  };
  const certificates = target.certificateFiles.flatMap(certificatesFor);

  const addKey = (file: string, named: boolean): void => {
    let text: Buffer;
    try {
      text = readFileSync(file);
    } catch (error) {
      if (named && (agent === null || publicKeyOf(file) === null))
        problems.push(`The key ${file} cannot be read (${(error as NodeJS.ErrnoException).code ?? 'error'}).`);
      return;
    }
    const parsed = readKey(text, secrets({ kind: 'passphrase', target: file }));
    if (!(parsed instanceof Error) && !parsed.isPrivateKey()) {
      // A public key in IdentityFile chooses one of the keys in the SSH agent.
      if (agent === null) problems.push(`${file} is a public key, and there is no SSH agent that has its private key.`);
    } else if (!(parsed instanceof Error)) {
      const own = [...certificates, ...certificatesFor(`${file}-cert.pub`)];
      for (const certificate of own.filter(({ key }) => key.equals(parsed.getPublicSSH()))) {
        methods.push({ type: 'publickey', username, key: certified(parsed, certificate) });
        offered.push(`the certificate of ${file}`);
      }
      methods.push({ type: 'publickey', username, key: parsed });
      tried.push(parsed.getPublicSSH());
      offered.push(`the key ${file}`);
    } else if (/passphrase|integrity|decrypt/i.test(parsed.message)) {
      locked.push(file);
    } else if (named) {
      problems.push(`The key ${file} is not a private key this app can read (${parsed.message}).`);
    }
  };

  const defaultKeys = DEFAULT_KEYS.map((name) => join(homedir(), '.ssh', name));
  for (const file of target.identityFiles ?? []) addKey(file, true);
  if (agent !== null && agent !== '') {
    const chosen = (target.identityFiles ?? defaultKeys).map(publicKeyOf).filter((key) => key !== null);
    const failed = (): void => {
      if (target.agent !== undefined) problems.push(`The SSH agent at ${agent} does not answer.`);
    };
    const choice = { certificates, chosen, tried, onlyChosen: target.identitiesOnly, failed, signing };
    methods.push({ type: 'agent', username, agent: new CertifyingAgent(agent, choice) });
    offered.push('the keys and certificates of the SSH agent');
  }
  if (target.identityFiles === null) for (const file of defaultKeys) addKey(file, false);
  return { methods, locked, problems, offered };
}

/** The public half of a key, also of one that is encrypted; null when it is unknown. */
function publicKeyOf(file: string): Buffer | null {
  for (const one of [`${file}.pub`, file]) {
    try {
      const text = readFileSync(one);
      const key = ssh2.utils.parseKey(text);
      return key instanceof Error ? publicPartOf(text.toString('latin1')) : key.getPublicSSH();
    } catch {
      // This default key does not exist; the next one may.
    }
  }
  return null;
}

/** Keys that were unlocked, or not, by the hash of the file and the passphrase. */
const unlocked = new Map<string, ParsedKey | Error>();

/** Unlocking a key takes up to a second, in which nothing else runs, so it is done once for all hosts and connections. */
function readKey(text: Buffer, passphrase: string | null): ParsedKey | Error {
  if (passphrase === null) return ssh2.utils.parseKey(text);
  const id = createHash('sha256').update(text).update('\0').update(passphrase).digest('hex');
  const known = unlocked.get(id) ?? ssh2.utils.parseKey(text, passphrase);
  unlocked.set(id, known);
  return known;
}

export type ReadSecret = (question: SecretQuestion) => string | null;

interface GivenSecret {
  readonly question: SecretQuestion;
  readonly value: string;
}

/** Passwords and passphrases of one host, in memory only. Each is used only for what it was given for. */
export class Secrets {
  readonly #values = new Map<string, GivenSecret>();

  give(question: SecretQuestion, value: string): void {
    this.#values.set(keyOf(question), { question, value });
  }

  all(): GivenSecret[] {
    return [...this.#values.values()];
  }

  /** Called after a refusal, so that no wrong secret is sent twice. */
  forget(question: SecretQuestion): void {
    this.#values.delete(keyOf(question));
  }

  readonly read: ReadSecret = (question) => this.#values.get(keyOf(question))?.value ?? null;
}

export const sameQuestion = (a: SecretQuestion, b: SecretQuestion): boolean => keyOf(a) === keyOf(b);

const keyOf = ({ kind, target }: SecretQuestion): string => `${kind} ${target}`;
