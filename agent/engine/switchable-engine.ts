/**
 * An engine that can be replaced by the other one while its process runs on. To its groups this looks like an engine that
 * was lost and is back.
 */
import type { EngineKind } from '../core/conf/engines.ts';
import {
  EngineDown,
  type Delivery,
  type EngineStatus,
  type Group,
  type GroupEngine,
  type GroupOptions,
  type ReloadReport,
  type Unsubscribe,
  type View,
} from '../core/engine/engine.ts';
import type { LinkReading } from '../core/health/link-history/reading.ts';
import type { NodeId, RingId } from '../core/totem/ids.ts';
import type { StartupSettings } from '../core/engine/startup-settings.ts';
import { Listeners } from './listeners.ts';

export class SwitchableEngine implements GroupEngine {
  readonly #open: (kind: EngineKind) => GroupEngine;
  readonly #listeners = new Listeners<EngineStatus>();
  readonly #groups = new Map<string, ChosenGroup>();
  #kind: EngineKind;
  #engine: GroupEngine;
  #off: Unsubscribe;

  constructor(open: (kind: EngineKind) => GroupEngine, kind: EngineKind) {
    this.#open = open;
    this.#kind = kind;
    this.#engine = open(kind);
    this.#off = this.#engine.onStatus((status) => this.#listeners.call(status));
  }

  /** Closes the present engine and opens the other one. Does nothing when it is in use already. */
  async switchTo(kind: EngineKind): Promise<void> {
    if (kind === this.#kind) return;
    for (const group of this.#groups.values()) group.detach();
    this.#off();
    await this.#engine.close();
    this.#kind = kind;
    this.#engine = this.#open(kind);
    this.#off = this.#engine.onStatus((status) => this.#listeners.call(status));
    this.#listeners.call(this.#engine.status());
    for (const group of this.#groups.values()) group.attach(await this.#engine.group(group.name, group.options));
  }

  status(): EngineStatus {
    return this.#engine.status();
  }

  async group(name: string, options: GroupOptions = {}): Promise<Group> {
    const group = new ChosenGroup(name, options, () => this.#groups.delete(name));
    group.attach(await this.#engine.group(name, options));
    this.#groups.set(name, group);
    return group;
  }

  together(work: () => void): void {
    if (this.#engine.together === undefined) work();
    else this.#engine.together(work);
  }
  awaits(members: readonly NodeId[]): void {
    this.#engine.awaits?.(members);
  }
  setExpectedVotes(votes: number): Promise<void> {
    return this.#engine.setExpectedVotes(votes);
  }
  reload(): Promise<ReloadReport> {
    return this.#engine.reload();
  }
  readBack(text: string): Promise<readonly string[]> {
    return this.#engine.readBack(text);
  }

  async listUnreadKeys(text: string): Promise<string[]> {
    return (await this.#engine.listUnreadKeys?.(text)) ?? [];
  }
  readLinks(): LinkReading | null {
    return this.#engine.readLinks?.() ?? null;
  }
  startupSettings(): StartupSettings | null {
    return this.#engine.startupSettings?.() ?? null;
  }
  treeInSync(ring: RingId): void {
    this.#engine.treeInSync(ring);
  }
  onStatus(handler: (status: EngineStatus) => void): Unsubscribe {
    return this.#listeners.add(handler);
  }

  async close(): Promise<void> {
    this.#off();
    await this.#engine.close();
  }
}

class ChosenGroup implements Group {
  readonly name: string;
  readonly options: GroupOptions;
  readonly #forget: () => void;
  readonly #deliveries = new Listeners<Delivery>();
  readonly #views = new Listeners<View>();
  readonly #connections = new Listeners<boolean>();
  readonly #unreached = new Listeners<readonly NodeId[]>();
  #group: Group | null = null;
  #offs: Unsubscribe[] = [];
  #watched = false;

  constructor(name: string, options: GroupOptions, forget: () => void) {
    this.name = name;
    this.options = options;
    this.#forget = forget;
  }

  attach(group: Group): void {
    this.#group = group;
    if (this.#watched) this.#watch(group);
  }

  detach(): void {
    const had = this.#group !== null;
    this.#group = null;
    for (const off of this.#offs.splice(0)) off();
    if (had) this.#connections.call(false);
  }

  multicast(payload: Uint8Array): Promise<void> {
    return (
      this.#group?.multicast(payload) ?? Promise.reject(new EngineDown('this node is switching its cluster engine'))
    );
  }
  direct(to: NodeId, payload: Uint8Array): void {
    this.#group?.direct(to, payload);
  }
  onUnreached(handler: (members: readonly NodeId[]) => void): Unsubscribe {
    return this.#unreached.add(handler);
  }
  onDeliver(handler: (message: Delivery) => void): Unsubscribe {
    return this.#deliveries.add(handler);
  }
  /** An engine keeps its first events until `onView` is called, so the group is not watched before. */
  onView(handler: (view: View) => void): Unsubscribe {
    const off = this.#views.add(handler);
    if (!this.#watched && this.#group !== null) this.#watch(this.#group);
    this.#watched = true;
    return off;
  }
  onConnection(handler: (connected: boolean) => void): Unsubscribe {
    return this.#connections.add(handler);
  }
  async leave(): Promise<void> {
    this.#forget();
    await this.#group?.leave();
  }

  #watch(group: Group): void {
    this.#offs = [
      group.onDeliver((message) => this.#deliveries.call(message)),
      group.onConnection((connected) => this.#connections.call(connected)),
      group.onUnreached?.((members) => this.#unreached.call(members)) ?? (() => undefined),
      group.onView((view) => this.#views.call(view)),
    ];
  }
}
