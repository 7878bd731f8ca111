/** Plans which messages of the old ring a node resends on the new one (Totem, section 5.3). */
import { sameRing, type NodeId, type RingId } from './ids.ts';
import { MAX_LOGGED, type LoggedMessage, type MessageLog } from './message-log.ts';
import { encode, type CommitEntry } from './packet.ts';

export interface RecoveryPlan {
  /** Members of the new ring that come from the same old ring: the transitional configuration. */
  readonly transitional: readonly NodeId[];
  /** Packets of the old ring that this node resends on the new one. */
  readonly resend: readonly Uint8Array[];
  /** Highest message number of the old ring that any of them knows. */
  readonly high: number;
  /** Any of them knows that every member of the old ring has the messages up to here. */
  readonly stable: number;
}

/** `entries`: the states that the commit packet has collected. */
export function planRecovery(
  self: NodeId,
  ring: RingId,
  log: MessageLog,
  entries: readonly CommitEntry[],
  tag: number,
): RecoveryPlan {
  const mates = entries.flatMap((entry) =>
    entry.old !== null && sameRing(entry.old.ring, ring) ? [{ node: entry.node, ...entry.old }] : [],
  );
  const low = Math.min(...mates.map((mate) => mate.aru));
  const high = Math.max(log.high, ...mates.map((mate) => mate.high));
  const stable = Math.max(0, ...mates.map((mate) => mate.stable));
  const resend: Uint8Array[] = [];
  for (let seq = Math.max(low + 1, log.high - MAX_LOGGED); seq <= Math.min(high, log.high); seq += 1) {
    const message = log.get(seq);
    // One node whose aru covers the message resends it. Beyond every aru, each node resends what it has.
    const keeper = mates.find((mate) => mate.aru >= seq)?.node ?? self;
    if (message !== undefined && keeper === self) resend.push(forResending(message, ring, tag));
  }
  return { transitional: mates.map((mate) => mate.node), resend, high, stable };
}

/** A message that itself carried an older one needs no body: the older one was delivered, and only the number matters. */
function forResending(message: LoggedMessage, ring: RingId, tag: number): Uint8Array {
  if (!message.encapsulated) return message.packet;
  const { seq, sender, encapsulated, safe } = message;
  return encode({ kind: 'message', sender, ring, seq, encapsulated, safe, body: new Uint8Array() }, tag);
}
