<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import type { Gain } from '../join/gain.ts';
import type { Ghost } from '../join/ghosts.ts';
import { namePartition } from '../diagram/parts.ts';
import { voteBars } from '../diagram/vote-bars.ts';
import VoteSummary from '../diagram/VoteSummary.vue';
import Badge from '../../shared/ui/Badge.vue';
import { count } from '../../shared/words/time.ts';
import { centreWords, partsOf } from './islands.ts';
import { describeOutcome, isFailure, outcomeOf } from './outcome.ts';
import { whatIf } from './what-if.ts';

/** The votes of a running cluster or of each of its partitions. The slot lies over them. */
const { cluster, gain, ghosts } = defineProps<{
  cluster: ClusterView;
  /** It takes the place of the present votes while hosts are proposed. */
  gain: Gain | null;
  ghosts: readonly Ghost[];
  /** In one line, above the table. */
  isFlat: boolean;
}>();

const MAX_PARTITIONS = 3;

const parts = computed(() => partsOf(cluster));
const gained = computed(() => {
  if (gain === null) return null;
  const who = ghosts.length === 1 ? ghosts[0]?.name : count(ghosts.length, 'host');
  return {
    words: { tone: 'accent', state: `With ${who}`, votes: gain.votes, needed: gain.survives } as const,
    bars: voteBars({ totalVotes: gain.present, expectedVotes: gain.expected, quorum: gain.needed }),
  };
});
/** In What if, the votes are those that would remain. */
const simulated = computed(() => {
  if (whatIf.value === null || !isFailure(whatIf.value)) return null;
  const outcome = outcomeOf(cluster, whatIf.value);
  const { quorate, votes } = outcome;
  const words = {
    tone: quorate ? 'good' : 'bad',
    state: describeOutcome(outcome),
    votes: `${votes} of ${count(cluster.quorum.expectedVotes, 'vote')}`,
    needed: `${cluster.quorum.quorum} needed · simulated`,
  } as const;
  return { words, quorate, bars: voteBars({ ...cluster.quorum, totalVotes: votes }) };
});
</script>

<template>
  <div class="centre" :class="{ flat: isFlat }">
    <VoteSummary v-if="gained !== null" v-bind="gained" quorate data-testid="ring-gain" />
    <VoteSummary v-else-if="simulated !== null" v-bind="simulated" data-testid="quorum-summary" />
    <VoteSummary
      v-else-if="parts.length === 1"
      :words="centreWords(cluster, null)"
      :bars="voteBars(cluster.quorum)"
      :quorate="cluster.quorum.quorate"
      role="status"
      data-testid="quorum-summary"
    />
    <template v-else>
      <div
        v-for="(words, index) in parts.slice(0, MAX_PARTITIONS).map((part) => centreWords(cluster, part))"
        :key="index"
        class="partition"
        role="status"
      >
        <span class="letter"><span class="unseen">Partition </span>{{ namePartition(index) }}</span>
        <span data-testid="island-summary">
          <Badge :tone="words.tone" dot>{{ words.state }}</Badge> <strong>{{ words.votes }}</strong>
          <span class="needed muted small-text">{{ words.needed }}</span>
        </span>
      </div>
      <p v-if="parts.length > MAX_PARTITIONS" class="muted small-text">
        and {{ count(parts.length - MAX_PARTITIONS, 'more partition') }}
      </p>
    </template>
    <slot />
  </div>
</template>

<style scoped>
.centre {
  position: relative;
  display: flex;
  flex-direction: column;
  align-items: center;
  gap: var(--gap-2);
  text-align: center;
}

.partition {
  display: flex;
  align-self: stretch;
  gap: var(--gap-2);
  text-align: left;
  white-space: nowrap;
}

.letter {
  flex: none;
  width: 20px;
  height: 20px;
  border: 1px solid var(--line-control);
  border-radius: 50%;
  font: var(--type-xs);
  font-weight: 600;
  line-height: 18px;
  text-align: center;
}

.needed {
  display: block;
  margin-top: 2px;
}

.flat {
  flex: none;
  flex-flow: row wrap;
  gap: var(--gap-4);
  padding: var(--gap-3) var(--gap-5);
}

.flat :deep(.summary) {
  flex-flow: row wrap;
  gap: var(--gap-3);
}
</style>
