/** Delivers the messages of a ring in order (agreed and safe delivery), also when the ring ends. */
import type { NodeId, RingId } from './ids.ts';
import { MessageLog, type LoggedMessage } from './message-log.ts';
import { Inbox, Outbox } from './packing.ts';
import type { RingEffect } from './ring-types.ts';

export class Delivery {
  readonly outbox = new Outbox();
  private readonly inbox = new Inbox();
  private readonly self: NodeId;
  private readonly effect: (effect: RingEffect) => void;
  /** Messages of the present ring. */
  log = new MessageLog();
  /** Every member of the present ring is known to have everything up to here. */
  stable = 0;

  constructor(self: NodeId, effect: (effect: RingEffect) => void) {
    this.self = self;
    this.effect = effect;
  }

  /** Delivers the messages that are due. */
  deliver(): void {
    this.deliverUpTo(this.stable);
  }

  /** All members have the messages up to `stable`. */
  settled(stable: number): void {
    if (stable > this.stable) this.stable = stable;
    this.deliver();
    this.log.discard(this.stable);
  }

  /**
   * Ends the present ring: delivers its remaining messages in the regular and the transitional configuration (extended
   * virtual synchrony, section 3). `transitional` are the members that go on together with this node. `stable` is the
   * highest value known to any of them, so that all switch configurations at the same message. A safe message after it is
   * delivered in the second one, whose members all have it.
   */
  end(ring: RingId, transitional: readonly NodeId[], stable: number): void {
    this.stable = Math.max(this.stable, stable);
    this.deliver();
    this.effect({ kind: 'view', regular: false, ring, members: transitional, left: [], cause: null, lost: [] });
    this.deliverUpTo(Infinity);
    // After a gap, deliver only messages of members that go on with this node: others may depend on a lost message.
    const comesWithUs = new Set(transitional);
    for (const message of this.log.remainder()) if (comesWithUs.has(message.sender)) this.handOver(message);
  }

  /** Starts a new ring. Its log may have messages already. */
  begin(log: MessageLog): void {
    this.inbox.clear();
    this.effect({ kind: 'returned', payloads: this.outbox.takeBack() });
    this.log = log;
    this.stable = 0;
  }

  private deliverUpTo(stable: number): void {
    for (let message = this.log.next(stable); message !== undefined; message = this.log.next(stable)) {
      this.handOver(message);
    }
  }

  private handOver(message: LoggedMessage): void {
    if (message.encapsulated) return;
    for (const payload of this.inbox.open(message.sender, message.body)) {
      if (message.sender === this.self) this.outbox.ownDelivered();
      this.effect({ kind: 'deliver', sender: message.sender, payload });
    }
  }
}
