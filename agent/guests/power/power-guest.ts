/** Starts, stops, pauses and resets a guest of this node for a person. */
import { findSharedAddresses } from '../../core/guests/conf/shared-identity.ts';
import { readAgain } from '../gate/edit-guest.ts';
import { stepThroughGate } from '../gate/gate.ts';
import type { HeldGuest } from '../gate/held-guest.ts';
import { refuse, settingsObstacle } from '../gate/obstacles.ts';
import { guestFiles, type NamedGuest, nameOf, toolOf } from '../guest-files.ts';
import { runs } from '../guest-runner.ts';
import { startHaAware, stopHaAware } from '../ha/ha-aware.ts';
import { haGuest } from '../ha/ha-guests.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { domainName } from '../vm/domain-xml.ts';
import { virsh } from '../vm/virsh.ts';
import type { Watcher } from '../../core/procedure.ts';

const TITLES = {
  start: 'Start',
  shutdown: 'Shut down',
  stop: 'Stop',
  reboot: 'Reboot',
  reset: 'Reset',
  suspend: 'Suspend',
  resume: 'Resume',
} as const;

export interface PowerRequest {
  readonly operation: keyof typeof TITLES;
  readonly skipLock?: boolean | undefined;
  /** Seconds that the guest gets to shut down. A stop waits so long for another operation. */
  readonly timeoutS?: number | undefined;
  /** End a guest that has not shut down in time. */
  readonly force?: boolean | undefined;
  /** A stop waits for a shutdown that has begun. */
  readonly isPatient?: boolean | undefined;
  readonly by?: string | undefined;
}

/** Resolves to sentences for the person. */
export function powerGuest(
  ports: GuestPorts,
  named: NamedGuest,
  request: PowerRequest,
  watcher: Watcher,
): Promise<readonly string[]> {
  const { by, isPatient, operation, skipLock, timeoutS } = request;
  const task = {
    operation,
    by,
    skipLock,
    isPatient,
    title: `${TITLES[operation]} ${nameOf(named)}`,
    command: `${toolOf(named)} ${operation} ${named.vmid}`,
    waitMs: operation === 'stop' && timeoutS !== undefined ? timeoutS * 1000 : undefined,
  };
  return stepThroughGate(ports, named, task, watcher, async (guest, say) => {
    const notes = (await act(ports, guest, request, watcher.signal)) ?? [];
    for (const note of notes) say(note);
    return notes;
  });
}

async function act(
  ports: GuestPorts,
  guest: HeldGuest,
  { force = false, operation, skipLock = false, timeoutS }: PowerRequest,
  signal: AbortSignal,
): Promise<readonly string[] | void> {
  const shutdown = { force, signal, ...(timeoutS !== undefined && { withinS: timeoutS }) };
  if (operation === 'start') {
    const shared = findSharedAddresses(guest, await guestFiles(ports.tree, null));
    return [...shared, ...(await startHaAware(ports, guest, { skipLock }))];
  }
  if (operation === 'stop') return stopHaAware(ports, guest, { atOnce: true });
  if (operation === 'shutdown') return stopHaAware(ports, guest, shutdown);
  if (!(await runs(ports, guest))) throw new Error(`${nameOf(guest)} not running`);
  switch (operation) {
    case 'reboot':
      // The guest would shut down, and not start again.
      refuse(settingsObstacle(guest));
      await stopHaAware(ports, guest, shutdown);
      return startHaAware(ports, haGuest(guest.vmid) === null ? await readAgain(ports.tree, guest) : guest);
    case 'reset':
      return void (await virsh('reset', domainName(guest.vmid)));
    case 'suspend':
      return ports.runners[guest.kind].pause(guest.vmid);
    case 'resume':
      return ports.runners[guest.kind].resume(guest.vmid);
  }
}
