/**
 * Bundles the messages of a node that sends one after the other, for the members whose answer it does not wait for. Such a member then
 * wakes up once for several messages, and one datagram carries them.
 *
 * To the protocol this is a network with a short delay. Only a node at which the token rests keeps messages back, and it sends them before
 * it passes the token on: so no member asks for them, and no timer is needed.
 */
import { slowdownFor } from './crowd.ts';
import type { NodeId } from './ids.ts';
import type { RingContext } from './ring-context.ts';

/** So many messages in a row reach all members at once: the few writes of a command are not delayed. */
export const FIRST_UNBUNDLED = 16;
/** After a pause of this length, the next FIRST_UNBUNDLED messages go to all members at once again. Milliseconds. */
const ROW_ENDS_MS = 50;
/** After a shorter pause, so many messages reach all members at once. A writer that always pauses is then never delayed. */
const AFTER_PAUSE = 3;
/** A bundle leaves with the first message that comes so long after its own first one. Milliseconds. */
export const BUNDLE_MS = 10;

export class Bundles {
  private readonly context: RingContext;
  private awaited: readonly NodeId[] = [];
  /** The other members. Empty until `divide` is called. */
  private unhurried: readonly NodeId[] = [];
  /** Writes follow each other more slowly in a large ring (crowd.ts). */
  private slowdown = 1;
  private inRow = 0;
  private lastAt = -Infinity;
  private packets: Uint8Array[] = [];
  private begunAt = 0;

  constructor(context: RingContext) {
    this.context = context;
  }

  /** `others`: the members without this node. `awaited`: those that must get each message at once. */
  divide(others: readonly NodeId[], awaited: readonly NodeId[]): void {
    this.send();
    this.slowdown = slowdownFor(others.length);
    this.awaited = others.filter((node) => awaited.includes(node));
    this.unhurried = others.filter((node) => !awaited.includes(node));
  }

  /** Sends a new message to the awaited members, and keeps it for the others. Returns false when it must go to all at once instead. */
  take(packet: Uint8Array): boolean {
    const { config, effects, now } = this.context;
    this.inRow = now - this.lastAt > ROW_ENDS_MS * this.slowdown ? 1 : this.inRow + 1;
    this.lastAt = now;
    // Where packets overtake each other, they may go by multicast: one packet then reaches all members anyway.
    if (this.inRow <= FIRST_UNBUNDLED || this.unhurried.length === 0 || config.patient) return false;
    if (this.awaited.length > 0) effects.push({ kind: 'send', to: this.awaited, packet, again: false });
    if (this.packets.push(packet) === 1) this.begunAt = now;
    if (now - this.begunAt >= BUNDLE_MS * this.slowdown) this.send();
    return true;
  }

  /** This node has had nothing to send for a moment. One write in fifty is that slow (measured). */
  paused(): void {
    this.inRow = Math.max(0, Math.min(this.inRow, FIRST_UNBUNDLED) - AFTER_PAUSE);
  }

  /** Sends the messages that were kept back. */
  send(): void {
    if (this.packets.length === 0) return;
    for (const packet of this.packets)
      this.context.effects.push({ kind: 'send', to: this.unhurried, packet, again: false });
    this.packets = [];
  }
}
