/**
 * Serialises changes of a lab. The lock is an abstract Unix socket (unix(7)): the kernel releases it when the process
 * ends, so nothing stale can remain.
 */
import { connect, createServer, type Server, type Socket } from 'node:net';

/**
 * Runs the work while holding the lock. While another process holds it, `onWait` is called once with a description of
 * that process.
 */
export async function withLock<T>(
  name: string,
  purpose: string,
  onWait: (holder: string) => void,
  work: () => Promise<T>,
): Promise<T> {
  const address = `\0ringmaster-lab-${name}`;
  const clients = new Set<Socket>();
  let told = false;
  let server = await listen(address, purpose, clients);
  while (server === null) {
    await untilReleased(address, (holder) => {
      if (!told && holder !== '') onWait(holder);
      told ||= holder !== '';
    });
    server = await listen(address, purpose, clients);
  }
  try {
    return await work();
  } finally {
    server.close();
    for (const client of clients) client.destroy();
  }
}

/** For what the lock is held, by this process or another; null when it is free. */
export function lockPurpose(name: string): Promise<string | null> {
  return new Promise((resolve) => {
    const socket = connect(`\0ringmaster-lab-${name}`);
    socket.setEncoding('utf8').once('data', (holder: string) => {
      resolve(/^"([^"]*)"/.exec(holder)?.[1] ?? null);
      socket.destroy();
    });
    socket.on('error', () => resolve(null));
    socket.on('close', () => resolve(null));
  });
}

/** Null when another process holds the lock. */
function listen(address: string, purpose: string, clients: Set<Socket>): Promise<Server | null> {
  return new Promise((resolve, reject) => {
    const server = createServer((client) => {
      clients.add(client);
      client.on('error', () => client.destroy());
      client.on('close', () => clients.delete(client));
      client.write(`"${purpose}" (process ${process.pid})`);
    });
    server.once('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? resolve(null) : reject(error),
    );
    server.listen(address, () => resolve(server));
  });
}

/** Resolves when the lock is released, or at once when nobody holds it. */
function untilReleased(address: string, onHolder: (holder: string) => void): Promise<void> {
  return new Promise((resolve) => {
    const socket = connect(address);
    socket.setEncoding('utf8').once('data', (text: string) => onHolder(text));
    socket.on('error', () => undefined);
    // A short pause, so that waiting processes do not spin when a connection is refused.
    socket.on('close', () => setTimeout(resolve, 20));
  });
}
