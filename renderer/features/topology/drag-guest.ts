/** Drags a guest onto another node of the topology, which migrates it there. For the keyboard there is "Migrate…" in its menu. */
import { computed, ref, shallowRef, watch, type ComputedRef, type Ref } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useDrawer } from '../../shared/stores/drawer.ts';
import { useDialogs } from '../../shared/stores/dialogs.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { useHostDrag } from '../../shared/ui/drag-host.ts';
import { nameOf, runs } from '../../shared/words/guest-facts.ts';
import { useGuests } from '../../shared/stores/guests.ts';
import { whyNotNow } from '../../shared/stores/guard.ts';

interface GuestDrag {
  readonly name: string;
  readonly x: number;
  readonly y: number;
}

/** `stage` holds the nodes, as elements with `data-node`. Elements with `data-guest` can be dragged: `press` takes every press on the page. */
export function useGuestDrag(
  cluster: () => ClusterView | null,
  stage: Readonly<Ref<HTMLElement | null>>,
): { readonly drag: ComputedRef<GuestDrag | null>; press(event: PointerEvent): void } {
  const store = useGuests();
  const vmid = ref<number | null>(null);
  const guest = computed(() => store.guests?.find((one) => one.vmid === vmid.value) ?? null);
  /** The node below the pointer, unless it is the guest's own. */
  const target = shallowRef<string | null>(null);
  const { drag, press } = useHostDrag(stage, () => void drop());

  watch(
    drag,
    (now) => {
      // The last place counts when the button is released.
      if (now !== null) target.value = nodeAt(now.x, now.y);
    },
    { flush: 'sync' },
  );

  function nodeAt(x: number, y: number): string | null {
    const id = document.elementFromPoint(x, y)?.closest('[data-node]')?.getAttribute('data-node');
    const member = cluster()?.members.find(({ nodeId }) => `${nodeId}` === id);
    return member === undefined || member.name === guest.value?.node ? null : member.name;
  }

  async function drop(): Promise<void> {
    const migrated = guest.value;
    const shown = cluster();
    const node = target.value;
    if (migrated === null || shown === null || node === null) return;
    const why = whyNotNow('control-guests', shown.id);
    if (why !== null) return useToasts().showRefusal(why);
    // It would stop for a while, which the dialog says.
    if (migrated.kind === 'container' && runs(migrated)) {
      const ask = { kind: 'move', guests: [migrated], target: node } as const;
      return useDialogs().open({ kind: 'guests', clusterId: shown.id, ask });
    }
    await useToasts().attempt(`Could not migrate ${nameOf(migrated)}`, async () =>
      useDrawer().follow(await backend.changeGuests(shown.id, { kind: 'move', vmids: [migrated.vmid], target: node })),
    );
  }

  return {
    drag: computed(() => {
      if (drag.value === null || guest.value === null) return null;
      const own = nameOf(guest.value);
      const { x, y } = drag.value;
      const why = whyNotNow('control-guests', cluster()?.id ?? '');
      return { x, y, name: why ?? (target.value === null ? own : `Migrate ${own} to ${target.value}`) };
    }),
    press: (event) => {
      const mark = event.target instanceof Element ? event.target.closest('[data-guest]') : null;
      if (mark === null) return;
      event.stopPropagation();
      vmid.value = Number(mark.getAttribute('data-guest'));
      target.value = null;
      press(event, [`${vmid.value}`], '');
    },
  };
}
