/** Opens a new TCP connection, to learn whether that works, and closes it again. */
import { connect } from 'node:net';
import { patientTimer } from './wait.ts';

interface Knocked {
  /** `refused` comes from a closed port, and from a rule with REJECT. */
  readonly answer: 'open' | 'refused' | 'silent';
  /** Describes the result in an error message. */
  readonly words: string;
}

export const knock = async (host: string, port: number, withinMs: number): Promise<Knocked['answer']> =>
  (await knockInWords(host, port, withinMs)).answer;

export const knockInWords = (host: string, port: number, withinMs: number): Promise<Knocked> =>
  new Promise((resolve) => {
    const socket = connect({ host, port });
    const end = (answer: Knocked['answer'], words: string): void => {
      clearInterval(late);
      socket.destroy();
      resolve({ answer, words });
    };
    socket.on('connect', () => end('open', 'it accepts the connection'));
    const late = patientTimer(() => end('silent', `no response within ${withinMs / 1000} s`), withinMs);
    socket.on('error', ({ code, message }: NodeJS.ErrnoException) =>
      end(code === 'ECONNREFUSED' ? 'refused' : 'silent', message),
    );
  });
