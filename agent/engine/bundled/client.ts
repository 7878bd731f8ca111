/** The bundled engine for other processes of the node, over its Unix socket. Reconnects after each loss. */
import { connect, type Socket } from 'node:net';
import type { NodeLayout } from '../../os/layout.ts';
import {
  EngineDown,
  type Engine,
  type EngineStatus,
  type ReloadReport,
  type Unsubscribe,
} from '../../core/engine/engine.ts';
import { Listeners } from '../listeners.ts';
import {
  ALIVE_INTERVAL,
  type EngineCall,
  type EngineEvent,
  FrameReader,
  frameOf,
  NotFrames,
} from './client-protocol.ts';
import { downStatus } from './down-status.ts';

const RETRY_MS = 200;
/** An engine that is silent for so many intervals hangs: its ring has long gone on without it. */
const SILENT_INTERVALS = 5;
/** Milliseconds until a call fails because the engine hangs. */
const CALL_TIMEOUT_MS = 30_000;

interface Waiting {
  readonly resolve: (report: ReloadReport | null) => void;
  readonly reject: (error: Error) => void;
}

export class BundledEngineClient implements Engine {
  readonly #layout: NodeLayout;
  readonly #statusListeners = new Listeners<EngineStatus>();
  readonly #waiting = new Map<number, Waiting>();
  #socket: Socket | null = null;
  #retry: NodeJS.Timeout | null = null;
  #closed = false;
  #lastId = 0;
  #reason = 'not queried yet';
  #status: EngineStatus;

  constructor(layout: NodeLayout) {
    this.#layout = layout;
    this.#status = downStatus(this.#layout, this.#reason);
    this.#connect();
  }

  status(): EngineStatus {
    return this.#status;
  }

  onStatus(handler: (status: EngineStatus) => void): Unsubscribe {
    return this.#statusListeners.add(handler);
  }

  async setExpectedVotes(votes: number): Promise<void> {
    await this.#call({ call: 'expected', votes });
  }

  async reload(): Promise<ReloadReport> {
    const report = await this.#call({ call: 'reload' });
    if (report === null) throw new Error("the cluster engine's response contained no report");
    return report;
  }

  async close(): Promise<void> {
    this.#closed = true;
    clearTimeout(this.#retry ?? undefined);
    const socket = this.#socket;
    this.#socket = null;
    if (socket === null) return;
    await new Promise<void>((resolve) => socket.end(resolve));
    socket.destroy();
  }

  // --- the connection ---

  #connect(): void {
    const socket = connect(this.#layout.engineSocket);
    const reader = new FrameReader();
    let reason = 'the cluster engine is not running on this node';
    socket.once('connect', () => {
      reason = 'the cluster engine on this node has exited';
      this.#socket = socket;
    });
    socket.on('data', (chunk: Buffer) => {
      try {
        // Each release sends these events; another protocol fails in FrameReader.
        for (const value of reader.read(chunk)) this.#take(value as EngineEvent);
      } catch (error) {
        if (!(error instanceof NotFrames)) throw error;
        socket.destroy();
      }
    });
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EACCES')
        reason = `permission denied for ${this.#layout.engineSocket}: root privileges are required`;
    });
    const watch = this.#watch(socket, () => (reason = 'the cluster engine on this node is hung'));
    socket.on('close', () => {
      clearInterval(watch);
      this.#lost(socket, reason);
    });
  }

  /** Ends the connection when the engine hangs. Counts intervals, not time, because this process may have been paused. */
  #watch(socket: Socket, hangs: () => void): NodeJS.Timeout {
    let silent = 0;
    socket.on('data', () => (silent = 0));
    return setInterval(() => {
      silent += 1;
      if (silent <= SILENT_INTERVALS) return;
      hangs();
      socket.destroy();
    }, ALIVE_INTERVAL);
  }

  #lost(socket: Socket, reason: string): void {
    const wasConnected = this.#socket === socket;
    if (wasConnected) this.#socket = null;
    for (const waiting of this.#waiting.values()) waiting.reject(new EngineDown(reason));
    this.#waiting.clear();
    if (this.#closed) return;
    this.#reason = reason;
    if (wasConnected || this.#status.state.kind !== 'down' || this.#status.state.reason !== reason) {
      this.#status = downStatus(this.#layout, this.#reason);
      this.#statusListeners.call(this.#status);
    }
    this.#retry = setTimeout(() => this.#connect(), RETRY_MS);
  }

  #take(event: EngineEvent): void {
    switch (event.kind) {
      case 'status':
        this.#status = event.status;
        return this.#statusListeners.call(event.status);
      case 'alive':
      case 'packets':
        return;
      case 'answer': {
        const waiting = this.#waiting.get(event.id);
        this.#waiting.delete(event.id);
        if (event.error === null) waiting?.resolve(event.report);
        else waiting?.reject(new Error(event.error));
      }
    }
  }

  #call(call: EngineCall): Promise<ReloadReport | null> {
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise((resolve, reject) => {
      if (this.#socket === null) return reject(new EngineDown(this.#reason));
      const timer = setTimeout(() => {
        this.#waiting.delete(id);
        reject(new EngineDown('the cluster engine is not responding'));
      }, CALL_TIMEOUT_MS);
      const done = (then: () => void): void => {
        clearTimeout(timer);
        then();
      };
      this.#waiting.set(id, {
        resolve: (report) => done(() => resolve(report)),
        reject: (error) => done(() => reject(error)),
      });
      this.#socket.write(frameOf({ ...call, id }));
    });
  }
}
