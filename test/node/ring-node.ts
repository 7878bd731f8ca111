/** A node of a ring whose program records what its group delivers. */
import type { Delivery, Engine, EngineStatus, ReloadReport, View } from '../../agent/core/engine/engine.ts';
import { openEngine } from '../../agent/engine/open-engine.ts';
import { downStatus } from '../../agent/engine/bundled/down-status.ts';
import type { Answer } from './engine-requests.ts';
import { EngineProcess, type EngineOptions, type EngineHost } from './engine-process.ts';
import type { Host } from './namespaces.ts';
import { History } from './ring-history.ts';
import type { MemberRequest, MemberTold, Said } from './ring-member.ts';

export class RingNode<P extends EngineHost = Host> extends EngineProcess<MemberRequest, P> {
  /** The deliveries since the program last connected to the engine. */
  history: History;
  readonly views: View[] = [];
  /** How each line of the history was delivered. */
  readonly places = new Map<string, Delivery['place']>();
  readonly directs: string[] = [];
  unreached: readonly number[] = [];
  /** True for each connection of the program to the engine, and false for each loss. */
  readonly connections: boolean[] = [];
  #told: EngineStatus;
  /** A client of the bundled engine. This process cannot reach a Corosync, which runs in its own mounts. */
  #client: Engine | null = null;

  constructor(host: P, options: EngineOptions) {
    super(host, options);
    this.history = new History(host.number);
    this.#told = downStatus(this.layout, 'it was not started yet');
  }

  /** The status that another process of the node would get. */
  get status(): EngineStatus {
    return this.options.engine === 'totem' ? this.client.status() : this.#told;
  }
  get client(): Engine {
    this.#client ??= openEngine('totem', this.layout);
    return this.#client;
  }

  /** Starts the engine, or restarts it. Its program joins the group by itself. */
  override start(): void {
    if (this.options.engine === 'totem' && this.process !== null) {
      void this.ask({ do: 'engine', verb: 'start' });
      return;
    }
    super.start();
    if (this.options.engine === 'totem') this.history = new History(this.number);
    else if (this.user === null) this.use();
  }

  /** Stops the engine in the orderly way. Its program goes on. */
  async stop(): Promise<void> {
    if (this.options.engine === 'totem') await this.ask({ do: 'engine', verb: 'stop' });
    else await this.end('SIGTERM');
  }

  async say(sizes: readonly number[], how: 'one-by-one' | 'at-once' = 'one-by-one'): Promise<Said> {
    return (await this.ask({ do: 'say', sizes, how })) as Said; // the program is of the same version
  }
  async reload(): Promise<ReloadReport> {
    return (await this.ask({ do: 'reload' })) as ReloadReport; // the program is of the same version
  }

  /** Begins a new history. Call it only while nothing is sent. */
  forget(): void {
    const last = this.views.at(-1);
    this.history = new History(this.number);
    if (last !== undefined) this.history.view(last);
  }

  /** A short description for the message of a failed test. */
  seen(): string {
    const { state, ringId } = this.status;
    const view = this.views.at(-1);
    const words = state.kind === 'down' ? ` (${state.reason}; ${this.lastLines.join('; ')})` : '';
    return `${this.number} is ${state.kind}, ring ${ringId?.representative}.${ringId?.sequence}: ${membersOf(this.status).join()}, view ${view?.ringId.sequence}: ${view?.members.join()}${words}`;
  }

  override async close(): Promise<void> {
    await this.#client?.close();
    this.#client = null;
    await super.close();
  }

  protected override take(told: Answer | MemberTold): void {
    switch (told.kind) {
      case 'status':
        this.#told = told.status;
        return;
      case 'view':
        this.views.push(told.view);
        return this.history.view(told.view);
      case 'heard':
        this.places.set(told.line, told.place);
        return this.history.heard(told.line);
      case 'direct':
        return void this.directs.push(told.text);
      case 'unreached':
        this.unreached = told.members;
        return;
      case 'connection':
        this.connections.push(told.connected);
        if (!told.connected) this.history = new History(this.number);
        return;
      default:
        super.take(told);
    }
  }
}

export const membersOf = (status: EngineStatus): number[] =>
  status.members.filter((member) => member.state === 'member').map((member) => member.nodeId);
