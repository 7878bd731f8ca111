/** The newest events of all hosts, and a rate limit for the events of each host. */
import type { EventEntry } from '../../agent/rpc/api.ts';
import type { HostEvent } from './api.ts';

const MAX_EVENTS = 1000;

interface EventLog {
  /** Adds an event; null when it is a duplicate: after a reconnect a host sends its past events again. */
  add(hostId: string, hostName: string, entry: EventEntry): HostEvent | null;
  /** Oldest first, by the clocks of the hosts. */
  all(): HostEvent[];
}

/** Holds at most 1000 events. */
export function emptyEventLog(): EventLog {
  let events: HostEvent[] = [];
  const seen = new Set<string>();
  let nextId = 1;
  const key = (hostId: string, entry: EventEntry): string =>
    `${hostId}\0${entry.timeMs}\0${entry.source}\0${entry.message}`;
  return {
    add: (hostId, hostName, entry) => {
      if (seen.has(key(hostId, entry))) return null;
      seen.add(key(hostId, entry));
      const { timeMs, severity, source, message } = entry;
      const event: HostEvent = { id: nextId++, hostId, hostName, timeMs, severity, source, message };
      events.push(event);
      if (events.length > MAX_EVENTS + 100) {
        for (const old of events.slice(0, -MAX_EVENTS)) seen.delete(key(old.hostId, old));
        events = events.slice(-MAX_EVENTS);
      }
      return event;
    },
    all: () => events.slice(-MAX_EVENTS).sort((a, b) => a.timeMs - b.timeMs || a.id - b.id),
  };
}

/** Events at once, for example when a ring breaks and forms again. */
const BURST = 100;
const PER_SECOND = 10;

const eventsLeftOut = (count: number): string =>
  `${count === 1 ? '1 event is' : `${count} events are`} not shown here, because this host sends too many events. The log on the host contains all events.`;

/** Limits the events of one host: a node that logs thousands a second must not freeze the page. */
export class EventLimiter {
  #allowance = BURST;
  #atMs = 0;
  #dropped = 0;

  /** May one more event pass? `nowMs` is a monotonic time. */
  allows(nowMs: number): boolean {
    this.#allowance = Math.min(BURST, this.#allowance + ((nowMs - this.#atMs) / 1000) * PER_SECOND);
    this.#atMs = nowMs;
    if (this.#allowance < 1) {
      this.#dropped += 1;
      return false;
    }
    this.#allowance -= 1;
    return true;
  }

  /** A sentence about the events dropped since the last call; null when there were none. */
  describeDropped(): string | null {
    const count = this.#dropped;
    this.#dropped = 0;
    if (count === 0) return null;
    return eventsLeftOut(count);
  }
}
