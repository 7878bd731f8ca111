/** The keys and certificates of the SSH agent (draft-miller-ssh-agent), hardware keys among them, as methods of a login. */
import ssh2 from 'ssh2';
import type { AgentAuthMethod, ParsedKey, SignCallback, SigningRequestOptions } from 'ssh2';
import { visibleLine } from '../../../agent/core/visible-text.ts';
import { type Certificate, isValid, parseCertificate } from './certificates.ts';
import { fingerprintOf } from './known-hosts.ts';
import { asField, fieldsOf, heldByAgent, isCertificate, isHardwareKey, times, withSha512 } from './wire.ts';

export interface AgentKey {
  /** The key or certificate that the server gets. */
  readonly shown: Buffer;
  /** The key or certificate by which the agent finds the private key. */
  readonly held: Buffer;
  /** The public key alone. */
  readonly key: Buffer;
  /** Its comment, or else its fingerprint. */
  readonly name: string;
  /** It is an RSA key, and is to sign with SHA-512. */
  readonly usesSha512?: true;
}

const REQUEST_IDENTITIES = 11;
const IDENTITIES_ANSWER = 12;
const SIGN_REQUEST = 13;
const SIGN_RESPONSE = 14;
const RSA_FLAGS: Readonly<Record<string, number>> = { sha256: 2, sha512: 4 };

/** Resolves to the fields of the answer. Rejects when the agent refuses or cannot be reached, and when `over` aborts. */
function askAgent(
  socket: string,
  request: Buffer,
  expected: number,
  over: AbortSignal,
): Promise<ReturnType<typeof fieldsOf>> {
  return new Promise((resolve, reject) => {
    const fail = (): void => reject(new Error('The SSH agent did not respond.'));
    // ssh2 also reaches Pageant and the agent of Cygwin.
    ssh2.createAgent(socket).getStream?.((error, stream) => {
      if ((error !== undefined && error !== null) || stream === undefined) return fail();
      const stop = (): void => void stream.destroy();
      stream.on('error', fail).on('close', fail);
      if (over.aborted) return stop();
      over.addEventListener('abort', stop);
      let answer = Buffer.alloc(0);
      stream.on('data', (chunk: Buffer) => {
        answer = Buffer.concat([answer, chunk]);
        if (answer.length < 5 || answer.length < 4 + answer.readUInt32BE(0)) return;
        if (answer[4] === expected) resolve(fieldsOf(answer.subarray(5)));
        else fail();
        over.removeEventListener('abort', stop);
        stop();
      });
      stream.write(asField(request));
    });
  });
}

/** The agent's certificates, and then its keys. Rejects when it gives no list. */
export async function listAgentKeys(socket: string, over: AbortSignal): Promise<AgentKey[]> {
  const reader = await askAgent(socket, Buffer.from([REQUEST_IDENTITIES]), IDENTITIES_ANSWER, over);
  const listed = times(reader.number(4), () => ({ blob: reader.string(), comment: reader.string().toString() }));
  const keys = listed.flatMap(({ blob, comment }): AgentKey[] => {
    const certificate = parseCertificate(blob);
    // A refused certificate would count as an attempt.
    if (isCertificate(blob) && (certificate === null || !isValid(certificate, Date.now()))) return [];
    const key = certificate?.key ?? blob;
    return [{ shown: blob, held: blob, key, name: visibleLine(comment) || fingerprintOf(key) }];
  });
  return [...keys.filter(({ shown }) => isCertificate(shown)), ...keys.filter(({ shown }) => !isCertificate(shown))];
}

interface AgentChoice {
  /** Certificates from files, for keys of the SSH agent. */
  readonly certificates: readonly Certificate[];
  /** Public keys of the agent that are tried first. */
  readonly chosen: readonly Buffer[];
  /** Try no other keys, because servers allow few attempts. */
  readonly onlyChosen: boolean;
}

/** Pairs certificates from files with the keys of the SSH agent that can sign for them. */
export const withCertificates = (keys: readonly AgentKey[], certificates: readonly Certificate[]): AgentKey[] =>
  keys.flatMap((agentKey) =>
    certificates.filter(({ key }) => key.equals(agentKey.held)).map(({ blob }) => ({ ...agentKey, shown: blob })),
  );

export function inOrder(keys: readonly AgentKey[], { certificates, chosen, onlyChosen }: AgentChoice): AgentKey[] {
  const isChosen = ({ key }: AgentKey): boolean => chosen.some((one) => one.equals(key));
  return [
    ...withCertificates(keys, certificates),
    ...keys.filter(isChosen),
    ...(onlyChosen ? [] : keys.filter((one) => !isChosen(one))),
  ];
}

export interface SigningListener {
  /** Aborts when the login has ended. */
  readonly over: AbortSignal;
  /** The agent may now wait for a touch of this hardware key, or ask the user to allow the use of another key (null). */
  signs(hardwareKey: string | null): void;
  /** `problem` is a sentence when the agent has refused. */
  signed(problem: string | null): void;
}

let signatures = 0;

/** ssh-agent serves one request at a time, so a login may wait for the touch that another one needs. */
export const isAgentSigning = (): boolean => signatures > 0;

/** Each key is a method of its own, so that the login can go on with another method once the server has accepted one. */
export function agentMethod(
  username: string,
  socket: string,
  key: AgentKey,
  listener: SigningListener,
): AgentAuthMethod {
  // The class is declared here because extending ssh2.BaseAgent loads ssh2, which would slow the start of the app.
  class OneKeyAgent extends ssh2.BaseAgent {
    override getIdentities(done: (error?: Error, keys?: ParsedKey[]) => void): void {
      const parsed = heldByAgent(key.shown);
      done(undefined, [key.usesSha512 ? withSha512(parsed) : parsed]);
    }

    override sign(
      _key: unknown,
      data: Buffer,
      options: SigningRequestOptions | SignCallback,
      done?: SignCallback,
    ): void {
      const [hash, answer] = typeof options === 'function' ? ['', options] : [options.hash ?? '', done];
      const { held, name, usesSha512 } = key;
      const flags = Buffer.from([0, 0, 0, RSA_FLAGS[usesSha512 ? 'sha512' : hash] ?? 0]);
      const request = Buffer.concat([Buffer.from([SIGN_REQUEST]), asField(held), asField(data), flags]);
      const problem = isHardwareKey(held)
        ? `The hardware key ${name} did not sign the login request. Plug it in, try again, and touch it when it blinks.`
        : `The SSH agent did not sign the login request with the key ${name}.`;
      listener.signs(isHardwareKey(held) ? name : null);
      signatures += 1;
      void askAgent(socket, request, SIGN_RESPONSE, listener.over)
        .then((reader) => reader.string())
        .catch(() => null)
        .then((signature) => {
          signatures -= 1;
          if (listener.over.aborted) return;
          listener.signed(signature === null ? problem : null);
          if (signature === null) answer?.(new Error(problem));
          else answer?.(null, signature);
        });
    }
  }
  return { type: 'agent', username, agent: new OneKeyAgent() };
}
