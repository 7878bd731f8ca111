/** Switches guests on and off: the same entries serve the menus, the rows of the list and the page of a guest. */
import { Play, Power as PowerIcon, RotateCw, Zap } from '@lucide/vue';
import type { GuestView } from '../../../electron/host/api.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { formatGuestNames, listAddressConflicts } from '../../shared/words/guest-facts.ts';
import { useGuestsAt } from './host-guests.ts';
import { sendRequest } from './request.ts';
import type { Power } from './guest-obstacles.ts';

export const POWER = {
  start: { verb: 'Start', text: 'Start', icon: Play },
  resume: { verb: 'Resume', text: 'Resume', icon: Play },
  shutdown: { verb: 'Shut down', text: 'Shut down…', icon: PowerIcon },
  reboot: { verb: 'Reboot', text: 'Reboot…', icon: RotateCw },
  stop: { verb: 'Stop', text: 'Force stop…', icon: Zap },
} as const satisfies Record<Power, unknown>;

/** Asks first unless the guests are switched on, and their addresses are free. `clusterId` may be the id of a host that is in no cluster. */
export function switchGuests(clusterId: string, power: Power, guests: readonly GuestView[]): void {
  if (power !== 'start' && power !== 'resume') {
    const kind = power === 'shutdown' ? 'shut-down' : power;
    return useDialogs().open({ kind: 'guests', clusterId, ask: { kind, guests } });
  }
  if (power === 'start' && listAddressConflicts(guests, useGuestsAt(clusterId).value).length > 0)
    return useDialogs().open({ kind: 'guests', clusterId, ask: { kind: power, guests } });
  void useToasts().attempt(`Could not ${power} ${formatGuestNames(guests)}`, () =>
    sendRequest(clusterId, { kind: power, vmids: guests.map(({ vmid }) => vmid) }),
  );
}
