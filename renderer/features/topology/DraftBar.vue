<script setup lang="ts">
import { CircleAlert, FileCode2, TriangleAlert } from '@lucide/vue';
import { computed } from 'vue';
import { groupProblems } from '../../../agent/core/conf/problem-groups.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import ConsequenceList from '../apply/ConsequenceList.vue';
import { useClusterDraft } from '../configuration/cluster-draft.ts';
import OvertakenEdit from '../configuration/OvertakenEdit.vue';
import { useConfEditor } from '../configuration/store.ts';
import Button from '../../shared/ui/Button.vue';
import { count } from '../../shared/words/time.ts';

/** Says what the draft changes and what follows from that. Nothing reaches the cluster before the review. */
const { cluster } = defineProps<{ cluster: ClusterView }>();
const showsText = defineModel<boolean>('showsText', { required: true });
const emit = defineEmits<{ reveal: [line: number]; discard: [] }>();
const draft = useClusterDraft();
const store = useConfEditor();

const summary = computed(() => {
  const [first, ...others] = draft.review.changes ?? [];
  if (!draft.isChanged) return 'No changes.';
  if (first === undefined) return draft.review.isComplete ? 'No setting changes.' : 'The text cannot be parsed.';
  return others.length === 0 ? first.sentence : `${first.sentence} ${count(others.length, 'more change')}.`;
});
/** One for each cause. */
const problems = computed(() =>
  groupProblems(draft.review.problems.filter(({ severity }) => draft.isChanged && severity !== 'info'))
    .map(({ lead, severity }) => ({ ...lead, severity }))
    .toSorted((a, b) => Number(b.severity === 'error') - Number(a.severity === 'error')),
);
/** Errors and a conflict have their own lines. */
const obstacle = computed(() =>
  draft.isChanged && store.overtaken === null && problems.value[0]?.severity !== 'error' && cluster.capabilities.isLive
    ? draft.whyNotApply
    : null,
);
const consequences = computed(() =>
  draft.review.consequences
    .filter(
      ({ after, before, topic }) => draft.isChanged && (topic === 'restart' || (before !== null && before !== after)),
    )
    .toSorted((a, b) => Number(b.trend === 'worse') - Number(a.trend === 'worse'))
    .map((row) => ({ ...row, detail: null })),
);
</script>

<template>
  <section class="bar stack-1" aria-label="Draft" data-testid="draft-bar">
    <OvertakenEdit
      v-if="store.overtaken !== null && !store.isProcedureRunning"
      :overtaken="store.overtaken"
      :version="draft.opened?.file.configVersion ?? null"
      @merge="(winner) => store.send({ kind: 'merged', winner })"
      @discard="emit('discard')"
    />
    <div class="row-2">
      <div class="fills">
        <p class="row-2" role="status">
          <strong class="title">Draft, not applied</strong>
          <span class="truncate" :title="summary">{{ summary }}</span>
        </p>
        <ConsequenceList class="consequences small-text" :rows="consequences" />
      </div>
      <Button variant="ghost" :icon="FileCode2" data-testid="draft-text" @click="showsText = !showsText">
        {{ showsText ? 'Hide text' : 'Show text' }}
      </Button>
      <Button data-testid="draft-discard" @click="emit('discard')">Discard</Button>
      <Button
        v-if="cluster.capabilities.isLive"
        variant="primary"
        :disabled="draft.whyNotApply !== null"
        :title="draft.whyNotApply ?? 'Review the plan before anything is written'"
        data-testid="draft-review"
        @click="draft.openReview()"
      >
        Review…
      </Button>
    </div>
    <p v-if="obstacle !== null || draft.rollback !== null" class="muted small-text">
      {{ obstacle ?? draft.rollback?.sentence }}
    </p>
    <button
      v-if="problems[0] !== undefined"
      type="button"
      class="problem row-1 small-text"
      :class="problems[0].severity"
      :title="problems.map(({ message }) => message).join('\n')"
      data-testid="draft-problem"
      @click="emit('reveal', problems[0].line)"
    >
      <component
        :is="problems[0].severity === 'error' ? CircleAlert : TriangleAlert"
        class="icon-14"
        aria-hidden="true"
      />
      <span class="truncate">{{ problems[0].message }}</span>
      <span v-if="problems.length > 1" class="muted">and {{ problems.length - 1 }} more</span>
    </button>
  </section>
</template>

<style scoped>
.bar {
  flex: none;
  padding: var(--gap-2) var(--gap-4) var(--gap-2) var(--gap-6);
  border-top: 1px solid var(--changed);
  background: var(--surface);
  white-space: nowrap;
}

.bar > :not(.row-2, .problem) {
  white-space: normal;
}

.title {
  color: var(--changed);
}

.consequences {
  display: flex;
  flex-wrap: wrap;
  column-gap: var(--gap-5);
}

.problem {
  padding: 0;
  border: 0;
  background: none;
  color: var(--warn);
  cursor: pointer;
}

.error {
  color: var(--bad);
}
</style>
