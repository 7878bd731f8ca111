/**
 * An SSH agent that signs as ssh-agent does with a FIDO authenticator, by PROTOCOL.u2f of OpenSSH. Its keys are in memory.
 * ssh-second-factor.long.test.ts proves it with ssh(1) and sshd.
 */
import { createHash, generateKeyPairSync, sign } from 'node:crypto';
import { createServer, type Server } from 'node:net';
import { asField, fieldsOf } from '../../../electron/host/ssh/wire.ts';

export interface HardwareKey {
  readonly blob: Buffer;
  /** Its line in authorized_keys. */
  readonly line: string;
  readonly sign: (data: Buffer) => Buffer;
}

const APPLICATION = 'ssh:';
/** A hardware key signs these bytes too: the flag "user present", and its count of signatures. */
const FLAGS_AND_COUNTER = Buffer.from([1, 0, 0, 0, 7]);

const sha256 = (data: Buffer | string): Buffer => createHash('sha256').update(data).digest();
const fields = (...values: readonly (Buffer | string)[]): Buffer => Buffer.concat(values.map(asField));

function mpint(number: Buffer): Buffer {
  const digits = number.subarray(number.findIndex((byte) => byte !== 0));
  return (digits[0] ?? 0) < 128 ? digits : Buffer.concat([Buffer.alloc(1), digits]);
}

export function hardwareKey(kind: 'ed25519' | 'ecdsa'): HardwareKey {
  const isEcdsa = kind === 'ecdsa';
  const type = isEcdsa ? 'sk-ecdsa-sha2-nistp256@openssh.com' : 'sk-ssh-ed25519@openssh.com';
  const pair = isEcdsa ? generateKeyPairSync('ec', { namedCurve: 'P-256' }) : generateKeyPairSync('ed25519');
  const point = pair.publicKey.export({ type: 'spki', format: 'der' }).subarray(isEcdsa ? -65 : -32);
  const blob = fields(type, ...(isEcdsa ? ['nistp256'] : []), point, APPLICATION);
  return {
    blob,
    line: `${type} ${blob.toString('base64')}\n`,
    sign: (data) => {
      const signed = Buffer.concat([sha256(APPLICATION), FLAGS_AND_COUNTER, sha256(data)]);
      const raw = sign(isEcdsa ? 'sha256' : null, signed, { key: pair.privateKey, dsaEncoding: 'ieee-p1363' });
      const signature = isEcdsa ? fields(mpint(raw.subarray(0, 32)), mpint(raw.subarray(32))) : raw;
      return Buffer.concat([fields(type, signature), FLAGS_AND_COUNTER]);
    },
  };
}

const FAILURE = 5;
const REQUEST_IDENTITIES = 11;
const IDENTITIES_ANSWER = 12;
const SIGN_REQUEST = 13;
const SIGN_RESPONSE = 14;

export class HardwareAgent {
  /** The `blob` of a key may be replaced by that of its certificate. */
  keys: readonly HardwareKey[] = [];
  /** Resolves to whether the user touches the key. */
  touch: () => Promise<boolean> = () => Promise.resolve(true);
  /** How often a key has waited for a touch. */
  requests = 0;
  readonly #server: Server;

  constructor(socket: string) {
    this.#server = createServer((client) => {
      let unread = Buffer.alloc(0);
      client.on('error', () => undefined);
      client.on('data', (chunk: Buffer) => {
        unread = Buffer.concat([unread, chunk]);
        if (unread.length < 4 || unread.length < 4 + unread.readUInt32BE(0)) return;
        const request = unread.subarray(4);
        unread = Buffer.alloc(0);
        void this.#answer(request).then((answer) => client.write(asField(answer)));
      });
    }).listen(socket);
  }

  close(): void {
    this.#server.close();
  }

  async #answer(request: Buffer): Promise<Buffer> {
    if (request[0] === REQUEST_IDENTITIES) {
      const listed = this.keys.map(({ blob }) => fields(blob, 'ann@token'));
      return Buffer.concat([Buffer.from([IDENTITIES_ANSWER, 0, 0, 0, listed.length]), ...listed]);
    }
    if (request[0] !== SIGN_REQUEST) return Buffer.from([FAILURE]);
    const reader = fieldsOf(request.subarray(1));
    const blob = reader.string();
    const data = reader.string();
    const key = this.keys.find((one) => one.blob.equals(blob));
    this.requests += 1;
    if (key === undefined || !(await this.touch())) return Buffer.from([FAILURE]);
    return Buffer.concat([Buffer.from([SIGN_RESPONSE]), asField(key.sign(data))]);
  }
}
