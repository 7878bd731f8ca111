/** The Unix socket through which other processes of this node read the engine's status and have it reload its file. */
import { chmodSync, mkdirSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { dirname } from 'node:path';
import * as z from 'zod/mini';
import { regularly } from '../../os/regularly.ts';
import { messageOf } from '../../core/result.ts';
import type { EngineStatus, ReloadReport } from '../../core/engine/engine.ts';
import { ALIVE_INTERVAL, type EngineEvent, FrameReader, frameOf } from './client-protocol.ts';
import type { PacketCounts } from './traffic.ts';

/** Unread bytes after which a client is disconnected: it does not read any more. */
const MAX_UNREAD = 64 * 1024 * 1024;

/** Clients may make these calls to the engine. */
export interface ServedEngine {
  status(): EngineStatus;
  setExpectedVotes(votes: number): void;
  reload(): Promise<ReloadReport>;
  packets(): PacketCounts;
}

type Log = (severity: 'notice' | 'warning' | 'error', message: string) => void;

const id = z.int();
/** An unknown call gets an answer too, which says that the versions differ. */
const requestForm = z.union([
  z.object({ id, call: z.literal('expected'), votes: z.int() }),
  z.object({ id, call: z.string().check(z.regex(/^(?!expected$)/)) }),
]);

export class EngineServer {
  readonly #engine: ServedEngine;
  readonly #log: Log;
  readonly #clients = new Set<Socket>();
  #server: Server | null = null;
  #endAlive: (() => void) | null = null;

  constructor(engine: ServedEngine, log: Log) {
    this.#engine = engine;
    this.#log = log;
  }

  async listen(path: string): Promise<void> {
    mkdirSync(dirname(path), { recursive: true });
    // A socket file here is left from a crash: a running engine would hold the UDP port, which was bound before.
    rmSync(path, { force: true });
    const server = createServer((socket) => this.#accept(socket));
    this.#server = server;
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(path, resolve);
    });
    chmodSync(path, 0o600);
    this.#endAlive = regularly(ALIVE_INTERVAL, () => this.#tellAll({ kind: 'alive' }));
  }

  close(): void {
    this.#endAlive?.();
    this.#server?.close();
    for (const client of this.#clients) client.destroy();
  }

  pushStatus(status: EngineStatus): void {
    this.#tellAll({ kind: 'status', status });
  }

  #accept(client: Socket): void {
    const reader = new FrameReader();
    this.#clients.add(client);
    client.on('error', () => undefined);
    client.on('close', () => this.#clients.delete(client));
    client.on('data', (chunk: Buffer) => {
      try {
        for (const value of reader.read(chunk)) this.#take(client, value);
      } catch (error) {
        this.#log('warning', `a client was disconnected: ${messageOf(error)}`);
        client.destroy();
      }
    });
    this.#tell(client, frameOf({ kind: 'status', status: this.#engine.status() }));
  }

  #take(client: Socket, value: unknown): void {
    const { data: request, success } = requestForm.safeParse(value);
    if (!success) throw new Error('it sent an invalid request');
    if (request.call === 'packets')
      return this.#tell(client, frameOf({ kind: 'packets', counts: this.#engine.packets() }));
    const answer = (error: string | null, report: ReloadReport | null): void =>
      this.#tell(client, frameOf({ kind: 'answer', id: request.id, error, report }));
    this.#call(request).then(
      (report) => answer(null, report),
      (error: unknown) => answer(messageOf(error), null),
    );
  }

  async #call(request: z.infer<typeof requestForm>): Promise<ReloadReport | null> {
    if ('votes' in request) {
      this.#engine.setExpectedVotes(request.votes);
      return null;
    }
    if (request.call === 'reload') return this.#engine.reload();
    throw new Error('unknown request: the agent and the cluster engine have different versions');
  }

  #tellAll(event: EngineEvent): void {
    if (this.#clients.size === 0) return;
    const frame = frameOf(event);
    for (const client of this.#clients) this.#tell(client, frame);
  }

  #tell(client: Socket, frame: Buffer): void {
    if (client.destroyed) return;
    client.write(frame);
    if (client.writableLength < MAX_UNREAD) return;
    this.#log('error', 'a client was disconnected because it stopped reading messages from the cluster engine');
    client.destroy();
  }
}
