/**
 * From this node's disk to the majority. Each member tells the others up to which index it has the epoch's operations on
 * stable storage; a write is answered when members with a majority of the votes have it. The member that waits for such an
 * ack gets it directly, where a path works: a multicast waits for the token, and wakes every node. A little later the writer multicasts
 * its own ack, and says that it has its answers. The other members multicast theirs only when it does not.
 */
import type { NodeId } from '../totem/ids.ts';
import type { Version } from '../tree/types.ts';
import type { AckMessage } from './messages.ts';
import type { Quorum } from './types.ts';

// --- this node's disk ---

/** The action that follows when a record is on stable storage. */
export type WhenStored =
  | { readonly kind: 'promise'; readonly tag: string; readonly round: number; readonly epoch: number }
  | { readonly kind: 'ack'; readonly version: Version }
  /** In local mode. */
  | { readonly kind: 'answer'; readonly id: number }
  | { readonly kind: 'nothing' };

/** Records that were handed to the store and are not on stable storage yet. */
export class PendingStores {
  private pending: { readonly ticket: number; readonly then: WhenStored }[] = [];
  private lastTicket = 0;

  /** Returns the record's ticket. */
  add(then: WhenStored): number {
    this.lastTicket += 1;
    this.pending.push({ ticket: this.lastTicket, then });
    return this.lastTicket;
  }

  /** Every record up to this ticket is stored. Returns what waited for them, in order. */
  stored(ticket: number): WhenStored[] {
    const first = this.pending.findIndex((each) => each.ticket > ticket);
    const done = this.pending.splice(0, first === -1 ? this.pending.length : first);
    return done.map((each) => each.then);
  }
}

// --- the majority ---

/**
 * Votes are enough when they make quorum and are more than half of the votes present. With two_node or `expected 1` a
 * single vote is quorum, but a write must not depend on one disk while two are present.
 */
const isMajority = (sum: number, total: number, { needed }: Quorum): boolean => sum >= needed && sum * 2 > total;

/** The index up to which each member has stored the present epoch. */
export class MemberAcks {
  private readonly stored = new Map<NodeId, number>();

  note(node: NodeId, index: number): void {
    this.stored.set(node, Math.max(index, this.stored.get(node) ?? -1));
  }

  /** The index that a majority has on stable storage; -1 if there is none. */
  majorityIndex(members: readonly NodeId[], quorum: Quorum): number {
    const total = this.votesFrom(-1, members, quorum);
    let highest = -1;
    for (const node of members) {
      const index = this.stored.get(node) ?? -1;
      if (index > highest && isMajority(this.votesFrom(index, members, quorum), total, quorum)) highest = index;
    }
    return highest;
  }

  /** Adds up the votes of the members that have stored everything up to this index. */
  private votesFrom(index: number, members: readonly NodeId[], { votes }: Quorum): number {
    let sum = 0;
    for (const node of members) if ((this.stored.get(node) ?? -1) >= index) sum += votes.get(node) ?? 0;
    return sum;
  }
}

/**
 * Whether member `self` must acknowledge an operation of `sender` at once. Only as many members as form a majority with
 * the sender do: those that follow it in the order of ids, and members that were behind when the epoch began only if
 * the others are too few. All other members batch their acks, because every ack is a message to everybody. The sender
 * needs no message about its own disk, unless it is a majority alone.
 */
export function mustAckPromptly(
  self: NodeId,
  sender: NodeId,
  { members, behind, quorum }: { members: readonly NodeId[]; behind: ReadonlySet<NodeId>; quorum: Quorum },
): boolean {
  const votes = (node: NodeId): number => quorum.votes.get(node) ?? 0;
  const total = members.reduce((sum, node) => sum + votes(node), 0);
  let sum = votes(sender);
  if (self === sender) return isMajority(sum, total, quorum);
  const from = Math.max(0, members.indexOf(sender));
  const successors = [...members.slice(from + 1), ...members.slice(0, from)];
  const isBehind = (node: NodeId): boolean => behind.has(node);
  for (const node of [...successors.filter((each) => !isBehind(each)), ...successors.filter(isBehind)]) {
    if (isMajority(sum, total, quorum)) return false;
    if (node === self) return true;
    sum += votes(node);
  }
  return true;
}

// --- this node's acks ---

/**
 * Milliseconds after which an ack is sent although it is not asked for at once. In a large cluster a write takes longer, and more members
 * send them, so that all but `standIn` grow (totem/crowd.ts).
 */
export const DELAYS = {
  /**
   * Every member tells the writer directly. A writer waits so long when the first ack was lost, or when the disk of the member that sends
   * it is slow for a moment. With 100 ms, writers saw pauses of 90 ms and more (measured).
   */
  late: 25,
  /** The same in the total order, for a writer that direct acks do not reach. */
  standIn: 40,
  /** The writer multicasts its own ack, which confirms the history of all members. */
  own: 125,
  /** The writer has not said that it has its answer, so that both direct acks may be lost. */
  repeat: 250,
} as const;

/** Decides when this node multicasts an ack in one epoch. At most one of its acks is in flight; meanwhile the next one grows. */
export class OwnAcks {
  private onDisk = -1;
  private acknowledged = -1;
  private inFlight = false;
  /** Indices that a writer waits for, ascending. */
  private requested: number[] = [];

  /** A writer waits until this index is acknowledged. Indices ascend. */
  request(index: number): void {
    if (index > this.acknowledged) this.requested.push(index);
  }
  stored(index: number): void {
    this.onDisk = index;
  }
  /** Everything up to this index is on this node's disk; -1 at first. */
  get storedIndex(): number {
    return this.onDisk;
  }
  delivered(): void {
    this.inFlight = false;
  }
  /** The index to acknowledge now, or null. */
  next(): number | null {
    if (this.inFlight || (this.requested[0] ?? Infinity) > this.onDisk) return null;
    this.inFlight = true;
    this.acknowledged = this.onDisk;
    while ((this.requested[0] ?? Infinity) <= this.acknowledged) this.requested.shift();
    return this.acknowledged;
  }
}

const NOBODY: readonly NodeId[] = [];

/** Members that wait until this node has stored an operation of theirs. */
export class WaitingSenders {
  /** In ascending order of `index`. */
  private waiting: { readonly sender: NodeId; readonly index: number }[] = [];

  /** Indices ascend. */
  add(sender: NodeId, index: number): void {
    this.waiting.push({ sender, index });
  }

  /** Removes and returns the members that wait for something up to this index. */
  stored(index: number): readonly NodeId[] {
    if ((this.waiting[0]?.index ?? Infinity) > index) return NOBODY;
    const first = this.waiting.findIndex((each) => each.index > index);
    const due = this.waiting.splice(0, first === -1 ? this.waiting.length : first);
    return due.length === 1 ? due.map(({ sender }) => sender) : [...new Set(due.map(({ sender }) => sender))];
  }
}

/** The operations of one sender that may be unanswered. */
interface Owed {
  /** The sender's counters of the first and of the newest. */
  first: number;
  newest: number;
  delayMs: number;
  due: number;
}

/** The senders that this node tells some time after their operations that it has stored them, unless they have their answers by then. */
export class OwedAcks {
  private readonly owed = new Map<NodeId, Owed>();

  /** When to call `take`, in the unit of `now`; Infinity for never. */
  get due(): number {
    let earliest = Infinity;
    for (const { due } of this.owed.values()) earliest = Math.min(earliest, due);
    return earliest;
  }

  add(sender: NodeId, counter: number, now: number, delayMs: number): void {
    const owed = this.owed.get(sender);
    const due = now + delayMs;
    if (owed === undefined) return void this.owed.set(sender, { first: counter, newest: counter, delayMs, due });
    owed.newest = counter;
    owed.delayMs = delayMs;
    owed.due = Math.min(owed.due, due);
  }

  /** The sender has answered its operations below this counter. While it gets answers, it needs no further ack. */
  answered(sender: NodeId, floor: number, now: number): void {
    const owed = this.owed.get(sender);
    if (owed === undefined || floor <= owed.first) return;
    if (floor > owed.newest) return void this.owed.delete(sender);
    owed.first = floor;
    owed.due = now + owed.delayMs;
  }

  /** Removes and returns the senders whose ack is due. */
  take(now: number): NodeId[] {
    const senders = [...this.owed].flatMap(([sender, { due }]) => (due <= now ? sender : []));
    for (const sender of senders) this.owed.delete(sender);
    return senders;
  }
}

type AckOf = readonly [member: NodeId, ack: AckMessage];
const NO_ACKS: readonly AckOf[] = [];
/** Further acks are dropped: late acks repeat them. */
const MAX_AHEAD = 1024;

/** Direct acks that have overtaken their operations. They wait here, because their marks cannot be compared yet. */
export class AheadAcks {
  private waiting: AckOf[] = [];

  add(member: NodeId, ack: AckMessage): void {
    if (this.waiting.length < MAX_AHEAD) this.waiting.push([member, ack]);
  }

  /** Removes and returns the acks up to this index. */
  take(index: number): readonly AckOf[] {
    if (this.waiting.length === 0) return NO_ACKS;
    const due = this.waiting.filter(([, ack]) => ack.index <= index);
    this.waiting = this.waiting.filter(([, ack]) => ack.index > index);
    return due;
  }
}

// --- equal histories ---

const HIGH_BITS = 0x1f_ffff;
const LOW_VALUES = 2 ** 32;

const rotate = (value: number, by: number): number => (value << by) | (value >>> (32 - by));
/** One 32-bit hash step; every bit of the result depends on both inputs (Murmur3's multipliers). */
function mix(state: number, word: number): number {
  const mixed = Math.imul(rotate(state ^ Math.imul(word, 0xcc9e2d51), 13), 0x1b873593) + 0xe6546b64;
  return Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b);
}

/**
 * A running hash over the operations of the present epoch: its value at an index is the index's mark. An ack carries the
 * mark, because the index alone does not identify a history: after a gap (replica.ts) two members may have different
 * operations at one index. Equal marks mean equal operations in equal order, and so equal states, as all members begin
 * the epoch with the same state.
 */
export class HistoryMarks {
  private index = 0;
  private high = 0;
  private low = 0;
  private confirmedIndex = 0;
  private keptFrom = 0;
  /** The marks of the last indices, up to `index`. Each is kept until its index is confirmed, and a later one is stored. */
  private readonly marks: number[] = [];

  /** Another member has stored the same history up to this index in this view. */
  get confirmed(): number {
    return this.confirmedIndex;
  }

  /** An operation became the next one of the epoch; `session` and `counter` are its sender's. */
  applied(index: number, node: NodeId, session: number, counter: number): void {
    this.take(node);
    this.take(session);
    this.take(Math.floor(session / LOW_VALUES));
    this.take(counter);
    this.take(Math.floor(counter / LOW_VALUES));
    this.index = index;
    this.marks.push(this.mark);
  }
  private take(word: number): void {
    this.low = mix(this.low, word);
    this.high = mix(this.high ^ this.low, word + 1);
  }

  /** The mark at the stored index, or at a later one. A non-negative safe integer. */
  markAt(index: number): number {
    return index === this.index ? this.mark : (this.marks[this.marks.length - 1 - (this.index - index)] ?? 0);
  }

  /** This node has stored this index, and acknowledges no earlier one from now on. */
  stored(index: number): void {
    this.keptFrom = Math.max(this.keptFrom, index);
    this.forget();
  }

  /**
   * A member acknowledged this index with `mark`. True if both histories are equal up to there. Below the confirmed
   * index no mark is compared: every history that a member acknowledges begins with the confirmed one.
   */
  confirms(index: number, mark: number): boolean {
    if (index <= this.confirmedIndex) return true;
    if (index > this.index || this.markAt(index) !== mark) return false;
    this.confirmedIndex = index;
    this.forget();
    return true;
  }

  private get mark(): number {
    return (this.high & HIGH_BITS) * LOW_VALUES + (this.low >>> 0);
  }

  private forget(): void {
    const until = Math.min(this.confirmedIndex, this.keptFrom - 1);
    const old = this.marks.length - (this.index - until);
    if (old > 0) this.marks.splice(0, old);
  }
}
