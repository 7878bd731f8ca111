/** Writes into an image of any format, through qemu-nbd and a socket in a folder of its own (the protocol of nbd, doc/proto.md). */
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createConnection, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../os/monotonic.ts';
import { DISK_JOB_MS, startProgram } from '../../os/run-program.ts';
import { messageOf } from '../../core/result.ts';
import { formatOf } from '../../core/guests/conf/vm-disks.ts';

export type WriteAt = (at: number, data: Buffer) => Promise<void>;

const FIXED_NEWSTYLE_NO_ZEROES = 3;
const EXPORT_NAME = 1;
const REQUEST = 0x25609513;
const REPLY = 0x67446698;
const COMMANDS = { write: 1, end: 2, flush: 3 } as const;
/** It opens the image on its storage first. When it fails it ends, and nobody waits that long. */
const START_MS = 120_000;

/** Resolves when all is written, and flushed. */
export async function withImage<T>(path: string, work: (write: WriteAt) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-nbd-'));
  const socketPath = join(folder, 'socket');
  const { child: server, ended: closed } = startProgram(
    'qemu-nbd',
    ['--socket', socketPath, '--format', formatOf(path), '--cache', 'writeback', '--discard', 'unmap', path],
    { input: '', timeoutMs: DISK_JOB_MS },
  );
  let said = '';
  server.stdout.resume();
  server.stderr.on('data', (text: string) => (said += text));
  const ended = closed.catch((error: unknown) => (said = messageOf(error)));
  try {
    const socket = await connect(
      socketPath,
      () => server.exitCode !== null,
      () => said.trim(),
    );
    const client = new Client(socket);
    await client.greet();
    const result = await work((at, data) => client.send('write', at, data));
    await client.send('flush', 0, null);
    client.end();
    await ended;
    return result;
  } finally {
    server.kill();
    await ended;
    rmSync(folder, { recursive: true, force: true });
  }
}

async function connect(path: string, hasEnded: () => boolean, reason: () => string): Promise<Socket> {
  for (const end = monotonicMs() + START_MS; ; await sleep(20)) {
    if (hasEnded() || monotonicMs() > end) throw new Error(`qemu-nbd did not start: ${reason()}`);
    if (!existsSync(path)) continue;
    const socket = createConnection(path);
    try {
      await once(socket, 'connect');
      return socket;
    } catch {
      // The server does not listen yet.
    }
  }
}

class Client {
  readonly #socket: Socket;
  readonly #input: AsyncIterator<Buffer>;
  #had = Buffer.alloc(0);
  #handle = 0n;

  constructor(socket: Socket) {
    this.#socket = socket;
    this.#input = (socket as AsyncIterable<Buffer>)[Symbol.asyncIterator]();
  }

  async greet(): Promise<void> {
    const greeting = await this.#take(18);
    if (greeting.toString('latin1', 0, 16) !== 'NBDMAGICIHAVEOPT')
      throw new Error('qemu-nbd uses an unsupported protocol');
    const answer = Buffer.alloc(20);
    answer.writeUInt32BE(FIXED_NEWSTYLE_NO_ZEROES);
    answer.write('IHAVEOPT', 4, 'latin1');
    answer.writeUInt32BE(EXPORT_NAME, 12);
    this.#socket.write(answer);
    // The size of the image, and what the server can do.
    await this.#take(10);
  }

  async send(kind: 'write' | 'flush', at: number, data: Buffer | null): Promise<void> {
    this.#request(kind, at, data);
    const reply = await this.#take(16);
    const error = reply.readUInt32BE(4);
    if (reply.readUInt32BE(0) !== REPLY) throw new Error('qemu-nbd replied with an unsupported protocol');
    // Error 28 of nbd is ENOSPC.
    if (error !== 0)
      throw new Error(
        error === 28 ? 'there is no space left on the storage' : `the disk could not be written: error ${error}`,
      );
  }

  end(): void {
    this.#request('end', 0, null);
    this.#socket.end();
  }

  #request(kind: keyof typeof COMMANDS, at: number, data: Buffer | null): void {
    const header = Buffer.alloc(28);
    header.writeUInt32BE(REQUEST);
    header.writeUInt16BE(COMMANDS[kind], 6);
    header.writeBigUInt64BE(++this.#handle, 8);
    header.writeBigUInt64BE(BigInt(at), 16);
    header.writeUInt32BE(data?.length ?? 0, 24);
    this.#socket.write(header);
    if (data !== null) this.#socket.write(data);
  }

  async #take(length: number): Promise<Buffer> {
    while (this.#had.length < length) {
      const next = await this.#input.next();
      if (next.done === true) throw new Error('qemu-nbd ended');
      this.#had = Buffer.concat([this.#had, next.value]);
    }
    const taken = this.#had.subarray(0, length);
    this.#had = this.#had.subarray(length);
    return taken;
  }
}
