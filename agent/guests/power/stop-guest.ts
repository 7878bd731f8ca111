/** Shuts a guest of this node down, or ends it at once. */
import { throwIfCancelled } from '../../core/procedure.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import { type NamedGuest, nameOf } from '../guest-files.ts';
import { publishGuests, withGuest } from '../reports/published-guests.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { DOWN_S } from '../../core/guests/conf/startup.ts';

export interface StopOptions {
  /** Ends it at once, as if its power were cut. */
  readonly atOnce?: boolean;
  /** Seconds that the guest gets to shut down. */
  readonly withinS?: number;
  /** End the guest when that time is over. */
  readonly force?: boolean;
  /** Ends the waiting, although the guest may still shut down. */
  readonly signal?: AbortSignal;
}

const POLL_MS = 200;

/**
 * Resolves when nothing on this node holds the guest's disks, also when it was off before. Rejects with Proxmox VE's words when it does not shut down in
 * time.
 */
export const stopGuest = (ports: GuestPorts, guest: HeldGuest, options: StopOptions = {}): Promise<void> =>
  stopPastGate(ports, guest, options);

/**
 * The same without a turn, a lock or a file. Only for stops that nothing may refuse or delay: Pacemaker fences a node that cannot stop a
 * guest, a node that shuts down would cut its power, and a guest whose file is elsewhere may run twice.
 */
export async function stopPastGate(
  ports: GuestPorts,
  guest: NamedGuest,
  { atOnce = false, force = false, signal, withinS = DOWN_S }: StopOptions = {},
): Promise<void> {
  const { clock, log, node, runners, tree } = ports;
  const runner = runners[guest.kind];
  const isOff = async (): Promise<boolean> => {
    const found = (await runner.list()).find(({ vmid }) => vmid === guest.vmid);
    if (found?.heldBy !== undefined)
      throw new Error(`${nameOf(guest)} has stopped, but its disks are still in use: ${found.heldBy}`);
    return found === undefined || found.state === 'off';
  };
  if (!(await isOff())) {
    if (!atOnce) {
      await runner.shutdown(guest.vmid);
      for (const end = clock.monotonic() + withinS * 1000; clock.monotonic() < end && !(await isOff());) {
        if (signal !== undefined) throwIfCancelled(signal);
        await clock.sleep(POLL_MS, signal);
      }
    }
    const runs = !(await isOff());
    if (runs && !atOnce && !force)
      throw new Error(`${guest.kind === 'vm' ? 'VM' : 'CT'} quit/powerdown failed - got timeout`);
    if (runs) await runner.stop(guest.vmid);
    log('notice', `${nameOf(guest)} was stopped`);
  }
  // This fails without quorum. No other node can start the guest then either, until this node's service has reported the end
  // (steps.ts).
  await publishGuests(tree, node, withGuest(guest.vmid, null)).catch(() => false);
}
