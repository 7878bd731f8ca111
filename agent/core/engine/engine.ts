/**
 * The interface of the two engines: the bundled Totem ring (engine/bundled) and the distribution's Corosync
 * (engine/corosync).
 */
import type { LinkReading } from '../health/link-history/reading.ts';
import type { EngineStatus, MemberStatus } from '../health/observation/engine-status.ts';
import type { NodeId, RingId } from '../totem/ids.ts';
import type { StartupSettings } from './startup-settings.ts';

export type * from '../health/observation/engine-status.ts';

export type Unsubscribe = () => void;

export interface ReloadReport {
  readonly configVersion: number;
  /** Sentences: what is in effect now. */
  readonly live: readonly string[];
  /** Sentences: what waits for a restart of the engine. */
  readonly needsRestart: readonly string[];
}

export interface View {
  readonly ringId: RingId;
  /** Members in ascending node id. */
  readonly members: readonly NodeId[];
  readonly joined: readonly NodeId[];
  readonly left: readonly NodeId[];
}

export interface Delivery {
  readonly sender: NodeId;
  readonly payload: Uint8Array;
  readonly place: DeliveryKind;
}

/**
 * `ordered`: in the common order. `remainder`: in that order too, but the ring has ended, and members that do not go on together
 * with this node may never get the message. `direct`: sent to this node alone.
 */
export type DeliveryKind = 'ordered' | 'remainder' | 'direct';

/**
 * A closed process group, after corosync's CPG: messages reach every member, the sender too, in one
 * total order, and views are delivered in that same order.
 */
export interface Group {
  readonly name: string;
  /**
   * Queues one message of up to MAX_PAYLOAD_SIZE bytes. Resolves when it is queued (not delivered); waits while the engine's window is
   * full. Rejects with EngineDown when the engine is gone.
   */
  multicast(payload: Uint8Array): Promise<void>;
  /** Sends up to MAX_DIRECT bytes to one member, outside of the common order. They may be lost. */
  direct(to: NodeId, payload: Uint8Array): void;
  /**
   * Names the members that `direct` does not reach: before each view, and when they change. Only the group that is opened `withDirect`
   * reaches any on Corosync. The bundled engine reaches all, and lacks this method.
   */
  onUnreached?(handler: (members: readonly NodeId[]) => void): Unsubscribe;
  onDeliver(handler: (message: Delivery) => void): Unsubscribe;
  onView(handler: (view: View) => void): Unsubscribe;
  /** The engine was lost (`false`) or is back (`true`). After `true` a fresh view follows. */
  onConnection(handler: (connected: boolean) => void): Unsubscribe;
  leave(): Promise<void>;
}

/** Bytes of the largest message of a group. */
export const MAX_PAYLOAD_SIZE = 1024 * 1024 + 64 * 1024;
/** Bytes of the largest direct message: it fits into one packet of every network. */
export const MAX_DIRECT = 512;

/** Each process of the node may make these calls to its engine. */
export interface Engine {
  /** Last known status; never blocks. */
  status(): EngineStatus;
  /** votequorum's `expected`: rejects values below 1 or above what the nodelist allows. */
  setExpectedVotes(votes: number): Promise<void>;
  /** Reads /etc/corosync/corosync.conf anew. Rejects with the reason when the file is refused. */
  reload(): Promise<ReloadReport>;
  /** Calls the handler after every change of quorum, links or membership. */
  onStatus(handler: (status: EngineStatus) => void): Unsubscribe;
  close(): Promise<void>;
}

export interface GroupOptions {
  /** The group sends direct messages. On Corosync one group of a node may ask for that. */
  readonly withDirect?: boolean;
}

/** The engine for pmxcfs, which replicates the tree through its groups. */
export interface GroupEngine extends Engine {
  group(name: string, options?: GroupOptions): Promise<Group>;
  /** Runs `work`, and sends the messages that it multicasts in as few packets as possible. Corosync sends each one at once. */
  together?(work: () => void): void;
  /** The writes of this node wait for these members. In a long row of messages, the others may get theirs some milliseconds later. */
  awaits?(members: readonly NodeId[]): void;
  /**
   * Compares the running configuration with this text, because Corosync reports "done" also for changes that it ignores
   * (measured). Returns a sentence for each difference.
   */
  readBack(text: string): Promise<readonly string[]>;
  /** The keys of the file that have another value in the engine. Only Corosync tells. */
  listUnreadKeys?(text: string): Promise<string[]>;
  /** The counters of the links; null while the engine is down. It has one caller, because each call begins a new peak. */
  readLinks?(): LinkReading | null;
  /** Settings that the running Corosync keeps until it restarts. Null while it does not run; the bundled engine has none. */
  startupSettings?(): StartupSettings | null;
  /**
   * Tells the engine that this node has the latest writes of this ring on its disk, and that enough other nodes have them too. The
   * bundled engine gives quorum only to nodes with the latest writes (quorum/succession.ts), and so does its QDevice.
   */
  treeInSync(ring: RingId): void;
}

/** The engine cannot be reached: not started, crashed or stopped. */
export class EngineDown extends Error {
  override readonly name = 'EngineDown';
}

export const nameOfMember = ({ name, nodeId }: MemberStatus): string => name ?? `node ${nodeId}`;
