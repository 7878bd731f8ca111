/** The known guests of one place. */
import { computed, type ComputedRef } from 'vue';
import type { GuestView } from '../../electron/host/api.ts';
import { useFleet } from '../stores/fleet.ts';
import { useGuests } from '../stores/guests.ts';
import { useHostGuests } from './host-guests.ts';

/** `id`: of the shown cluster, or of a host that is in none. */
export function useGuestsAt(id: string): ComputedRef<readonly GuestView[]> {
  const [fleet, ofCluster, ofHosts] = [useFleet(), useGuests(), useHostGuests()];
  return computed(
    () => (fleet.cluster?.id === id ? ofCluster.guests : ofHosts.on(id)?.map(({ guest }) => guest)) ?? [],
  );
}
