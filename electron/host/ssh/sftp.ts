/**
 * Lists and reads files of a host over SFTP, as root. The server's own SFTP subsystem has the rights of the account that logs
 * in, so this starts OpenSSH's SFTP program as a command, which sudo can run too.
 */
import type { FileEntryWithStats, SFTPWrapper, Stats } from 'ssh2';
import protocol from 'ssh2/lib/protocol/SFTP.js';
import { visibleText } from '../../../agent/core/visible-text.ts';
import type { SshConnection } from './connection.ts';

/** Why the server refuses a request (draft-ietf-secsh-filexfer-02, section 7). */
export type SftpRefusal = 'missing' | 'forbidden' | 'failed';

export class SftpError extends Error {
  override readonly name = 'SftpError';
  readonly refusal: SftpRefusal;

  constructor(refusal: SftpRefusal, message: string) {
    super(message);
    this.refusal = refusal;
  }
}

export interface Sftp {
  /** All entries but `.` and `..`; null when there are more than `most`. */
  list(path: string, most: number): Promise<FileEntryWithStats[] | null>;
  /** Null when the file has more bytes than `most`. */
  read(path: string, most: number): Promise<Buffer | null>;
  readLink(path: string): Promise<string>;
  /** Follows links. */
  isFolder(path: string): Promise<boolean>;
  close(): void;
  readonly isClosed: () => boolean;
}

/** Debian and Proxmox VE have the SFTP server here. */
const SERVER = 'exec /usr/lib/openssh/sftp-server';
const NOT_FOUND = 127;

const REFUSALS: Readonly<Record<number, SftpRefusal>> = { 2: 'missing', 3: 'forbidden' };
const END_OF_FILE = 1;
/** A server with a dead mount never answers. */
const ANSWERS_WITHIN_MS = 15_000;

const SFTP_ENDED = 'The SFTP server on the host has exited.';

export async function openSftp(ssh: SshConnection): Promise<Sftp> {
  const command = await ssh.open(SERVER);
  command.stderr.resume();
  const client = new protocol.SFTP(
    {
      _protocol: {
        // The client requests larger pieces from OpenSSH than from other servers.
        _remoteIdentRaw: 'SSH-2.0-OpenSSH',
        channelData: (_, data) => void command.stdin.write(data),
        channelClose: () => command.close(),
      },
    },
    {
      type: 'sftp',
      incoming: { id: 0, state: 'open' },
      // The client need not limit its packets, because the stream below divides them and waits where necessary.
      outgoing: { id: 0, state: 'open', window: Infinity, packetSize: Infinity },
    },
  );
  let closed = false;
  const end = (): void => {
    if (closed) return;
    closed = true;
    client.push(null);
    command.close();
  };
  command.stdout.on('data', (data: Buffer) => client.push(data));
  void command.closed.then(end);
  client.on('error', end);

  /** Rejects when the server refuses, ends or is silent. */
  const ask = async <T>(begin: (answer: (error: Error | undefined | null, value?: T) => void) => void): Promise<T> => {
    let timer: NodeJS.Timeout | undefined;
    try {
      return await new Promise<T>((resolve, reject) => {
        if (closed) throw new Error(SFTP_ENDED);
        timer = setTimeout(() => {
          reject(new Error('The SFTP server on the host is not responding.'));
          end();
        }, ANSWERS_WITHIN_MS);
        // The value is missing only for requests without a result.
        begin((error, value) => (error ? reject(asSftpError(error)) : resolve(value as T)));
      });
    } finally {
      clearTimeout(timer);
    }
  };

  await ask<void>((answer) => {
    client.once('ready', () => answer(null));
    void command.closed.then((code) =>
      answer(
        new Error(
          code === NOT_FOUND
            ? 'The host has no SFTP server. On Debian, install the package openssh-sftp-server.'
            : SFTP_ENDED,
        ),
      ),
    );
    client._init();
  });
  return {
    list: (path, most) => listAll(client, ask, path, most),
    read: (path, most) => readAll(client, ask, path, most),
    readLink: (path) => ask((answer) => client.readlink(path, answer)),
    isFolder: async (path) => (await ask<Stats>((answer) => client.stat(path, answer))).isDirectory(),
    close: end,
    isClosed: () => closed,
  };
}

type Ask = <T>(begin: (answer: (error: Error | undefined | null, value?: T) => void) => void) => Promise<T>;

async function listAll(
  client: SFTPWrapper,
  ask: Ask,
  path: string,
  most: number,
): Promise<FileEntryWithStats[] | null> {
  const handle = await ask<Buffer>((answer) => client.opendir(path, answer));
  try {
    const found: FileEntryWithStats[] = [];
    for (;;) {
      const some = await ask<FileEntryWithStats[]>((answer) => client.readdir(handle, answer)).catch(unlessEnd);
      if (some === null) return found;
      found.push(...some);
      if (found.length > most) return null;
    }
  } finally {
    client.close(handle, () => undefined);
  }
}

async function readAll(client: SFTPWrapper, ask: Ask, path: string, most: number): Promise<Buffer | null> {
  const handle = await ask<Buffer>((answer) => client.open(path, 'r', answer));
  try {
    // Read one byte more than allowed, to notice a file that is too large.
    const buffer = Buffer.allocUnsafe(most + 1);
    let size = 0;
    while (size <= most) {
      const read = await ask<number>((answer) => client.read(handle, buffer, size, buffer.length - size, size, answer));
      if (read === 0) return buffer.subarray(0, size);
      size += read;
    }
    return null;
  } finally {
    client.close(handle, () => undefined);
  }
}

class EndOfFile extends Error {}

function asSftpError(error: Error): Error {
  const code = 'code' in error ? error.code : undefined;
  if (typeof code !== 'number') return error;
  if (code === END_OF_FILE) return new EndOfFile(error.message);
  return new SftpError(REFUSALS[code] ?? 'failed', visibleText(error.message));
}

function unlessEnd(error: unknown): null {
  if (error instanceof EndOfFile) return null;
  throw error;
}
