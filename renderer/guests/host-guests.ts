/** The guests of the hosts that are in no cluster. */
import { defineStore } from 'pinia';
import { computed, shallowReactive, watch } from 'vue';
import type { ClusterGuests } from '../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import { asError } from '../connection/call.ts';
import { useRegularLook } from '../files/regular-look.ts';
import { useFleet } from '../stores/fleet.ts';
import { doingNow, keepSame, stateOf, type ShownGuest } from '../words/guest-facts.ts';
import { mayHaveOwnGuests, placeOfHost } from './place.ts';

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
