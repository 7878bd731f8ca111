/** Opens a new TCP connection, to learn whether that works, and closes it again. */
import { connect } from 'node:net';

/** `refused` comes from a closed port, and from a rule with REJECT. */
export const knock = (host: string, port: number, withinMs: number): Promise<'open' | 'refused' | 'silent'> =>
  new Promise((resolve) => {
    const socket = connect({ host, port, timeout: withinMs });
    const end = (answer: 'open' | 'refused' | 'silent'): void => {
      socket.destroy();
      resolve(answer);
    };
    socket.on('connect', () => end('open')).on('timeout', () => end('silent'));
    socket.on('error', (error: NodeJS.ErrnoException) => end(error.code === 'ECONNREFUSED' ? 'refused' : 'silent'));
  });
