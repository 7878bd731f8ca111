/** A warning about past events lasts until the administrator acknowledges them. A later event brings it back. Pure. */
import type { FaultId } from './finding-ids.ts';
import type { Finding, PastEvent } from './finding.ts';

/** An older event raises no warning. A week covers a weekend on which nobody has looked. */
export const RECENT_DAYS = 7;
export const RECENT_MS = RECENT_DAYS * 86_400_000;

/** Each node records a fencing at the moment at which it hears of it. No node boots and is fenced again in this time. */
const SAME_EVENT_MS = 3000;

/** The most events that a cluster of our agent stores, because each report of a node carries them all. */
export const MAX_ACKNOWLEDGED = 2000;

export interface Acknowledgement extends PastEvent {
  /** The entry of the catalogue. A newer release may have stored one that this release lacks. */
  readonly fault: string;
  /** It covers all events until then, as for the node of a drill. */
  readonly untilMs?: number;
}

export const listAcknowledgements = ({ events = [], fault, id }: Finding): Acknowledgement[] =>
  events.map(({ atMs, node }) => ({ fault: fault ?? id, node, atMs }));

export const isSameEvent = (a: PastEvent, b: PastEvent): boolean =>
  a.node === b.node && Math.abs(a.atMs - b.atMs) < SAME_EVENT_MS;

export const isAcknowledged = (known: readonly Acknowledgement[], fault: FaultId, event: PastEvent): boolean =>
  known.some(
    ({ atMs, untilMs = atMs, ...other }) =>
      other.fault === fault && isSameEvent({ ...other, atMs: Math.min(Math.max(event.atMs, atMs), untilMs) }, event),
  );

export const formatEventTime = (atMs: number): string =>
  `${new Date(atMs).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
