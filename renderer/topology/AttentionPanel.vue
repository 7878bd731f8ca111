<script setup lang="ts">
import { computed } from 'vue';
import Name from '../ui/Name.vue';
import { count } from '../words/time.ts';
import DownWords from '../ring/DownWords.vue';
import { sorted, type NodeFacts } from '../ring/node-facts.ts';

/** The nodes with a problem that the ring has no room to tell, the worst first. */
const { nodes } = defineProps<{ nodes: readonly NodeFacts[] }>();
const emit = defineEmits<{ select: [nodeId: number, event: MouseEvent] }>();

const MAX_SHOWN = 5;
const troubled = computed(() => sorted(nodes, 'state', false).filter(({ tone }) => tone === 'bad' || tone === 'warn'));
</script>

<template>
  <section
    v-if="troubled.length > 0"
    class="stack-2 side-section"
    aria-labelledby="attention-title"
    data-testid="attention"
  >
    <h2 id="attention-title">Needs attention</h2>
    <button
      v-for="node in troubled.slice(0, MAX_SHOWN)"
      :key="node.nodeId"
      type="button"
      class="node"
      :class="node.tone"
      :data-node="node.nodeId"
      @click="emit('select', node.nodeId, $event)"
    >
      <Name class="name" :text="node.name" />
      <DownWords v-if="node.downSinceMs !== null" class="words" :since-ms="node.downSinceMs" :label="node.label" />
      <span v-else class="words">{{ node.brief }}</span>
    </button>
    <p v-if="troubled.length > MAX_SHOWN" class="rest muted small-text">
      and {{ count(troubled.length - MAX_SHOWN, 'more node') }}
    </p>
  </section>
</template>

<style scoped>
.node {
  display: flex;
  flex-direction: column;
  padding: var(--gap-2) var(--gap-3);
  border: 1px solid var(--warn-line);
  border-radius: var(--radius-2);
  background: var(--warn-soft);
  text-align: left;
  cursor: pointer;
}

.node.bad {
  border-color: var(--bad-line);
  background: var(--bad-soft);
}

.node:hover {
  border-color: var(--line-control);
}

.name {
  font-weight: 600;
}

.words {
  color: var(--warn);
  font: var(--type-s);
}

.bad .words {
  color: var(--bad);
}
</style>
