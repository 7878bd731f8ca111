<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import FailureEffects from '../../topology/FailureEffects.vue';
import type { DraftRing } from './draft-ring.ts';
import type { DraftVotes } from './what-if.ts';

/** Says what the failures of What if would stop or move. The votes are those of the draft, and the rest is the running cluster. */
const { cluster, down, ring, votes } = defineProps<{
  cluster: ClusterView;
  ring: DraftRing;
  /** The keys of the parts that fail. */
  down: readonly string[];
  votes: DraftVotes;
}>();

const hasOtherNodes = computed(() => ring.nodes.some(({ mark }) => mark === 'added' || mark === 'removed'));
const failed = computed(() =>
  cluster.members.flatMap(({ down: reason, nodeId }) =>
    reason === null && ring.nodes.some((node) => node.nodeId === nodeId && down.includes(node.key)) ? nodeId : [],
  ),
);
const hasEffects = computed(() => failed.value.length + votes.cutOff.length > 0 || !votes.quorate);
</script>

<template>
  <section class="effects small-text" tabindex="0" aria-label="Effects of the failure" data-testid="draft-effects">
    <p v-if="hasOtherNodes" class="muted">
      Cannot predict what would stop or move, because the draft has other nodes than the running cluster.
    </p>
    <FailureEffects
      v-else-if="hasEffects"
      :cluster="cluster"
      :failed="failed"
      :cut-off="votes.cutOff"
      :is-quorate="votes.quorate"
    />
    <p v-else class="muted">Resources and guests that would stop or move are listed here.</p>
  </section>
</template>

<style scoped>
/* A fixed height, so that the nodes do not move under the pointer. */
.effects {
  flex: none;
  height: 76px;
  padding: var(--gap-2) 20px;
  border-top: 1px solid var(--line);
  overflow-y: auto;
}
</style>
