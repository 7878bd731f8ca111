/** A real sshd for each connection to a port on loopback (its option -i). A test can change its settings and hold its packets back. */
import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { dirname } from 'node:path';

const SSHD = '/usr/sbin/sshd';
const missing = [SSHD, '/usr/bin/ssh'].filter((file) => !existsSync(file));
export const whyNoOpenSsh =
  missing.length === 0 ? false : `not installed: ${missing.join(', ')} (Debian: openssh-server)`;

const DEFAULTS = [
  'StrictModes no',
  'UsePAM no',
  'PasswordAuthentication no',
  'KbdInteractiveAuthentication no',
  'PermitRootLogin prohibit-password',
];

export interface PipedSshd {
  readonly port: number;
  /** Applies to the connections that follow. */
  configure(lines: readonly string[]): void;
  /** Holds back the packets of the open connections, until the returned function is called. New connections work. */
  hold(): () => void;
  connectionCount(): number;
  readLog(): string;
  close(): void;
}

export async function startPipedSshd(configFile: string): Promise<PipedSshd> {
  if (process.getuid?.() === 0) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 });
  const open = new Map<Socket, ChildProcess>();
  let log = '';
  let count = 0;
  const ignore = (): void => undefined;
  const server = createServer({ noDelay: true }, (socket) => {
    const child = spawn(SSHD, ['-i', '-e', '-f', configFile]);
    count += 1;
    open.set(socket, child);
    socket.on('data', (data) => child.stdin.write(data)).on('error', ignore);
    child.stdin.on('error', ignore);
    child.stdout.on('data', (data: Buffer) => socket.write(data));
    child.stderr.on('data', (text) => (log += String(text)));
    child.on('close', () => socket.end());
    socket.on('close', () => {
      open.delete(socket);
      child.stdin.end();
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    port: (server.address() as AddressInfo).port,
    configure: (lines) => {
      log = '';
      // The login shell must not read the real ~/.bashrc, which may be slow or wait for a lock.
      const home = `SetEnv "HOME=${dirname(configFile)}"`;
      writeFileSync(configFile, `${[...lines, ...DEFAULTS, home].join('\n')}\n`);
    },
    hold: () => {
      const streams = [...open].flatMap(([socket, child]) => [socket, child.stdout]);
      for (const stream of streams) stream?.pause();
      return () => streams.forEach((stream) => stream?.resume());
    },
    connectionCount: () => count,
    readLog: () => log,
    close: () => {
      server.close();
      for (const [socket, child] of open) {
        socket.destroy();
        child.stdout?.resume();
      }
    },
  };
}
