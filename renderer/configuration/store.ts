/** The editor of the shown cluster. It outlives its screen, so an edit comes back after a rollback on whichever page one is. */
import { defineStore } from 'pinia';
import { computed, shallowRef, watch } from 'vue';
import { backend } from '../connection/backend.ts';
import { useDrafts } from '../drafts/store.ts';
import { onTreeChanged, useFleet } from '../stores/fleet.ts';
import { openDraft, type ConfDraft } from './draft.ts';
import { overtakenOf, viewOf, type EditEvent } from './edit-state.ts';

const RETRY_MS = 3_000;
/** The empty path stands for the whole tree. The record of rollouts also changes with an apply that is refused. */
const WATCHED = ['', 'corosync.conf', 'ringmaster/rollout.json'];

export const useConfEditor = defineStore('conf-editor', () => {
  const fleet = useFleet();
  const drafts = useDrafts();
  const draft = shallowRef<ConfDraft | null>(null);
  const send = (event: EditEvent): void => draft.value?.send(event);
  const pause = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, RETRY_MS));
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
    () => send({ kind: 'cluster-changed' }),
  );

  const state = computed(() => draft.value?.state.value ?? null);
  return {
    send,
    view: computed(() => (state.value === null ? null : viewOf(state.value))),
    overtaken: computed(() => (state.value === null ? null : overtakenOf(state.value))),
    /** Why the last read failed. */
    failure: computed(() => state.value?.failure ?? null),
  };
});
