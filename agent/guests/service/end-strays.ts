/** Ends guests that run on this node although the tree has their file elsewhere (steps.ts decides). */
import { messageOf } from '../../result.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { nameOf } from '../guest-files.ts';
import { withGuest, publishGuests } from '../reports/published-guests.ts';
import { stopPastGate } from '../power/stop-guest.ts';
import type { GuestStep } from './steps.ts';

/**
 * Wait this long after a guest's file has vanished, because an editor may remove a file for a moment before it writes the new
 * one. Milliseconds.
 */
const GONE_MS = 10_000;

export interface StrayGuests {
  /** Begins the steps that are due, and does not wait for their end. `monotonicMs`: now. */
  carryOut(steps: readonly GuestStep[], monotonicMs: number): void;
}

export function strayGuests(ports: GuestPorts): StrayGuests {
  const { log, runners, tree } = ports;
  /** When the file of each guest vanished. */
  const goneSince = new Map<number, number>();
  const busy = new Set<number>();

  const isDue = (step: GuestStep, nowMs: number): boolean =>
    step.owner !== null || nowMs - (goneSince.get(step.guest.vmid) ?? nowMs) >= GONE_MS;

  async function end({ guest, kind, owner }: GuestStep): Promise<void> {
    const runner = runners[guest.kind];
    if (kind === 'stop') await runner.stop(guest.vmid);
    if (kind === 'shut-down') await stopPastGate(ports, guest, { force: true });
    await runner.forget(guest.vmid);
    await publishGuests(tree, ports.node, withGuest(guest.vmid, null));
    if (kind === 'stop') log('warning', `${nameOf(guest)} was ended here: its file is on ${owner ?? 'no node'}`);
    if (kind === 'shut-down') log('warning', `${nameOf(guest)} was shut down: nobody has its file any more`);
  }

  return {
    carryOut: (steps, nowMs) => {
      const gone = new Set(steps.filter(({ owner }) => owner === null).map(({ guest }) => guest.vmid));
      for (const vmid of goneSince.keys()) if (!gone.has(vmid)) goneSince.delete(vmid);
      for (const vmid of gone) if (!goneSince.has(vmid)) goneSince.set(vmid, nowMs);
      for (const step of steps) {
        const { vmid } = step.guest;
        if (busy.has(vmid) || !isDue(step, nowMs)) continue;
        busy.add(vmid);
        end(step)
          .catch((error: unknown) => log('error', `${nameOf(step.guest)} could not be ended: ${messageOf(error)}`))
          .finally(() => busy.delete(vmid));
      }
    },
  };
}
