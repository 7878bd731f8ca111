/** Passes on the events of an agent, and reports how many were dropped when it sends too many. */
import type { EventEntry } from '../../../agent/rpc/api.ts';
import { EventLimiter } from '../event-log.ts';
import type { RemoteHostEvents } from './host-options.ts';

const REPORT_DROPPED_EVERY_MS = 2000;

export function limitEvents(events: RemoteHostEvents): { readonly pass: (entry: EventEntry) => void; stop(): void } {
  const limiter = new EventLimiter();
  let timer: NodeJS.Timeout | undefined;
  const reportDropped = (): void => {
    timer = undefined;
    const dropped = limiter.describeDropped();
    if (dropped !== null) events.logged('warning', dropped);
  };
  return {
    pass: (entry) => {
      if (limiter.allows(performance.now())) events.event(entry);
      else timer ??= setTimeout(reportDropped, REPORT_DROPPED_EVERY_MS);
    },
    stop: () => clearTimeout(timer),
  };
}
