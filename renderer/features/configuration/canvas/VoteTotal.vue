<script setup lang="ts">
import { computed } from 'vue';
import { voteBars } from '../../diagram/vote-bars.ts';
import VoteSummary from '../../diagram/VoteSummary.vue';
import { count } from '../../../shared/words/time.ts';
import ChangeTag from '../../diagram/ChangeTag.vue';
import type { DraftRing } from './draft-ring.ts';
import type { DraftVotes } from './what-if.ts';

/** The votes of a draft. A click opens the quorum options. */
const { ring, votes, hasFailures, isWhatIf } = defineProps<{
  ring: DraftRing;
  votes: DraftVotes;
  /** Something is down, now or in What if. */
  hasFailures: boolean;
  isWhatIf: boolean;
}>();

const state = computed(() => {
  if (votes.isSplitBrain) return 'Split brain';
  if (!votes.isCounted) return null;
  if (!votes.quorate) return 'No quorum';
  return !hasFailures ? null : isWhatIf ? 'Stays quorate' : 'Quorate now';
});
const summary = computed(() => {
  const { expectedVotes, isCounted, isSplitBrain, quorate, quorum, totalVotes } = votes;
  return {
    tone: quorate && !isSplitBrain ? ('good' as const) : ('bad' as const),
    state: state.value,
    votes: totalVotes === expectedVotes ? count(totalVotes, 'vote') : `${totalVotes} of ${expectedVotes}`,
    needed: isCounted ? `${quorum} needed` : 'not counted',
  };
});
</script>

<template>
  <button
    type="button"
    class="votes"
    :title="isWhatIf ? undefined : 'Edit the quorum options'"
    data-part="quorum"
    data-testid="draft-quorum"
  >
    <VoteSummary
      v-if="ring.nodes.length + votes.totalVotes > 0"
      :words="summary"
      :bars="voteBars(votes)"
      :quorate="votes.quorate"
      aria-live="polite"
    />
    <span v-if="ring.nodes.length === 0" class="muted small-text">The file lists no nodes.</span>
    <ChangeTag v-if="ring.quorum.mark !== null" class="tag" :mark="ring.quorum.mark" />
  </button>
</template>

<style scoped>
.votes {
  position: relative;
  align-self: center;
  padding: 2px 10px;
  border: 1px solid transparent;
  border-radius: var(--radius-3);
  background: none;
  white-space: nowrap;
  cursor: pointer;
}

.votes:hover {
  background: var(--surface-hover);
}

.votes[aria-pressed='true'] {
  border-color: var(--accent);
  box-shadow: 0 0 0 1px var(--accent);
}

.votes > :deep(.summary) {
  flex-direction: row;
  gap: var(--gap-3);
}

.votes :deep(.summary > *) {
  margin: 0;
}

.votes :deep(.bars) {
  max-width: 100px;
}

.tag {
  position: absolute;
  top: 6px;
  left: 100%;
  translate: 4px;
}
</style>
