/** The draft of the shown cluster with its review. Topology and Configuration both edit this one. */
import { defineStore } from 'pinia';
import { computed, ref, shallowRef, watch } from 'vue';
import { reviewChange, withoutVersion, type Machine, type ReviewFacts } from '../../../agent/core/conf/index.ts';
import { knownFactsOf } from '../apply/known-facts.ts';
import { rollbackCause } from '../apply/last-rollback.ts';
import { route } from '../../shared/routing/route.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { steady } from '../../shared/ui/steady.ts';
import { isOnTrial } from '../../shared/words/trial-words.ts';
import { findRefusal } from '../../shared/stores/guard.ts';
import { announced } from './edit-state.ts';
import { followHistory } from './history.ts';
import { followMachines } from './machines.ts';
import { useClusterProfile } from './profile.ts';
import { useConfEditor } from './store.ts';
import { listEarlier, NO_TRAIL, record, travel } from './undo-trail.ts';

export const useClusterDraft = defineStore('cluster-draft', () => {
  const fleet = useFleet();
  const store = useConfEditor();
  const opened = computed(() => store.view?.opened ?? null);
  const text = computed({
    get: () => store.view?.text ?? '',
    set: (typed) => store.send({ kind: 'typed', text: typed }),
  });
  const isChanged = computed(() => store.view?.isChanged === true);
  /** Only the user's changes are counted and checked, and not what somebody else has changed meanwhile. */
  const against = computed(() => (store.overtaken === null ? opened.value?.file.text : store.view?.origin) ?? '');
  const machines = shallowRef<readonly Machine[]>([]);
  followMachines(machines, () => ({
    clusterId: opened.value?.clusterId ?? null,
    text: text.value,
    running: opened.value?.file.text ?? '',
    isChanged: isChanged.value,
    isShown: route.value.screen === 'configuration' || (route.value.screen === 'topology' && isChanged.value),
  }));
  /** A snapshot comes every second, and most change none of these facts. */
  const known = steady(() =>
    fleet.cluster === null ? ({ dialect: 'corosync3', hasTree: false } as const) : knownFactsOf(fleet.cluster),
  );
  const profile = useClusterProfile(() => fleet.cluster?.id ?? '');
  const facts = computed((): ReviewFacts => ({
    ...known.value,
    running: against.value,
    raisesVersion: true,
    profile: profile.value || undefined,
  }));
  const onTrial = computed(() => fleet.cluster !== null && isOnTrial(fleet.cluster));
  const history = followHistory(() => ({ cluster: fleet.cluster, opened: opened.value, isChanged: isChanged.value }));
  const ofText = computed(() => reviewChange(text.value, { ...facts.value, machines: machines.value }));
  const rollback = computed(() =>
    isChanged.value && !onTrial.value && ofText.value.isComplete
      ? rollbackCause(history.value, text.value, fleet.cluster?.applyCheck === undefined)
      : null,
  );
  const review = computed(() => ({
    ...ofText.value,
    problems: [...(rollback.value?.diagnostics ?? []), ...ofText.value.problems],
  }));
  const whyNotApply = computed(() => {
    const refusal = fleet.cluster && findRefusal({ action: 'apply-conf', id: fleet.cluster.id });
    if (refusal?.code === 'old-corosync' || refusal?.code === 'capture') return refusal.message;
    if (store.view?.isSent === true) return 'Your edit is being applied.';
    if (!isChanged.value) return 'No changes to apply.';
    if (review.value.problems.some(({ severity }) => severity === 'error')) return 'Fix the errors first.';
    if (onTrial.value) return 'Another change is waiting for confirmation. Keep it or roll it back first.';
    // In read-only mode the plan can still be reviewed and exported.
    if (refusal !== null && refusal.code !== 'read-only-mode') return refusal.message;
    if (store.failure !== null) return 'The cluster’s corosync.conf cannot currently be read.';
    if (store.isProcedureRunning) return 'Wait until the running procedure has finished.';
    if (store.overtaken !== null) return 'Someone else changed the file. Merge or discard your edit first.';
    return null;
  });

  const isReviewing = ref(false);
  // After a change by somebody else, a banner says what has happened.
  watch(
    [() => store.overtaken !== null, () => fleet.cluster?.id, () => route.value.screen],
    () => (isReviewing.value = false),
  );

  /** Undo must not bring back the settings of another file. */
  const undoKey = computed(() => withoutVersion(store.view?.origin ?? ''));
  const trail = shallowRef(NO_TRAIL);
  watch([undoKey, () => fleet.cluster?.id], () => (trail.value = NO_TRAIL));

  return {
    opened,
    text,
    isChanged,
    against,
    machines,
    profile,
    facts,
    history,
    rollback,
    review,
    whyNotApply,
    isReviewing,
    undoKey,
    raised: computed(() => (store.view === null ? { text: '', version: 0 } : announced(store.view))),
    /** Opens the plan, which applies nothing until the user confirms it. */
    openReview(): void {
      // An apply that was refused elsewhere has used up a version, and has changed nothing else.
      store.send({ kind: 'cluster-changed' });
      isReviewing.value = true;
    },
    /** Changes the text as a step that `undo()` takes back. Null discards the draft. */
    edit(made: string | null): void {
      const before = text.value;
      store.send(made === null ? { kind: 'discarded' } : { kind: 'typed', text: made });
      trail.value = record(trail.value, before, text.value);
    },
    undo(isRedo: boolean): void {
      const next = travel(trail.value, text.value, isRedo ? 1 : -1);
      if (next === null) return isRedo ? undefined : store.send({ kind: 'undone' });
      trail.value = next;
      text.value = next.texts[next.at] ?? text.value;
    },
    /** A text editor that opens now can undo these steps too. */
    listEarlier: (): readonly string[] => listEarlier(trail.value, text.value),
  };
});
