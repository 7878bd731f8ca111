<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../electron/host/api.ts';
import type { Gain } from '../join/gain.ts';
import type { Ghost } from '../join/ghosts.ts';
import { voteBars } from '../ring/geometry.ts';
import VoteSummary from '../ring/VoteSummary.vue';
import { count } from '../words/time.ts';
import { centreWords, type RingPart } from './islands.ts';

const { cluster, part, gain, ghosts } = defineProps<{
  cluster: ClusterView;
  /** The part of a divided cluster that these words are about; null for a whole one. */
  part: RingPart | null;
  /** It takes the place of the present votes while hosts are proposed. */
  gain: Gain | null;
  ghosts: readonly Ghost[];
}>();

const words = computed(() => centreWords(cluster, part));
const quorate = computed(() => part?.quorate ?? cluster.quorum.quorate);
const bars = computed(() =>
  voteBars(
    part === null ? cluster.quorum : { totalVotes: part.votes, expectedVotes: part.expected, quorum: part.needed },
  ),
);
const gained = computed(() => {
  if (gain === null) return null;
  const who = ghosts.length === 1 ? ghosts[0]?.name : count(ghosts.length, 'host');
  return {
    words: { tone: 'accent', state: `With ${who}`, votes: gain.votes, needed: gain.survives } as const,
    bars: voteBars({ totalVotes: gain.present, expectedVotes: gain.expected, quorum: gain.needed }),
  };
});
</script>

<template>
  <div class="centre">
    <VoteSummary v-if="gained !== null" v-bind="gained" quorate data-testid="ring-gain" />
    <VoteSummary
      v-else
      :words="words"
      :bars="bars"
      :quorate="quorate"
      role="status"
      :data-testid="part === null ? 'quorum-summary' : 'island-summary'"
    />
  </div>
</template>

<style scoped>
.centre {
  max-width: 220px;
  text-align: center;
}
</style>
