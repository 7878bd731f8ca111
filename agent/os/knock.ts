/** Opens a new TCP connection, to learn whether that works, and closes it again. */
import { connect, isIP, type Socket } from 'node:net';
import { loadLibc } from './native-calls.ts';
import { patientTimer } from './wait.ts';

interface Knocked {
  /** `refused` comes from a closed port, and from a rule with REJECT. */
  readonly answer: 'open' | 'refused' | 'silent';
  /** Describes the result in an error message. */
  readonly words: string;
}

const IPPROTO_TCP = 6;
const TCP_QUICKACK = 12;

/**
 * sshd bans an address that often connects without logging in (sshd_config(5), PerSourcePenalties). With TCP_QUICKACK off, Linux
 * delays the last packet of the handshake. A reset then takes its place, and the server never gets the connection.
 */
function delayHandshake(socket: Socket): boolean {
  try {
    const { fd } = (socket as Socket & { readonly _handle: { readonly fd: number } })._handle;
    const setsockopt = loadLibc().func('int setsockopt(int, int, int, const void *, uint32_t)');
    return setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, Buffer.alloc(4), 4) === 0;
  } catch {
    return false;
  }
}

export const knock = async (host: string, port: number, withinMs: number): Promise<Knocked['answer']> =>
  (await knockInWords(host, port, withinMs)).answer;

export const knockInWords = (host: string, port: number, withinMs: number): Promise<Knocked> =>
  new Promise((resolve) => {
    // Only a bound socket has a descriptor before it connects.
    const family = isIP(host);
    const socket = connect({ host, port, ...(family !== 0 && { localAddress: family === 6 ? '::' : '0.0.0.0' }) });
    let isDelayed = false;
    socket.on('connectionAttempt', () => (isDelayed = delayHandshake(socket)));
    const end = (answer: Knocked['answer'], words: string): void => {
      clearInterval(late);
      if (isDelayed && answer === 'open') socket.resetAndDestroy();
      else socket.destroy();
      resolve({ answer, words });
    };
    socket.on('connect', () => end('open', 'it accepts the connection'));
    const late = patientTimer(() => end('silent', `no response within ${withinMs / 1000} s`), withinMs);
    socket.on('error', ({ code, message }: NodeJS.ErrnoException) =>
      end(code === 'ECONNREFUSED' ? 'refused' : 'silent', message),
    );
  });
