<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../../../electron/host/api.ts';
import FailureEffects from '../../may-stop/FailureEffects.vue';
import type { DraftRing } from './draft-ring.ts';
import type { DraftVotes } from './what-if.ts';

/** Lists the resources and guests that a simulated failure would stop or move. Quorum is computed from the draft, placement from the live cluster. */
const { cluster, down, ring, votes } = defineProps<{
  cluster: ClusterView;
  ring: DraftRing;
  /** The keys of the parts that fail. */
  down: readonly string[];
  votes: DraftVotes;
}>();

const hasOtherNodes = computed(() => ring.nodes.some(({ mark }) => mark === 'added' || mark === 'removed'));
const failed = computed(() =>
  cluster.members.flatMap(({ nodeId, status }) =>
    !status.isOut && ring.nodes.some((node) => node.nodeId === nodeId && down.includes(node.key)) ? nodeId : [],
  ),
);
const hasEffects = computed(() => failed.value.length + votes.cutOff.length > 0 || !votes.quorate);
</script>

<template>
  <p v-if="!hasEffects" class="muted">Nothing, because no further node is lost.</p>
  <p v-else-if="hasOtherNodes" class="muted">This cannot be predicted, because the draft adds or removes nodes.</p>
  <FailureEffects v-else :cluster="cluster" :failed="failed" :cut-off="votes.cutOff" :is-quorate="votes.quorate" />
</template>
