/** The guests of the hosts that are in no cluster. */
import { MonitorPlay } from '@lucide/vue';
import { defineStore } from 'pinia';
import { computed, shallowReactive, watch, type ComputedRef } from 'vue';
import type { ClusterGuests, GuestView, HostView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { asError } from '../../shared/connection/call.ts';
import { useRegularLook } from '../../shared/design/environment.ts';
import { goTo } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';
import { doingNow, keepSame, stateOf, type ShownGuest } from '../../shared/words/guest-facts.ts';
import { addressIn, mayHaveOwnGuests, placeOfHost } from './place.ts';

export const useHostGuests = defineStore('host-guests', () => {
  const fleet = useFleet();
  const found = shallowReactive(new Map<string, ClusterGuests>());
  const asking = new Set<string>();
  const places = computed(() => fleet.hosts.filter(mayHaveOwnGuests).map(placeOfHost));

  /** Null until the host has answered. */
  function on(hostId: string): readonly ShownGuest[] | null {
    const doing = doingNow(fleet.operations, hostId);
    return found.get(hostId)?.guests.map((guest) => ({ guest, state: stateOf(guest, doing.get(guest.vmid)) })) ?? null;
  }
  const missing = (hostId: string): readonly string[] => found.get(hostId)?.missing ?? [];

  async function ask(hostId: string): Promise<void> {
    if (asking.has(hostId)) return;
    asking.add(hostId);
    const fresh = await backend
      .hostGuests(hostId)
      .catch((error: unknown) => ({ guests: [], missing: [asError(error).message] }));
    asking.delete(hostId);
    found.set(hostId, { ...fresh, guests: keepSame(found.get(hostId)?.guests ?? [], fresh.guests) });
  }

  /** To be called in the setup of a component that shows these guests. */
  function follow(): void {
    // A host that hangs holds up no other.
    const look = async (): Promise<void> => places.value.forEach(({ id }) => void ask(id));
    useRegularLook(look);
    watch(() => places.value.map(({ id }) => `${id} ${doingNow(fleet.operations, id).size}`).join(), look, {
      immediate: true,
    });
  }

  return { places, on, missing, follow };
});

/** The known guests of one place. `id`: of the shown cluster, or of a host that is in none. */
export function useGuestsAt(id: string): ComputedRef<readonly GuestView[]> {
  const fleet = useFleet();
  const ofCluster = useGuests();
  const ofHosts = useHostGuests();
  return computed(
    () => (fleet.cluster?.id === id ? ofCluster.guests : ofHosts.on(id)?.map(({ guest }) => guest)) ?? [],
  );
}

/** The entry for its guests in the menu of a host. Empty for a node of a cluster. */
export function hostGuestsEntries(host: HostView): MenuEntry[] {
  if (!mayHaveOwnGuests(host)) return [];
  const run = (): void => goTo(addressIn(placeOfHost(host), null));
  return [{ kind: 'item', text: 'Show guests', icon: MonitorPlay, testId: 'show-host-guests', run }];
}
