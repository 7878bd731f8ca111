/** The editor of the shown cluster. It outlives its screen, so an edit comes back after a rollback on whichever page one is. */
import { defineStore } from 'pinia';
import { computed, shallowRef, watch } from 'vue';
import type { OperationKind } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useDrafts } from '../../shared/drafts/store.ts';
import { route } from '../../shared/routing/route.ts';
import { onTreeChanged, useFleet } from '../../shared/stores/fleet.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import { openDraft, type ConfDraft } from './draft.ts';
import { findUndoable, overtakenOf, viewOf, type EditEvent } from './edit-state.ts';

const RETRY_MS = 3_000;
/** A read asks every node, and Topology is open all day. */
const IDLE_RETRY_MS = 60_000;
/** The empty path stands for the whole tree. The record of rollouts also changes with an apply that is refused. */
const WATCHED = ['', 'corosync.conf', 'ringmaster/rollout.json'];
const PROCEDURES: readonly OperationKind[] = ['join', 'remove-node', 'add-qdevice', 'remove-qdevice', 'live-change'];

export const useConfEditor = defineStore('conf-editor', () => {
  const fleet = useFleet();
  const drafts = useDrafts();
  const draft = shallowRef<ConfDraft | null>(null);
  const send = (event: EditEvent): void => draft.value?.send(event);
  const isWanted = computed(() => drafts.hasConfEdit || route.value.screen === 'configuration');
  let endPause = (): void => undefined;
  const pause = (): Promise<void> =>
    new Promise((resolve) => {
      endPause = resolve;
      setTimeout(resolve, isWanted.value ? RETRY_MS : IDLE_RETRY_MS);
    });
  watch(isWanted, () => endPause());
  watch(
    () => fleet.cluster?.id,
    (id) => {
      draft.value?.close();
      draft.value = id === undefined ? null : openDraft(id, { drafts, backend, pause, now: Date.now });
    },
    { immediate: true },
  );
  drafts.onOtherWindow(() => draft.value?.follow());
  onTreeChanged((clusterId, path) => {
    if (clusterId === fleet.cluster?.id && WATCHED.includes(path)) send({ kind: 'cluster-changed' });
  });
  // The news of a changed file is lost while a connection is down, but every snapshot tells the versions.
  // A cluster without our agent sends no such news, and its tools may not raise the version, so its content is watched.
  watch(
    () => {
      const { adopted, apply, configVersion, id, members = [], reportedBy, trial, writability } = fleet.cluster ?? {};
      const versions = members.map(({ diskVersion, runningVersion }) => [diskVersion, runningVersion]);
      const applies = fleet.operations.filter(({ clusterId, kind }) => clusterId === id && kind === 'apply-conf');
      const trials = [apply?.id, apply?.phase, trial?.id, ...applies.map((one) => [one.id, one.state])];
      return JSON.stringify([adopted?.confDigest, configVersion, reportedBy, writability, versions, trials]);
    },
    () => {
      send({ kind: 'cluster-changed' });
      endPause();
    },
  );

  const state = computed(() => draft.value?.state.value ?? null);
  const view = computed(() => (state.value === null ? null : viewOf(state.value)));
  const overtaken = computed(() => (state.value === null ? null : overtakenOf(state.value)));

  /** The operations that existed when the editor last led to a procedure; null when none is expected. */
  const earlierOperations = shallowRef<readonly string[] | null>(null);
  const procedures = computed(() =>
    fleet.operations.filter(
      ({ clusterId, id, kind }) =>
        clusterId === fleet.cluster?.id && PROCEDURES.includes(kind) && earlierOperations.value?.includes(id) === false,
    ),
  );
  const isProcedureDone = computed(() => procedures.value.some((operation) => operation.state === 'done'));
  watch(isProcedureDone, (isDone) => isDone && send({ kind: 'cluster-changed' }), { flush: 'sync' });
  // The user has asked for this change of the file, so the draft follows it without a question, unless there is a conflict.
  watch(
    () => isProcedureDone.value && state.value?.isStale === false && state.value.readingSinceMs === null,
    (isRead) => {
      if (!isRead) return;
      earlierOperations.value = null;
      if (overtaken.value?.conflicts.length !== 0) return;
      send({ kind: 'merged', winner: null });
      if (view.value?.isChanged === true)
        useToasts().show(
          'warn',
          'Your draft has unapplied changes',
          'Review the changes under Configuration.',
          'conf-draft',
        );
    },
  );

  watch(
    () => view.value?.isChanged,
    () => view.value?.isChanged === false && useToasts().withdraw('conf-draft'),
  );

  return {
    send,
    view,
    overtaken,
    /** The action that the event `undone` would take back, or null. */
    undoable: computed(() => (state.value && findUndoable(state.value))?.action ?? null),
    /** Merges the draft with the cluster's file once the next join, removal, rename or QDevice change has succeeded. */
    mergeAfterProcedure: (): void =>
      void (earlierOperations.value = fleet.operations
        .filter((operation) => operation.state !== 'running')
        .map(({ id }) => id)),
    isProcedureRunning: computed(
      () => isProcedureDone.value || procedures.value.some((operation) => operation.state === 'running'),
    ),
    /** Why the last read failed. */
    failure: computed(() => state.value?.failure ?? null),
  };
});
