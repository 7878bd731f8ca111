/** A CPG group with its own connection. Its events are held back until the quorum of their ring is known. */
import { watchDescriptor, type DescriptorWatch } from '../../os/poll-loop.ts';
import { nodeId, sameRing, type NodeId, type RingId } from '../../core/totem/ids.ts';
import {
  EngineDown,
  MAX_PAYLOAD_SIZE,
  type Delivery,
  type Group,
  type Unsubscribe,
  type View,
} from '../../core/engine/engine.ts';
import { Listeners } from '../listeners.ts';
import { CS, type Opened } from './corosync-calls.ts';
import type { DirectEvents, DirectMessages } from './direct-messages.ts';
import { Assembly, Outbox } from './outbox.ts';
import type { Corosync } from './libraries.ts';
import { CPG_REASON, type CpgEvents, type CpgProcess } from './library-cpg.ts';

/** Milliseconds after which events are passed on even if the quorum of their ring is not known. */
const SETTLE_MS = 1500;
/** Milliseconds between attempts to join: cpg_join fails while a ring is formed, and there is no event for its end. */
const JOIN_AGAIN_MS = 50;

const GONE = 'the connection to Corosync was lost';

type GroupEvent =
  | { readonly kind: 'deliver'; readonly sender: NodeId; readonly payload: Uint8Array }
  | { readonly kind: 'view'; readonly view: View };

interface GroupPorts {
  /** The ring whose quorum is known. */
  settledRing(): RingId | null;
  /** Calls `ringEnded` of every group if Corosync has announced that by now. */
  readRingEnds(): void;
  /** Null for a group without direct messages, and while this node's id is not known. */
  openDirect(events: DirectEvents): DirectMessages | null;
  /** Makes the engine call `step` soon. */
  wake(): void;
  /** The group was left. */
  forget(): void;
}

export class CpgGroup implements Group {
  readonly name: string;
  readonly #ports: GroupPorts;
  readonly #deliveries = new Listeners<Delivery>();
  readonly #views = new Listeners<View>();
  readonly #connections = new Listeners<boolean>();
  readonly #unreached = new Listeners<readonly NodeId[]>();
  readonly #outbox: Outbox;
  readonly #assembly = new Assembly();
  #connection: Opened | null = null;
  #watch: DescriptorWatch | null = null;
  #direct: DirectMessages | null = null;
  #corosync: Corosync | null = null;
  #largest = 0;
  #joined = false;
  #members: readonly NodeId[] = [];
  #ring: RingId | null = null;
  /** Nodes that joined and left since the last view. */
  #came = new Set<NodeId>();
  #went = new Set<NodeId>();
  #heldSince = 0;
  #held: GroupEvent[] = [];
  /** Messages may follow a gap from now until the next view. */
  #hasRingEnded = false;
  #left = false;

  constructor(name: string, ports: GroupPorts) {
    this.name = name;
    this.#ports = ports;
    this.#outbox = new Outbox(
      ([kind, bytes]) => {
        const { handle } = this.#connection ?? { handle: null };
        return handle === null ? CS.library : (this.#corosync?.cpg.mcast(handle, kind, bytes) ?? CS.library);
      },
      () => this.#largest,
    );
  }

  /** Milliseconds until `step` must be called even without an event; null for never. */
  get dueIn(): number | null {
    if (!this.#joined) return this.#left ? null : JOIN_AGAIN_MS;
    return this.#held.length === 0 ? null : Math.max(0, this.#heldSince + SETTLE_MS - performance.now());
  }

  onDeliver(handler: (message: Delivery) => void): Unsubscribe {
    return this.#deliveries.add(handler);
  }
  onView(handler: (view: View) => void): Unsubscribe {
    return this.#views.add(handler);
  }
  onConnection(handler: (connected: boolean) => void): Unsubscribe {
    return this.#connections.add(handler);
  }

  multicast(payload: Uint8Array): Promise<void> {
    if (!this.#joined) return Promise.reject(new EngineDown(GONE));
    if (payload.length > MAX_PAYLOAD_SIZE)
      return Promise.reject(new RangeError(`a group message is limited to ${MAX_PAYLOAD_SIZE} bytes`));
    return this.#outbox.put(payload);
  }

  direct(to: NodeId, payload: Uint8Array): void {
    this.#direct?.send(to, payload);
  }
  onUnreached(handler: (members: readonly NodeId[]) => void): Unsubscribe {
    return this.#unreached.add(handler);
  }

  /** Corosync has reloaded its files. A new key comes without a new version of corosync.conf. */
  reconfigured(): void {
    this.#direct?.configure();
  }

  /** Marks some messages too many: those that were delivered before, and are not passed on yet. That only delays their acks. */
  ringEnded(): void {
    this.#hasRingEnded = true;
  }

  leave(): Promise<void> {
    this.#left = true;
    this.#ports.forget();
    if (this.#connection !== null && this.#joined) this.#corosync?.cpg.leave(this.#connection.handle, this.name);
    this.#drop('this process has left the group');
    this.#ports.wake();
    return Promise.resolve();
  }

  /** Connects and joins, where that has not been done. */
  enter(corosync: Corosync): void {
    if (this.#left) return;
    this.#corosync = corosync;
    if (this.#connection === null) {
      const opened = corosync.cpg.open(this.#events());
      if ('error' in opened) return;
      this.#connection = opened;
      this.#largest = corosync.cpg.largest(opened.handle);
    }
    if (this.#joined) return;
    const code = corosync.cpg.join(this.#connection.handle, this.name);
    if (code === CS.tryAgain) return;
    if (code !== CS.ok) return this.#drop(GONE);
    this.#joined = true;
    // The engine's poll runs in another thread, which would cost each message two more wakeups.
    this.#watch = watchDescriptor(this.#connection.fd, () => {
      this.step(corosync);
      if (this.dueIn !== null) this.#ports.wake();
    });
    this.#connections.call(true);
  }

  /** Joins if necessary, and handles the events that have arrived. */
  step(corosync: Corosync): void {
    this.enter(corosync);
    if (this.#connection === null || !this.#joined) return;
    const code = corosync.cpg.dispatch(this.#connection.handle);
    if (this.#held.length > 0) {
      // After the messages were read, and before they are passed on: the end of their ring would have been announced by now.
      this.#ports.readRingEnds();
      if (this.#isSettled() || performance.now() - this.#heldSince >= SETTLE_MS) this.#release();
    }
    if (code !== CS.ok && code !== CS.tryAgain) this.lost();
  }

  /** The quorum of a ring is known now: passes on the events that waited for it. */
  settled(): void {
    if (this.#isSettled()) this.#release();
  }

  #isSettled(): boolean {
    const settled = this.#ports.settledRing();
    return this.#ring === null || (settled !== null && sameRing(settled, this.#ring));
  }

  lost(): void {
    const was = this.#joined;
    this.#drop(GONE);
    if (was) this.#connections.call(false);
  }

  #drop(reason: string): void {
    this.#watch?.close();
    this.#watch = null;
    this.#direct?.close();
    this.#direct = null;
    this.#connection?.close();
    this.#connection = null;
    this.#joined = false;
    this.#members = [];
    this.#ring = null;
    this.#came.clear();
    this.#went.clear();
    this.#held = [];
    this.#assembly.view();
    this.#outbox.fail(reason);
  }

  #events(): CpgEvents {
    return {
      deliver: (sender, bytes, pid) => this.#deliver(nodeId(sender), bytes, pid),
      confchg: (members, left, joined) => this.#changed(members, left, joined),
      ring: (representative, sequence) => {
        const ring = { representative: nodeId(representative), sequence };
        if (this.#ring !== null && sameRing(ring, this.#ring) && this.#came.size + this.#went.size === 0) return;
        this.#ring = ring;
        // A new ring is a new view, even if the group has not changed.
        this.#view();
      },
    };
  }

  #deliver(sender: NodeId, bytes: Uint8Array, pid: number): void {
    const payload = this.#assembly.take(sender, bytes);
    if (payload === null) return;
    if (pid === process.pid) this.#outbox.returned(payload);
    this.#push({ kind: 'deliver', sender, payload });
  }

  #changed(members: readonly CpgProcess[], left: readonly CpgProcess[], joined: readonly CpgProcess[]): void {
    const here = new Set(members.map(({ nodeid }) => nodeId(nodeid)));
    for (const { nodeid } of left) {
      const node = nodeId(nodeid);
      // The node has another process in the group.
      if (here.has(node) && !joined.some((one) => one.nodeid === nodeid)) continue;
      this.#came.delete(node);
      this.#went.add(node);
    }
    for (const { nodeid } of joined) this.#came.add(nodeId(nodeid));
    this.#members = [...here].sort((a, b) => a - b);
    // When nodes come or go there is a new ring, which CPG reports right after the lists of all groups (exec/cpg.c,
    // cpg_sync_activate). Wait for it, so that all members get one view with the id of the new ring.
    const newRing = [...left, ...joined].some(
      ({ reason }) => reason === CPG_REASON.nodeDown || reason === CPG_REASON.nodeUp,
    );
    if (!newRing) this.#view();
  }

  #view(): void {
    // There is no view before the first ring is known, or while this node is not in the group.
    if (this.#ring === null || this.#members.length === 0) return;
    const ascending = (nodes: ReadonlySet<NodeId>): NodeId[] => [...nodes].sort((a, b) => a - b);
    const joined = ascending(this.#came);
    const left = ascending(this.#went);
    this.#came.clear();
    this.#went.clear();
    this.#assembly.view();
    this.#push({ kind: 'view', view: { ringId: this.#ring, members: this.#members, joined, left } });
    this.#outbox.view();
  }

  #push(event: GroupEvent): void {
    if (this.#held.length === 0) this.#heldSince = performance.now();
    this.#held.push(event);
  }

  #release(): void {
    // A listener may leave the group, which empties the list.
    for (let event = this.#held.shift(); event !== undefined; event = this.#held.shift()) this.#tell(event);
  }

  #tell(event: GroupEvent): void {
    if (event.kind === 'deliver') {
      const { sender, payload } = event;
      return this.#deliveries.call({ sender, payload, place: this.#hasRingEnded ? 'remainder' : 'ordered' });
    }
    // The ring of this view may have ended too. Then no answer of this node to the view is delivered in it, and no epoch begins.
    this.#hasRingEnded = false;
    this.#direct ??= this.#ports.openDirect({
      received: (sender, payload) => this.#deliveries.call({ sender, payload, place: 'direct' }),
      unreached: (members) => this.#unreached.call(members),
    });
    if (this.#direct === null) this.#unreached.call(event.view.members);
    else this.#direct.view(event.view);
    this.#views.call(event.view);
  }
}
