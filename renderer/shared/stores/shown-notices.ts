/** Remembers when each notice of the bar below the page has appeared, and which are closed. notices.ts has the rules. */
import { defineStore } from 'pinia';
import { computed, ref, shallowReactive, watch } from 'vue';
import type { OperationView, Snapshot } from '../../../electron/host/api.ts';
import { loadClosedNotices, saveClosedNotices } from './closed-notices.ts';
import { useFleet } from './fleet.ts';
import { awaitsRecovery, leavesAtMs, listChanges, listShown } from './notices.ts';

const MAX_CLOSED = 100;

export const useNotices = defineStore('notices', () => {
  const fleet = useFleet();
  const changes = computed(() => (fleet.snapshot === null ? [] : listChanges(fleet.snapshot)));
  /** When this page saw the latest outcome of each change. */
  const seenMs = shallowReactive(new Map<string, number>());
  const closed = ref(loadClosedNotices(localStorage));
  const awaitingRecovery = new Set<string>();
  const nowMs = ref(Date.now());
  const notices = computed(() =>
    listShown(
      changes.value
        .filter(({ id, state }) => state === 'running' || !closed.value.includes(id))
        .map((operation) => ({
          operation,
          newsMs: seenMs.get(operation.id) ?? operation.endedMs ?? operation.startedMs,
        })),
      changes.value,
      nowMs.value,
    ),
  );
  /** The changes in the bar, the one that it names first. */
  const current = computed(() => notices.value.map(({ operation }) => operation));

  const find = (id: string | null): OperationView | null => changes.value.find((change) => change.id === id) ?? null;
  const isCurrent = (id: string | null): boolean => current.value.some((change) => change.id === id);

  function close(ended: readonly OperationView[] = current.value): void {
    const ids = ended.flatMap(({ id, state }) => (state === 'running' ? [] : id));
    closed.value = [...ids, ...closed.value].slice(0, MAX_CLOSED);
  }

  function closeOutdated({ clusters }: Snapshot, before: Snapshot | null): void {
    for (const notice of notices.value) {
      const { clusterId, id } = notice.operation;
      const cluster = clusters.find((known) => known.id === clusterId);
      if (cluster === undefined) continue;
      if (awaitsRecovery(notice, cluster, Date.now())) awaitingRecovery.add(id);
      // The change of another computer has only its mark in the snapshot.
      const former = before?.clusters.find((known) => known.id === clusterId);
      const marked = cluster.facts.operation?.id ?? id;
      const hasNewerChange = former !== undefined && marked !== id && marked !== former.facts.operation?.id;
      if (hasNewerChange || (cluster.health.isSound && awaitingRecovery.delete(id))) close([notice.operation]);
    }
  }

  watch(closed, (ids) => saveClosedNotices(localStorage, ids));
  watch(changes, (now, before) => {
    for (const id of seenMs.keys()) if (find(id) === null) seenMs.delete(id);
    for (const { id, isOpen, result, state } of now) {
      const was = before.find((change) => change.id === id);
      if (was === undefined || (was.state === state && was.result === result && was.isOpen === isOpen)) continue;
      seenMs.set(id, Date.now());
      if (closed.value.includes(id)) closed.value = closed.value.filter((other) => other !== id);
    }
  });
  watch(
    () => fleet.snapshot,
    (snapshot, before) => snapshot && closeOutdated(snapshot, before),
  );
  watch(
    [() => Math.min(...notices.value.map(leavesAtMs)), nowMs],
    ([nextMs], _, onCleanup) => {
      if (nextMs === Infinity) return;
      const timer = setTimeout(() => (nowMs.value = Math.max(nextMs, Date.now())), nextMs - Date.now());
      onCleanup(() => clearTimeout(timer));
    },
    { immediate: true },
  );

  return { changes, current, find, isCurrent, close };
});
