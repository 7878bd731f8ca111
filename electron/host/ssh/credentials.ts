/**
 * The keys for a server, in the order of ssh(1), because a server allows few attempts: those of CertificateFile, those of the SSH
 * agent, and the remaining files. Only a key that was entered in the app comes before all. Also keeps the secrets that the user gave.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { AnyAuthMethod, ParsedKey } from 'ssh2';
import { quote } from '../../../agent/core/shell-word.ts';
import {
  type AgentKey,
  agentMethod,
  inOrder,
  listAgentKeys,
  type SigningListener,
  withCertificates,
} from './agent-keys.ts';
import { type Certificate, isValid, publicPartOf, readCertificate } from './certificates.ts';
import { parseKeyFile } from './key-file.ts';
import { findExcludingSetting } from './key-policy.ts';
import { hostLabel } from './known-hosts.ts';
import type { ResolvedTarget } from './target.ts';
import { certified, isHardwareKey, plainTypeOf, withSha512 } from './wire.ts';
import type { LastingQuestion, SecretQuestion } from '../api.ts';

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
  /** The SSH agent is asked only when its turn has come. */
  readonly keys: AsyncIterator<AnyAuthMethod, void>;
  /** The RSA keys among them once more, with SHA-512. The list is whole when `keys` has ended. */
  readonly rsaAgain: AnyAuthMethod[];
  /** Encrypted keys with a missing or wrong passphrase. */
  readonly locked: readonly string[];
  /** One sentence for each key that cannot be used. */
  readonly problems: readonly string[];
  /** One sentence for each key that the server would take, and with which the SSH agent did not sign. */
  readonly unsigned: string[];
  /** The offered methods in words, for the error message. */
  readonly offered: readonly string[];
}

const DEFAULT_KEYS = ['id_rsa', 'id_ecdsa', 'id_ecdsa_sk', 'id_ed25519', 'id_ed25519_sk'];

interface FileKey {
  readonly key: ParsedKey;
  /** The key or certificate that the server gets. */
  readonly shown: Buffer;
  readonly isFirst: boolean;
}

/** Reads the key files. Asks nobody. */
export function gatherCredentials(
  target: ResolvedTarget,
  secrets: ReadSecret,
  agent: string | null,
  listener: SigningListener,
): Credentials {
  const username = target.user;
  const fromFiles: FileKey[] = [];
  const rsaAgain: AnyAuthMethod[] = [];
  const locked: string[] = [];
  const problems: string[] = [];
  const unsigned: string[] = [];
  const offered: string[] = [];
  const hardwareKeys: { readonly file: string; readonly key: Buffer }[] = [];
  if (secrets({ kind: 'password', target: accountOf(target) }) !== null) offered.push('the password');

  const certificatesFor = (file: string): Certificate[] => {
    const found = readCertificate(file);
    if (found === null) return [];
    const now = Date.now();
    if (isValid(found, now)) return [found];
    problems.push(`The certificate ${file} ${now < found.validFromMs ? 'is not valid yet' : 'has expired'}.`);
    return [];
  };
  const certificates = target.certificateFiles.flatMap(certificatesFor);

  /** Certificates found next to the key files, such as id_rsa-cert.pub. If id_rsa is encrypted or missing, the SSH agent can sign instead. */
  const adjacent: Certificate[] = [];

  const isAllowed = ({ shown }: FileKey | AgentKey): boolean => {
    const setting = findExcludingSetting(target, shown);
    if (setting === null) return true;
    const problem = `Your SSH setting ${setting} excludes a key of type ${plainTypeOf(shown)}.`;
    if (!problems.includes(problem)) problems.push(problem);
    return false;
  };
  const offer = ({ key }: FileKey): AnyAuthMethod => {
    if (key.type === 'ssh-rsa') rsaAgain.push({ type: 'publickey', username, key: withSha512(key) });
    return { type: 'publickey', username, key };
  };
  const addKey = (file: string, named: boolean): void => {
    const publicKey = publicKeyOf(file);
    const ownCertificates = certificatesFor(`${file}-cert.pub`);
    // The file of a hardware key has only a handle for the device, which the SSH agent talks to.
    if (publicKey !== null && isHardwareKey(publicKey)) {
      hardwareKeys.push({ file, key: publicKey });
      certificates.push(...ownCertificates);
      return;
    }
    adjacent.push(...ownCertificates);
    let text: Buffer;
    try {
      text = readFileSync(file);
    } catch (error) {
      if (named && (agent === null || publicKey === null))
        problems.push(`The key ${file} cannot be read (${(error as NodeJS.ErrnoException).code ?? 'error'}).`);
      return;
    }
    const parsed = readKey(text, secrets({ kind: 'passphrase', target: file }));
    if (!(parsed instanceof Error) && !parsed.isPrivateKey()) {
      // A public key in IdentityFile chooses one of the keys in the SSH agent.
      if (agent === null) problems.push(`${file} is a public key, and no SSH agent has the matching private key.`);
    } else if (!(parsed instanceof Error)) {
      const shown = parsed.getPublicSSH();
      const addCertificates = (found: readonly Certificate[], isFirst: boolean): void => {
        for (const { blob } of found.filter(({ key }) => key.equals(shown))) {
          fromFiles.push({ key: certified(parsed, blob), shown: blob, isFirst });
          offered.push(`the certificate of ${file}`);
        }
      };
      addCertificates(certificates, true);
      fromFiles.push({ key: parsed, shown, isFirst: target.isKeyEntered });
      addCertificates(ownCertificates, target.isKeyEntered);
      offered.push(`the key ${file}`);
    } else if (needsPassphrase(parsed)) {
      locked.push(file);
    } else if (named) {
      problems.push(`The key ${file} is not a private key this app can read (${parsed.message}).`);
    }
  };

  const defaultKeys = DEFAULT_KEYS.map((name) => join(homedir(), '.ssh', name));
  for (const file of target.identityFiles ?? []) addKey(file, true);
  const socket = agent === '' ? null : agent;
  if (socket !== null) offered.push('the keys and certificates of the SSH agent');
  if (target.identityFiles === null) for (const file of defaultKeys) addKey(file, false);

  const heldByAgent = async (): Promise<AgentKey[]> => {
    try {
      return socket === null ? [] : await listAgentKeys(socket, listener.over);
    } catch {
      if (target.agent !== undefined) problems.push(`The SSH agent at ${socket} is not responding.`);
      return [];
    }
  };
  async function* keys(): AsyncGenerator<AnyAuthMethod, void> {
    const allowed = fromFiles.filter(isAllowed);
    const first = allowed.filter(({ isFirst }) => isFirst);
    for (const key of first) yield offer(key);
    const held = await heldByAgent();
    for (const { file } of hardwareKeys.filter(({ key }) => !held.some((one) => one.key.equals(key)))) {
      const command = `ssh-add ${quote(file.replace(/\.pub$/, ''))}`;
      problems.push(
        `${file} is a hardware key, which this app can use only through the SSH agent. Add the key to the SSH agent with "${command}".`,
      );
    }
    const tried = first.map(({ shown }) => shown);
    if (socket !== null) {
      const chosen = (target.identityFiles ?? defaultKeys).map(publicKeyOf).filter((key) => key !== null);
      const choice = { certificates, chosen, onlyChosen: target.identitiesOnly };
      const withoutFile = adjacent.filter(({ blob }) => !fromFiles.some(({ shown }) => shown.equals(blob)));
      for (const key of [...inOrder(held, choice), ...withCertificates(held, withoutFile)].filter(isAllowed)) {
        if (tried.some((shown) => shown.equals(key.shown))) continue;
        yield agentMethod(username, socket, key, listener);
        // The file of a key is still tried when the SSH agent has refused to sign with it.
        if (unsigned.length === 0) tried.push(key.shown);
        if (plainTypeOf(key.key) === 'ssh-rsa')
          rsaAgain.push(agentMethod(username, socket, { ...key, usesSha512: true }, listener));
      }
    }
    for (const key of allowed) if (!tried.some((shown) => shown.equals(key.shown))) yield offer(key);
  }
  return { keys: keys(), rsaAgain, locked, problems, unsigned, offered };
}

/** The public half of a key, also of one that is encrypted; null when it is unknown. */
function publicKeyOf(file: string): Buffer | null {
  for (const one of [`${file}.pub`, file]) {
    try {
      const text = readFileSync(one, 'latin1');
      const ofHardware = /^sk-\S+ (\S+)/.exec(text)?.[1];
      if (ofHardware !== undefined) return Buffer.from(ofHardware, 'base64');
      const inFile = publicPartOf(text);
      if (inFile !== null) return inFile;
      const key = parseKeyFile(Buffer.from(text, 'latin1'), null);
      return key instanceof Error ? null : key.getPublicSSH();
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
  if (passphrase === null) return parseKeyFile(text, null);
  const id = createHash('sha256').update(text).update('\0').update(passphrase).digest('hex');
  return unlocked.getOrInsertComputed(id, () => parseKeyFile(text, passphrase));
}

export type ReadSecret = (question: SecretQuestion) => string | null;

interface GivenSecret {
  readonly question: LastingQuestion;
  readonly value: string;
}

/** Passwords and passphrases of one host, in memory only. Each is used only for what it was given for. */
export class Secrets {
  readonly #values = new Map<string, GivenSecret>();

  give(question: LastingQuestion, value: string): void {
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

const keyOf = (question: SecretQuestion): string =>
  `${question.kind} ${question.target}${question.kind === 'code' ? ` ${question.prompt}` : ''}`;

const needsPassphrase = ({ message: toolError }: Error): boolean => /passphrase|integrity|decrypt/i.test(toolError);
