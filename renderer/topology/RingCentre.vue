<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../electron/host/api.ts';
import { voteBars } from '../ring/geometry.ts';
import VoteSummary from '../ring/VoteSummary.vue';
import { centreWords, type RingPart } from './islands.ts';

const { cluster, part, dropping } = defineProps<{
  cluster: ClusterView;
  /** The part of a divided cluster that these words are about; null for a whole one. */
  part: RingPart | null;
  /** Name of the host that is being dragged over the ring; null while there is none. */
  dropping: string | null;
}>();

const words = computed(() => centreWords(cluster, part));
const votes = computed(() => part?.votes ?? cluster.quorum.totalVotes);
const quorate = computed(() => part?.quorate ?? cluster.quorum.quorate);
const bars = computed(() => voteBars({ ...cluster.quorum, totalVotes: votes.value }));
</script>

<template>
  <div class="centre">
    <p v-if="dropping !== null" class="drop">Drop to join <strong>{{ dropping }}</strong><br />to {{ cluster.name }}</p>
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

.drop {
  color: var(--accent);
  font: var(--type-l);
}
</style>
