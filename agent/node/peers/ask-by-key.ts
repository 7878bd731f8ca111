/**
 * Asks another node where SSH cannot serve: a node that was away may have been removed, and its SSH keys with it. Both sides prove with
 * a secret that they belong to one cluster (TLS with a pre-shared key, RFC 5489). The other node only answers, and changes nothing.
 */
import { connect } from 'node:tls';
import { patientTimer } from '../../os/wait.ts';

/** Same number as the engines' UDP port: a firewall that allows Corosync is likely to allow this too. */
export const PORT = 5405;
export const CIPHERS = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
} as const;
/** Most bytes of an answer: enough for a corosync.conf of hundreds of nodes. */
const MAX_SIZE = 1024 * 1024;

interface Heard {
  /** All that the other node has sent. */
  readonly text: string;
  /** The reason when the text is no whole answer. */
  readonly failure: 'other-key' | 'closed' | 'silent';
}

/** Never rejects. */
export function askByKey(host: string, identity: string, psk: Buffer, withinMs: number): Promise<Heard> {
  return new Promise((resolve) => {
    const socket = connect({
      host,
      port: PORT,
      ...CIPHERS,
      pskCallback: () => ({ psk, identity }),
      // The shared key proves the identity; there is no certificate.
      checkServerIdentity: () => undefined,
    });
    let text = '';
    let failure: Heard['failure'] = 'silent';
    const late = patientTimer(() => socket.destroy(), withinMs);
    socket.setEncoding('utf8').on('data', (part: string) => {
      text += part;
      if (text.length > MAX_SIZE) socket.destroy();
    });
    socket.on('error', ({ code, message: toolError }: NodeJS.ErrnoException) => {
      if (/UNKNOWN_PSK_IDENTITY/.test(`${code} ${toolError}`)) failure = 'other-key';
      else if (code === 'ECONNREFUSED') failure = 'closed';
    });
    socket.once('close', () => {
      clearInterval(late);
      resolve({ text, failure });
    });
  });
}
