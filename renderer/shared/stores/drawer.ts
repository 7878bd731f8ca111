/** The drawer that opens from the bar below the page, and what follows when an operation ends. */
import { defineStore } from 'pinia';
import { ref, watch } from 'vue';
import type { OperationView } from '../../../electron/host/api.ts';
import { goTo, route } from '../routing/route.ts';
import { useFleet } from './fleet.ts';
import { useNotices } from './shown-notices.ts';

/** How long a new node stays selected on the ring, in milliseconds. */
const WELCOME_MS = 8_000;

export const useDrawer = defineStore('operations-drawer', () => {
  const fleet = useFleet();
  const notices = useNotices();
  const isOpen = ref(false);
  /** The operation that the user asked for last. */
  const shown = ref<string | null>(null);
  /** The drawer has opened by itself, so it closes with the notice. */
  let isUnasked = false;
  /** Operations that were started from this page, by the screen at that time. */
  const own = new Map<string, string>();

  function show(operationId: string | null): void {
    shown.value = operationId;
    isOpen.value = true;
    isUnasked = false;
  }

  /** The bar shows an operation that the user has just started. */
  function follow({ operation }: { readonly operation: string }): void {
    own.set(operation, route.value.screen);
    // The report of a rolling run has buttons that start work on guests, and shows their effect itself.
    if (!isOpen.value || notices.find(shown.value)?.kind !== 'rolling') shown.value = operation;
  }

  watch(() => route.value.screen, fold);

  /** The address of the page can name an operation, once. */
  watch(
    () => route.value.query,
    ({ operation, ...query }) => {
      if (operation === undefined) return;
      show(operation);
      goTo({ ...route.value, query }, true);
    },
    { immediate: true },
  );

  function fold(): void {
    isOpen.value = false;
  }

  /** The user is still where the operation was started. */
  const isWaiting = ({ id }: OperationView): boolean => own.get(id) === route.value.screen;

  /** A new cluster is shown as soon as it runs, while the last steps of its build follow. */
  function showNewCluster(operation: OperationView): void {
    const { clusterId } = operation;
    if (operation.kind !== 'create' || clusterId === null || !own.has(operation.id)) return;
    if (isWaiting(operation)) goTo({ screen: 'topology', rest: '', cluster: clusterId });
    own.delete(operation.id);
  }

  /** Selects a new node on the ring for a moment. */
  function welcome({ clusterId, hostIds }: OperationView): void {
    const cluster = fleet.cluster?.id === clusterId ? fleet.cluster : null;
    const [member, ...more] = (cluster?.members ?? []).filter(({ hostId }) => hostIds.includes(hostId ?? ''));
    if (member === undefined || more.length > 0 || route.value.screen !== 'topology' || route.value.rest !== '') return;
    goTo({ screen: 'topology', rest: member.name }, true);
    setTimeout(() => {
      const isStill = route.value.screen === 'topology' && route.value.rest === member.name;
      if (isStill) goTo({ screen: 'topology', rest: '' }, true);
    }, WELCOME_MS);
  }

  watch(
    () => fleet.snapshot,
    (_, before) => {
      const former = new Map(before?.operations.map((operation) => [operation.id, operation]));
      for (const operation of fleet.operations) {
        const { id, kind, state } = operation;
        const was = former.get(id);
        showNewCluster(operation);
        if (state === 'running' || was?.state !== 'running') continue;
        if (state === 'done' && kind === 'join') welcome(operation);
        own.delete(id);
      }
    },
  );

  // The panel of a drill or of a rolling run goes at its end. Whoever was watching it gets the result in its place.
  watch(
    () => notices.changes,
    (changes, before) => {
      const isWatched = ({ clusterId, id, isOpen: goesOn, kind }: OperationView): boolean =>
        (kind === 'rolling' || (kind === 'drill' && id === fleet.cluster?.drill?.last.id)) &&
        goesOn !== true &&
        clusterId === fleet.cluster?.id &&
        before.some((was) => was.id === id && was.isOpen === true);
      const ended = route.value.screen === 'topology' ? changes.find(isWatched) : undefined;
      if (ended === undefined) return;
      show(ended.id);
      isUnasked = true;
    },
  );
  watch(
    () => notices.isCurrent(shown.value),
    (isCurrent) => isUnasked && !isCurrent && fold(),
  );

  return { isOpen, shown, show, follow, fold };
});
