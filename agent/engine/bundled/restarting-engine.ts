/**
 * The bundled engine in this process, for pmxcfs: a write would otherwise go through another process several times. Starts it
 * again whenever that fails. Groups outlive a restart.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import pLimit from 'p-limit';
import type { LinkReading } from '../../core/health/link-history/reading.ts';
import type { EventSeverity } from '../../os/event-log.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { messageOf } from '../../core/result.ts';
import type { NodeId, RingId } from '../../core/totem/ids.ts';
import {
  EngineDown,
  MAX_PAYLOAD_SIZE,
  MAX_DIRECT,
  type GroupEngine,
  type EngineStatus,
  type Group,
  type ReloadReport,
  type Unsubscribe,
  type Delivery,
  type View,
} from '../../core/engine/engine.ts';
import { Listeners } from '../listeners.ts';
import { readBackBundled } from '../../core/engine/read-back.ts';
import { downStatus } from './down-status.ts';
import { DATA, groupMessage } from './group-messages.ts';
import type { EngineCore, BundledEngine } from './bundled-engine.ts';
import type { GroupUser } from './group-users.ts';

const FIRST_DELAY_MS = 250;
const MAX_DELAY_MS = 15_000;
/** Bytes that wait for the ring, above which senders are told to wait. */
const MAX_WAITING = 4 * 1024 * 1024;
const POLL_MS = 5;

export interface RestartingEngineState {
  readonly state: 'running' | 'stopped' | 'failed';
  readonly restarts: number;
  /** Why the engine does not run; null while it runs. */
  readonly reason: string | null;
}

export interface RestartingEnginePorts {
  readonly layout: NodeLayout;
  /** Resolves to the reason if this node must not be in a ring. */
  open(): Promise<BundledEngine | string>;
  log(severity: EventSeverity, message: string): void;
}

export class RestartingEngine implements GroupEngine {
  readonly #ports: RestartingEnginePorts;
  readonly #listeners = new Listeners<EngineStatus>();
  readonly #groups = new Map<string, JoinedGroup>();
  #running: BundledEngine | null = null;
  /** Starts and stops follow each other. */
  readonly #changes = pLimit(1);
  #wanted = false;
  /** True from a failed start until a start succeeds. `pvecm status` therefore shows the error also while the next start runs. */
  #hasFailed = false;
  #reason = 'the cluster engine has not been started yet';
  #restarts = 0;
  #delayMs = FIRST_DELAY_MS;
  #retry: NodeJS.Timeout | null = null;

  constructor(ports: RestartingEnginePorts) {
    this.#ports = ports;
  }

  /** Resolves after the first attempt. */
  start(): Promise<void> {
    this.#wanted = true;
    this.#delayMs = FIRST_DELAY_MS;
    return this.#change(() => this.#begin());
  }

  /** Leaves the ring. */
  stop(): Promise<void> {
    this.#wanted = false;
    this.#hasFailed = false;
    return this.#change(() => this.#end());
  }

  restart(): Promise<void> {
    this.#wanted = true;
    return this.#change(async () => {
      await this.#end();
      await this.#begin();
    });
  }

  state(): RestartingEngineState {
    const state = !this.#wanted ? 'stopped' : this.#hasFailed ? 'failed' : 'running';
    return { state, restarts: this.#restarts, reason: state === 'running' ? null : this.#reason };
  }

  #change(change: () => Promise<void>): Promise<void> {
    clearTimeout(this.#retry ?? undefined);
    this.#retry = null;
    return this.#changes(change);
  }

  async #begin(): Promise<void> {
    if (!this.#wanted || this.#running !== null) return;
    try {
      const engine = await this.#ports.open();
      if (typeof engine === 'string') {
        this.#wanted = false;
        return this.#isDown(engine);
      }
      this.#running = engine;
      this.#hasFailed = false;
      engine.onStatus((status) => this.#listeners.call(status));
      this.#listeners.call(engine.core.status());
      for (const group of this.#groups.values()) this.#enter(engine.core, group);
    } catch (error) {
      this.#hasFailed = this.#running === null;
      this.#isDown(messageOf(error));
      this.#ports.log(
        'error',
        `the cluster engine did not start: ${this.#reason}; retrying in ${this.#delayMs / 1000} s`,
      );
      if (!this.#wanted) return;
      this.#retry = setTimeout(() => {
        this.#restarts += 1;
        void this.#change(() => this.#begin());
      }, this.#delayMs);
      this.#delayMs = Math.min(this.#delayMs * 2, MAX_DELAY_MS);
    }
  }

  async #end(): Promise<void> {
    const engine = this.#running;
    if (engine === null) return;
    this.#running = null;
    await engine.stop();
    this.#ports.log('notice', 'this node has left the membership');
    for (const group of this.#groups.values()) group.connection(false);
    this.#isDown('the engine was stopped on request');
  }

  #isDown(reason: string): void {
    this.#reason = reason;
    this.#listeners.call(this.status());
  }

  // --- for the users ---

  status(): EngineStatus {
    return this.#running?.core.status() ?? downStatus(this.#ports.layout, this.#reason);
  }
  onStatus(handler: (status: EngineStatus) => void): Unsubscribe {
    return this.#listeners.add(handler);
  }

  group(name: string): Promise<Group> {
    if (this.#groups.has(name)) return Promise.reject(new Error(`this process is already in the group ${name}`));
    const group: JoinedGroup = new JoinedGroup(name, {
      send: (payload) => this.#send(name, payload),
      direct: (to, payload) => {
        if (payload.length > MAX_DIRECT) throw new RangeError(`a direct message is limited to ${MAX_DIRECT} bytes`);
        this.#running?.core.direct(to, groupMessage(DATA, name, payload));
      },
      leave: () => {
        this.#groups.delete(name);
        this.#running?.core.leave(name);
        return Promise.resolve();
      },
    });
    this.#groups.set(name, group);
    if (this.#running !== null) this.#enter(this.#running.core, group);
    return Promise.resolve(group);
  }

  together(work: () => void): void {
    if (this.#running === null) work();
    else this.#running.core.together(work);
  }

  awaits(members: readonly NodeId[]): void {
    this.#running?.core.awaits(members);
  }

  #enter(core: EngineCore, group: JoinedGroup): void {
    core.join(group.name, group);
    group.connection(true);
  }

  #send(group: string, payload: Uint8Array): Promise<void> {
    if (payload.length > MAX_PAYLOAD_SIZE)
      return Promise.reject(new RangeError(`a group message is limited to ${MAX_PAYLOAD_SIZE} bytes`));
    const core = this.#running?.core;
    if (core === undefined) return Promise.reject(new EngineDown(this.#reason));
    core.multicast(groupMessage(DATA, group, payload));
    return core.waiting() < MAX_WAITING ? TAKEN : this.#room(core);
  }
  async #room(core: EngineCore): Promise<void> {
    while (core.waiting() >= MAX_WAITING && this.#running?.core === core) await sleep(POLL_MS);
  }

  #core(): EngineCore {
    if (this.#running === null) throw new EngineDown(this.#reason);
    return this.#running.core;
  }
  async setExpectedVotes(votes: number): Promise<void> {
    this.#core().setExpectedVotes(votes);
  }
  async reload(): Promise<ReloadReport> {
    return this.#core().reload();
  }
  readBack(text: string): Promise<readonly string[]> {
    return Promise.resolve(readBackBundled(text, this.status()));
  }
  readLinks(): LinkReading | null {
    return this.#running?.readLinks() ?? null;
  }
  treeInSync(ring: RingId): void {
    this.#running?.core.treeInSync(ring);
  }
  close(): Promise<void> {
    return this.stop();
  }
}

const TAKEN = Promise.resolve();

interface GroupPort {
  send(payload: Uint8Array): Promise<void>;
  direct(to: NodeId, payload: Uint8Array): void;
  leave(): Promise<void>;
}

/** A process group of the bundled engine, for the code that sends and receives in it. It can still be used after the engine was restarted. */
class JoinedGroup implements Group, GroupUser {
  readonly name: string;
  readonly #port: GroupPort;
  readonly #deliveries = new Listeners<Delivery>();
  readonly #views = new Listeners<View>();
  readonly #connections = new Listeners<boolean>();
  /** Events from before the first listener: a node that is alone is in the group at once. */
  #early: (() => void)[] | null = [];

  constructor(name: string, port: GroupPort) {
    this.name = name;
    this.#port = port;
  }
  multicast(payload: Uint8Array): Promise<void> {
    return this.#port.send(payload);
  }
  direct(to: NodeId, payload: Uint8Array): void {
    this.#port.direct(to, payload);
  }
  onDeliver(handler: (message: Delivery) => void): Unsubscribe {
    return this.#deliveries.add(handler);
  }
  onView(handler: (view: View) => void): Unsubscribe {
    // In a microtask, so that the caller can add its other handlers first.
    queueMicrotask(() => {
      const early = this.#early ?? [];
      this.#early = null;
      for (const event of early) event();
    });
    return this.#views.add(handler);
  }
  onConnection(handler: (connected: boolean) => void): Unsubscribe {
    return this.#connections.add(handler);
  }
  leave(): Promise<void> {
    return this.#port.leave();
  }

  deliver(message: Delivery): void {
    if (this.#early !== null) this.#early.push(() => this.#deliveries.call(message));
    else this.#deliveries.call(message);
  }
  view(view: View): void {
    if (this.#early !== null) this.#early.push(() => this.#views.call(view));
    else this.#views.call(view);
  }
  connection(connected: boolean): void {
    this.#connections.call(connected);
  }
}
