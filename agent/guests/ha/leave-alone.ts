/** Has Pacemaker leave a guest alone while an operation stops or migrates it. */
import { messageOf } from '../../result.ts';
import { refreshResource, setMeta } from '../../pacemaker/pacemaker.ts';
import type { GuestFile } from '../guest-files.ts';
import type { GuestPorts } from '../start/start-guest.ts';
import { haGuest } from './ha-guests.ts';

const POLL_MS = 500;

/** Keeps Pacemaker from starting a guest while `work` has stopped it. */
export function whileOff<T>(
  ports: Pick<GuestPorts, 'clock' | 'log'>,
  { vmid }: Pick<GuestFile, 'vmid'>,
  work: () => Promise<T>,
): Promise<T> {
  const id = haGuest(vmid)?.resource.id;
  return id === undefined ? work() : whileLeftAlone(ports, id, work);
}

export async function whileLeftAlone<T>(
  { clock, log }: Pick<GuestPorts, 'clock' | 'log'>,
  id: string,
  work: () => Promise<T>,
): Promise<T> {
  await setMeta(id, 'is-managed', 'false');
  try {
    return await work();
  } finally {
    try {
      // Pacemaker first looks where the guest runs now, before it controls the guest again.
      await refreshResource(id);
      await clock.sleep(POLL_MS);
      await setMeta(id, 'is-managed', null);
    } catch (error) {
      log(
        'error',
        `Pacemaker leaves ${id} alone until "crm_resource -r ${id} --meta -d is-managed": ${messageOf(error)}`,
      );
    }
  }
}
