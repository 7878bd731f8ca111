/** The bar of operations below the page, the drawer that opens from it, and what follows when one of them ends. */
import { defineStore } from 'pinia';
import { computed, ref, shallowReactive, watch } from 'vue';
import type { OperationView } from '../../../electron/host/api.ts';
import { goTo, route } from '../routing/route.ts';
import { useFleet } from './fleet.ts';
import { leavesAtMs, recent } from './recent-operations.ts';

/** How long a new node stays selected on the ring, in milliseconds. */
const WELCOME_MS = 8_000;

export const useDrawer = defineStore('operations-drawer', () => {
  const fleet = useFleet();
  const isOpen = ref(false);
  /** The operation that the user asked for last. */
  const shown = ref<string | null>(null);
  /** When this page saw the latest outcome of an operation. Null once the user has closed it. */
  const news = shallowReactive(new Map<string, number | null>());
  const nowMs = ref(Date.now());
  const dated = computed(() =>
    recent(
      fleet.operations.flatMap((operation) => {
        const seenMs = news.get(operation.id);
        return seenMs === null ? [] : [{ operation, newsMs: seenMs ?? operation.endedMs ?? operation.startedMs }];
      }),
      nowMs.value,
    ),
  );
  /** The operations of the bar, the one that it names first. */
  const current = computed(() => dated.value.map(({ operation }) => operation));
  watch(
    [() => Math.min(...dated.value.map(leavesAtMs)), nowMs],
    ([nextMs], _, onCleanup) => {
      if (nextMs === Infinity) return;
      const timer = setTimeout(() => (nowMs.value = Math.max(nextMs, Date.now())), nextMs - Date.now());
      onCleanup(() => clearTimeout(timer));
    },
    { immediate: true },
  );
  /** Operations that were started from this page, by the screen at that time. */
  const own = new Map<string, string>();

  function show(operationId: string | null): void {
    shown.value = operationId;
    isOpen.value = true;
  }

  /** The bar shows an operation that the user has just started. The drawer opens only on request. */
  function follow({ operation }: { readonly operation: string }): void {
    own.set(operation, route.value.screen);
    shown.value = operation;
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

  /** Takes the operations that have ended out of the bar. */
  function clear(): void {
    for (const { id, state } of fleet.operations) if (state !== 'running') news.set(id, null);
  }

  /** The user is still where the operation was started. */
  const isWaiting = ({ id }: OperationView): boolean => own.get(id) === route.value.screen;

  /** A new cluster is shown as soon as its first node is in it, while the last steps run. */
  function showNewCluster(operation: OperationView): void {
    const clusterId = fleet.host(operation.hostIds[0] ?? null)?.clusterId ?? null;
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
      for (const id of news.keys()) if (fleet.operation(id) === null) news.delete(id);
      for (const operation of fleet.operations) {
        const { id, kind, result, state } = operation;
        const was = former.get(id);
        showNewCluster(operation);
        if (was !== undefined && (was.state !== state || was.result !== result)) news.set(id, Date.now());
        if (state === 'running' || was?.state !== 'running') continue;
        if (state === 'done' && kind === 'join') welcome(operation);
        own.delete(id);
      }
    },
  );

  return { isOpen, shown, current, show, follow, fold, clear };
});
