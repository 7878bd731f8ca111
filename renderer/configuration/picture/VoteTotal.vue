<script setup lang="ts">
import { computed } from 'vue';
import { voteBars } from '../../diagram/vote-bars.ts';
import VoteSummary from '../../diagram/VoteSummary.vue';
import QDeviceButton from '../../diagram/QDeviceButton.vue';
import { count } from '../../words/time.ts';
import ChangeTag from '../../diagram/ChangeTag.vue';
import type { DraftRing } from './draft-ring.ts';
import type { DraftVotes } from './what-if.ts';

/** The votes of a draft, and its QDevice. A click opens their settings. */
const { ring, votes, hasFailures, isWhatIf } = defineProps<{
  ring: DraftRing;
  votes: DraftVotes;
  /** Something is down, now or in What if. */
  hasFailures: boolean;
  isWhatIf: boolean;
  /** Why the QDevice does not vote; null if it does. */
  deviceFault: string | null;
  /** The keys of the highlighted parts. */
  lit: readonly string[];
  /** In one line, above the table. */
  isFlat: boolean;
}>();
const emit = defineEmits<{ pick: [key: string] }>();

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
  <div class="total" :class="{ flat: isFlat }">
    <button
      type="button"
      class="votes"
      :aria-pressed="lit.includes('quorum')"
      :title="isWhatIf ? undefined : 'Edit the quorum options'"
      data-part="quorum"
      data-testid="draft-quorum"
      @click="emit('pick', 'quorum')"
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
    <span v-if="ring.witness !== null" class="device-place" data-testid="witness">
      <QDeviceButton
        :host="ring.witness.host"
        :state="deviceFault ?? count(votes.deviceVotes, 'vote')"
        :is-down="deviceFault !== null || ring.witness.mark === 'removed'"
        :aria-pressed="lit.includes('witness')"
        @click="emit('pick', 'witness')"
      />
      <ChangeTag v-if="ring.witness.mark !== null" class="tag" :mark="ring.witness.mark" />
    </span>
  </div>
</template>

<style scoped>
.total {
  display: flex;
  flex-direction: column;
  align-items: center;
  gap: 2px;
}

/* Its width does not follow the votes, so that it never grows into a card or pushes a popover away. */
.votes {
  position: relative;
  min-width: 124px;
  padding: 2px 10px 6px;
  border: 1px solid transparent;
  border-radius: var(--radius-3);
  background: none;
  white-space: nowrap;
  cursor: pointer;
}

.votes:hover {
  background: var(--surface-hover);
}

.votes :deep(.bars) {
  max-width: 100px;
}

.device-place {
  position: relative;
}

.total [aria-pressed='true'] {
  border-color: var(--accent);
  box-shadow: 0 0 0 1px var(--accent);
}

.tag {
  position: absolute;
  top: -11px;
  left: 50%;
  translate: -50%;
}

.flat {
  flex: none;
  flex-direction: row;
  justify-content: space-between;
  padding: 0 var(--gap-5) var(--gap-1) 9px;
}

.flat .votes {
  min-width: 0;
  padding-block: 2px;
}

.flat .votes > :deep(.summary) {
  flex-direction: row;
  gap: var(--gap-3);
}

.flat :deep(.summary > *) {
  margin: 0;
}

.flat .votes .tag {
  top: 6px;
  left: 100%;
  translate: 4px;
}
</style>
