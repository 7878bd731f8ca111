/** The guests of the shown cluster. The back end is asked again and again while something on the page needs them. */
import { defineStore } from 'pinia';
import { computed, onBeforeUnmount, onMounted, shallowRef, watch } from 'vue';
import type { ClusterGuests, GuestView } from '../../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import { asError } from '../connection/call.ts';
import { isHidden } from '../design/environment.ts';
import { useFleet } from './fleet.ts';
import { withoutSilentNodes } from '../words/cluster-words.ts';
import { doingNow, keepSame, lastKnown, stateOf, type GuestState } from '../words/guest-facts.ts';

const USUALLY_EVERY_MS = 2_000;
/** Proxmox VE measures its guests every 10 s, and the snapshot tells of each start and stop. */
const WHOLE_LIST_FACTOR = 5;

interface Known extends ClusterGuests {
  readonly clusterId: string;
}

export const useGuests = defineStore('guests', () => {
  const fleet = useFleet();
  const known = shallowRef<Known | null>(null);
  /** Why the last question failed; null when it did not. */
  const error = shallowRef<string | null>(null);
  /** How often each user of the list needs it. */
  const pauses: number[] = [];
  let timer: ReturnType<typeof setTimeout> | null = null;
  let asking = false;

  const current = computed(() => (known.value?.clusterId === fleet.cluster?.id ? known.value : null));
  /** Null until the nodes have answered for the first time. */
  const guests = computed<readonly GuestView[] | null>((before) => {
    const listed = current.value?.guests;
    const { cluster, reportOf } = fleet;
    if (listed === undefined || cluster === null) return null;
    const shown = withoutSilentNodes(listed, cluster, (hostId) => reportOf(hostId) !== null);
    // Snapshots are frequent, and the list is long.
    const kept = keepSame(before ?? [], shown);
    return before?.length === kept.length && kept.every((one, index) => one === before[index]) ? before : kept;
  });
  const missing = computed(() => current.value?.missing ?? []);
  const missingOn = (node: string): string | null => current.value?.missingOn?.[node] ?? null;
  const doing = computed(() => doingNow(fleet.operations, fleet.cluster?.id ?? ''));
  const on = (node: string): readonly GuestView[] => guests.value?.filter((one) => one.node === node) ?? [];

  /** The node waits for quorum before it starts guests. */
  function waits(node: string): boolean {
    const hostId = fleet.cluster?.members.find(({ name }) => name === node)?.hostId ?? null;
    return (fleet.reportOf(hostId)?.guestsWaiting ?? null) !== null;
  }
  const stateNow = (guest: GuestView): GuestState =>
    // Our agents answer one by one, and each silent node is told apart. Proxmox VE gives the whole list or none.
    error.value !== null && fleet.cluster?.capabilities.listGuestsByNode === false
      ? lastKnown(guest)
      : stateOf(guest, doing.value.get(guest.vmid) ?? null, waits(guest.node));

  async function ask(): Promise<void> {
    const clusterId = fleet.cluster?.id;
    if (asking || clusterId === undefined) return;
    asking = true;
    try {
      const fresh = await backend.guests(clusterId);
      const before = known.value?.clusterId === clusterId ? known.value.guests : [];
      known.value = { ...fresh, clusterId, guests: keepSame(before, fresh.guests) };
      error.value = null;
    } catch (thrown) {
      error.value = asError(thrown).message;
    } finally {
      asking = false;
    }
  }

  const pauseMs = (): number =>
    Math.min(...pauses) * (fleet.cluster?.capabilities.listGuestsByNode === false ? WHOLE_LIST_FACTOR : 1);

  async function askAgain(): Promise<void> {
    if (timer !== null) clearTimeout(timer);
    timer = null;
    if (!isHidden.value) await ask();
    if (pauses.length > 0) timer ??= setTimeout(() => void askAgain(), pauseMs());
  }

  watch(
    // A new ring, or an operation that has ended, has changed something.
    [
      () => fleet.cluster?.id,
      () => fleet.cluster?.ringId,
      () => fleet.cluster?.adopted?.guestsDigest,
      () => doing.value.size,
      isHidden,
    ],
    () => void (pauses.length > 0 && askAgain()),
  );

  /** To be called in the setup of a component that shows guests. */
  function follow(everyMs = USUALLY_EVERY_MS): void {
    onMounted(() => {
      pauses.push(everyMs);
      void askAgain();
    });
    onBeforeUnmount(() => pauses.splice(pauses.indexOf(everyMs), 1));
  }

  return { guests, missing, missingOn, error, on, stateNow, follow };
});
