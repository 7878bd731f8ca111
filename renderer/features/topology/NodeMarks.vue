<script setup lang="ts">
import { computed } from 'vue';
import type { ClusterView } from '../../../electron/host/api.ts';
import { count } from '../../shared/words/time.ts';
import NodeMark from './NodeMark.vue';
import { partsOf } from './islands.ts';
import type { NodeFacts } from '../diagram/node-facts.ts';

/** All nodes as small marks; those of each part of a divided cluster are together. */
const { cluster, nodes } = defineProps<{
  cluster: ClusterView;
  nodes: readonly NodeFacts[];
  selected: number | null;
  failing: readonly number[];
}>();
const emit = defineEmits<{ select: [nodeId: number, event: MouseEvent] }>();
/** Up to this many nodes there is room for more of each name. */
const MANY = 40;
const textOf = ({ briefName, mark }: NodeFacts): string => (nodes.length > MANY ? mark : briefName);
/** Characters. */
const longest = computed(() => Math.max(...nodes.map((node) => textOf(node).length)));
const parts = computed(() =>
  partsOf(cluster).map((part) => ({ ...part, nodes: nodes.filter(({ nodeId }) => part.nodeIds.includes(nodeId)) })),
);
</script>

<template>
  <div class="stack-3">
    <div v-for="part in parts" :key="part.nodeIds[0]" class="part">
      <p v-if="parts.length > 1" class="words" :class="{ lacking: !part.quorate }">
        {{ part.votes }} of {{ count(cluster.quorum.expectedVotes, 'vote') }} ·
        {{ part.quorate ? 'quorate' : 'no quorum' }}
      </p>
      <div class="marks" :style="{ '--text': `${longest}ch` }">
        <NodeMark
          v-for="node in part.nodes"
          :key="node.nodeId"
          :text="textOf(node)"
          :title="`${node.name}: ${node.words}`"
          :tone="node.tone"
          :selected="selected === node.nodeId"
          :failing="failing.includes(node.nodeId)"
          :data-node="node.nodeId"
          @click="emit('select', node.nodeId, $event)"
        />
      </div>
    </div>
  </div>
</template>

<style scoped>
.marks {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(max(46px, calc(var(--text) + 6px)), 1fr));
  gap: 5px;
  font: var(--type-xs);
}

.words {
  margin-bottom: var(--gap-1);
  color: var(--good);
  font: var(--type-s);
}

.words.lacking {
  color: var(--bad);
}
</style>
