/** Calls a daemon of this node over its Unix socket (birpc over JSON lines). */
import { connect, type Socket } from 'node:net';
import { type BirpcReturn, createBirpc } from 'birpc';
import { jsonLines } from './json-lines.ts';

export interface SocketClient<Remote extends object> extends Disposable {
  readonly remote: BirpcReturn<Remote, object>;
  /** Resolves when the connection has ended, from either side. */
  readonly closed: Promise<void>;
  close(): void;
}

/**
 * Rejects with the socket's error (ENOENT, ECONNREFUSED) when no process listens there. A call rejects after `timeoutMs`,
 * or when the connection ends.
 */
export function connectSocket<Remote extends object>(
  path: string,
  local: object = {},
  timeoutMs = 60_000,
): Promise<SocketClient<Remote>> {
  return new Promise((resolve, reject) => {
    const socket: Socket = connect(path);
    socket.once('error', reject);
    socket.once('connect', () => {
      socket.off('error', reject);
      let ended = (): void => undefined;
      const closed = new Promise<void>((done) => (ended = done));
      const channel = jsonLines(socket, socket, () => {
        remote.$close(new Error(`the connection to ${path} was closed`));
        socket.destroy();
        ended();
      });
      const remote = createBirpc<Remote, object>(local, { ...channel, timeout: timeoutMs });
      const close = (): void => {
        remote.$close();
        socket.destroy();
        ended();
      };
      resolve({ remote, closed, close, [Symbol.dispose]: close });
    });
  });
}
