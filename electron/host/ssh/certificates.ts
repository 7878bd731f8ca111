/**
 * Login with OpenSSH user certificates (PROTOCOL.certkeys of OpenSSH), from files and from the SSH agent. ssh2 has none: it
 * discards those of the agent, and names the wrong algorithm in the signature. So their requests are written here.
 */
import { readFileSync } from 'node:fs';
import ssh2 from 'ssh2';
import type { BaseAgent, Client, ParsedKey, SignCallback, SigningRequestOptions } from 'ssh2';

/** The suffix that a certificate adds to the name of a key's algorithm. */
const SUFFIX = '-cert-v01@openssh.com';
/** The fields of the public key within a certificate. */
const KEY_FIELDS: Readonly<Record<string, number>> = {
  'ssh-ed25519': 1,
  'ssh-rsa': 2,
  'ecdsa-sha2-nistp256': 2,
  'ecdsa-sha2-nistp384': 2,
  'ecdsa-sha2-nistp521': 2,
};

export interface Certificate {
  readonly blob: Buffer;
  /** The certified key, as `ParsedKey.getPublicSSH` gives it. */
  readonly key: Buffer;
  readonly validFromMs: number;
  readonly validUntilMs: number;
}

/** Reads a certificate from its binary form; null when it is none for a user, or of an unknown kind. */
function parseCertificate(blob: Buffer): Certificate | null {
  try {
    const reader = fieldsOf(blob);
    const type = reader.string().toString('latin1');
    const keyType = type.endsWith(SUFFIX) ? type.slice(0, -SUFFIX.length) : '';
    const fields = KEY_FIELDS[keyType];
    if (fields === undefined) return null;
    // A nonce.
    reader.string();
    const key = Buffer.concat([Buffer.from(keyType), ...times(fields, reader.string)].map(asField));
    reader.number(8);
    const isForUsers = reader.number(4) === 1;
    // The id and the principals.
    times(2, reader.string);
    const [from, until] = [reader.number(8), reader.number(8)];
    return isForUsers ? { blob, key, validFromMs: from * 1000, validUntilMs: until * 1000 } : null;
  } catch {
    return null;
  }
}

export const isValid = ({ validFromMs, validUntilMs }: Certificate, nowMs: number): boolean =>
  validFromMs <= nowMs && nowMs < validUntilMs;

/** Reads a `…-cert.pub` file; null when it is missing or holds no certificate. */
export function readCertificate(file: string): Certificate | null {
  try {
    return parseCertificate(Buffer.from(readFileSync(file, 'utf8').trim().split(/\s+/)[1] ?? '', 'base64'));
  } catch {
    return null;
  }
}

/** The public key in a private key file of OpenSSH, also when it is encrypted (PROTOCOL.key); null in other files. */
export function publicPartOf(text: string): Buffer | null {
  const body = /^-----BEGIN OPENSSH PRIVATE KEY-----([^-]+)-----END/.exec(text.trim())?.[1];
  try {
    const reader = fieldsOf(Buffer.from(body ?? '', 'base64').subarray('openssh-key-v1\0'.length));
    // Skip the cipher, the key derivation and its options.
    times(3, reader.string);
    return reader.number(4) === 1 ? reader.string() : null;
  } catch {
    return null;
  }
}

const certificates = new WeakMap<ParsedKey, Certificate>();

/** The key with a certificate, which is shown to the server in its place. */
export function certified(key: ParsedKey, certificate: Certificate): ParsedKey {
  const copy = Object.create(key) as ParsedKey;
  certificates.set(copy, certificate);
  return copy;
}

interface AgentChoice {
  /** Certificates from files, for keys of the SSH agent. */
  readonly certificates: readonly Certificate[];
  /** Public keys of the agent that are tried first. */
  readonly chosen: readonly Buffer[];
  /** Keys that were already tried from files. */
  readonly tried: readonly Buffer[];
  /** Try no other keys, because servers allow few attempts. */
  readonly onlyChosen: boolean;
  /** Called when the agent gives no list of its keys. */
  readonly failed: () => void;
  /** Called before and after the agent signs: it may ask the user to allow that. */
  readonly signing: (isSigning: boolean) => void;
}

/**
 * An SSH agent that also offers certificates: its own ones before its keys, and those from files together with its keys.
 */
export class CertifyingAgent extends ssh2.BaseAgent {
  readonly #agent: BaseAgent;
  readonly #choice: AgentChoice;

  constructor(socket: string, choice: AgentChoice) {
    super();
    this.#agent = ssh2.createAgent(socket);
    this.#choice = choice;
  }

  override getIdentities(done: (error?: Error, keys?: ParsedKey[]) => void): void {
    const { certificates: files, chosen, tried, onlyChosen, failed } = this.#choice;
    this.#agent.getIdentities((error, plain) => {
      const keys = (plain ?? []) as ParsedKey[];
      if (error !== undefined && error !== null) {
        failed();
        return done(error);
      }
      const fromFiles = keys.flatMap((key) =>
        files.filter((one) => one.key.equals(key.getPublicSSH())).map((one) => certified(key, one)),
      );
      const isChosen = (key: ParsedKey): boolean => {
        const blob = certificates.get(key)?.key ?? key.getPublicSSH();
        return chosen.some((one) => one.equals(blob));
      };
      void this.#certificates().then((own) => {
        const others = [...own, ...keys.filter((key) => !tried.some((one) => one.equals(key.getPublicSSH())))];
        const last = onlyChosen ? [] : others.filter((key) => !isChosen(key));
        done(undefined, [...fromFiles, ...others.filter(isChosen), ...last]);
      });
    });
  }

  override sign(
    key: string | Buffer | ParsedKey,
    data: Buffer,
    options: SigningRequestOptions | SignCallback,
    done?: SignCallback,
  ): void {
    const { signing } = this.#choice;
    const answer = typeof options === 'function' ? options : done;
    signing(true);
    this.#agent.sign(key, data, typeof options === 'function' ? {} : options, (error, signature) => {
      signing(false);
      answer?.(error, signature);
    });
  }

  /** The certificates that the agent holds. The agent finds their keys by the certificate. */
  async #certificates(): Promise<ParsedKey[]> {
    const blobs = await listIdentities(this.#agent).catch(() => []);
    return blobs.flatMap((blob) => {
      const certificate = parseCertificate(blob);
      const key = certificate === null ? null : ssh2.utils.parseKey(certificate.key);
      if (certificate === null || key === null || key instanceof Error) return [];
      // A refused one would count as an attempt.
      if (!isValid(certificate, Date.now())) return [];
      const held = certified(key, certificate);
      held.getPublicSSH = () => certificate.blob;
      return [held];
    });
  }
}

const REQUEST_IDENTITIES = Buffer.from([0, 0, 0, 1, 11]);
const IDENTITIES_ANSWER = 12;

const SSH_AGENT_CLOSED = 'The SSH agent closed the connection.';

/** The binary public keys and certificates in an agent (draft-miller-ssh-agent). */
function listIdentities(agent: BaseAgent): Promise<Buffer[]> {
  return new Promise((resolve, reject) => {
    agent.getStream?.((error, stream) => {
      if (error !== undefined && error !== null) return reject(error);
      if (stream === undefined) return reject(new Error(SSH_AGENT_CLOSED));
      let answer = Buffer.alloc(0);
      stream.on('error', reject).on('close', () => reject(new Error(SSH_AGENT_CLOSED)));
      stream.on('data', (chunk: Buffer) => {
        answer = Buffer.concat([answer, chunk]);
        if (answer.length < 5 || answer.length < 4 + answer.readUInt32BE(0)) return;
        try {
          const reader = fieldsOf(answer.subarray(5));
          const count = answer[4] === IDENTITIES_ANSWER ? reader.number(4) : 0;
          // Each key is followed by its comment.
          resolve(times(count * 2, reader.string).filter((_, index) => index % 2 === 0));
        } catch (broken) {
          reject(broken as Error);
        }
        stream.destroy();
      });
      stream.write(REQUEST_IDENTITIES);
    });
  });
}

/** The parts of ssh2 that send a login request. */
interface Protocol {
  readonly _kex: { readonly sessionID: Buffer };
  readonly _authsQueue: string[];
  readonly _packetRW: {
    readonly write: { readonly allocStart: number; alloc(bytes: number): Buffer; finalize(packet: Buffer): Buffer };
  };
  readonly _cipher: { encrypt(packet: Buffer): void };
  authPK(user: string, key: ParsedKey, algorithm?: string, sign?: Sign): void;
}
type Sign = (data: Buffer, done: (signature: Buffer) => void) => void;

const USERAUTH_REQUEST = 50;

/** Lets a client that is connecting log in with the keys of `certified`. */
export function allowCertificates(client: Client): void {
  const protocol = (client as Client & { readonly _protocol: Protocol })._protocol;
  const plain = protocol.authPK.bind(protocol);
  const send = (payload: Buffer): void => {
    const { write } = protocol._packetRW;
    const packet = write.alloc(payload.length);
    packet.set(payload, write.allocStart);
    protocol._authsQueue.push('publickey');
    protocol._cipher.encrypt(write.finalize(packet));
  };
  protocol.authPK = (user, key, algorithm, sign) => {
    const certificate = certificates.get(key);
    if (certificate === undefined) return plain(user, key, algorithm, sign);
    const signature = algorithm ?? key.type;
    const request = Buffer.concat([
      Buffer.from([USERAUTH_REQUEST]),
      ...[user, 'ssh-connection', 'publickey'].map((word) => asField(Buffer.from(word))),
      Buffer.from([sign === undefined ? 0 : 1]),
      asField(Buffer.from(`${signature}${SUFFIX}`)),
      asField(certificate.blob),
    ]);
    if (sign === undefined) return send(request);
    sign(Buffer.concat([asField(protocol._kex.sessionID), request]), (signed) => {
      const fields = [Buffer.from(signature), key.type.startsWith('ecdsa-') ? ecdsaSignature(signed) : signed];
      send(Buffer.concat([request, asField(Buffer.concat(fields.map(asField)))]));
    });
  };
}

/** OpenSSL gives a DER sequence of two numbers; SSH has two fields (RFC 5656, 3.1.2). An agent gives these already. */
function ecdsaSignature(signature: Buffer): Buffer {
  if (signature[0] !== 0x30) return signature;
  const numbers: Buffer[] = [];
  // A length of 128 or more takes a second byte.
  for (let at = (signature[1] ?? 0) < 128 ? 2 : 3; at < signature.length;) {
    const end = at + 2 + (signature[at + 1] ?? 0);
    numbers.push(signature.subarray(at + 2, end));
    at = end;
  }
  return Buffer.concat(numbers.map(asField));
}

function asField(bytes: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}

const times = <T>(count: number, work: () => T): T[] => Array.from({ length: count }, () => work());

/** Reads the fields of a binary message (RFC 4251, 5). Throws at its end. */
function fieldsOf(bytes: Buffer): { string(): Buffer; number(size: 4 | 8): number } {
  let at = 0;
  const take = (length: number): Buffer => {
    if (at + length > bytes.length) throw new RangeError('The message of the SSH agent is incomplete.');
    at += length;
    return bytes.subarray(at - length, at);
  };
  return {
    string: () => take(take(4).readUInt32BE(0)),
    number: (size) => (size === 4 ? take(4).readUInt32BE(0) : Number(take(8).readBigUInt64BE(0))),
  };
}
